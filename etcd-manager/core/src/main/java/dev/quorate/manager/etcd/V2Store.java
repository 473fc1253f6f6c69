package dev.quorate.manager.etcd;

import dev.quorate.Text;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Describes a member's keys in the v2 API. etcd 3.4 and 3.5 store them in the Raft log and the
/// `.snap` files, and not in the database, so no snapshot contains them.
public sealed interface V2Store {
    /// Lists the top level, without keys that begin with `_`. It appends nothing to the Raft log.
    String PATH = "/v2/keys/?sorted=true";

    /// @param example the first key or directory
    record Keys(String example) implements V2Store {}

    /// The v2 API has its own authentication, and denies guests the list.
    record Denied() implements V2Store {}

    record Empty() implements V2Store {}

    /// The member runs without `--enable-v2`. It may still have keys from an earlier run.
    record Disabled() implements V2Store {}

    /// Describes the data that a backup lacks, as the object of "has".
    default Optional<String> finding() {
        return switch (this) {
            case Keys(var example) -> Optional.of("keys in the v2 store, such as " + example);
            case Denied _ -> Optional.of("a v2 store that requires a login");
            case Empty _, Disabled _ -> Optional.empty();
        };
    }

    /// Interprets the response to [#PATH] (`server/etcdserver/api/v2http/client.go`, 3.5).
    ///
    /// @param start the beginning of the body
    /// @throws IOException if the response is none of etcd's four answers
    static V2Store parse(int httpStatus, String start) throws IOException {
        if (httpStatus == 404) {
            return new Disabled();
        }
        if (httpStatus == 401 && start.contains("\"errorCode\":110")) {
            return new Denied();
        }
        if (httpStatus != 200 || !start.startsWith("{\"action\":\"get\"")) {
            throw new IOException("unexpected response with HTTP status " + httpStatus);
        }
        Matcher first = Pattern.compile("\"nodes\":\\[\\{\"key\":\"([^\"]{1,80})").matcher(start);
        return first.find() ? new Keys(Text.printable(first.group(1))) : new Empty();
    }
}

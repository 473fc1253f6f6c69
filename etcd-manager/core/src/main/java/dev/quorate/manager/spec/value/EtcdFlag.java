package dev.quorate.manager.spec.value;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// An etcd flag that a spec is allowed to set. [FlagNames] checks that an etcd version supports it.
///
/// @param name the name without leading dashes
public record EtcdFlag(String name) {
    public static final EtcdFlag HEARTBEAT_INTERVAL = new EtcdFlag("heartbeat-interval");
    public static final EtcdFlag ELECTION_TIMEOUT = new EtcdFlag("election-timeout");

    private static final int VALUE_LENGTH_MAX = 4_096;
    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]*(-[a-z0-9]+)*");
    private static final Pattern MILLIS = Pattern.compile("0|[1-9][0-9]{0,8}");

    private static final List<Reserved> RESERVED =
            List.of(
                    new Reserved("name", "Quorate assigns member names"),
                    new Reserved("data-dir|wal-dir", "the data directory is set by dataDir"),
                    new Reserved(
                            "initial-(cluster|advertise).*|discovery.*|force-new-cluster",
                            "Quorate manages cluster membership"),
                    new Reserved(
                            "(listen|advertise)-.*",
                            "URLs are derived from address, clientPort and peerPort"),
                    new Reserved(
                            ".*cert.*|.*-ca-file|.*key-file|.*crl-file|.*auto-tls|.*-san-.*",
                            "Quorate manages TLS certificates"),
                    new Reserved("quota-backend-bytes", "the quota is set by spec.etcd.quota"),
                    new Reserved("unsafe-no-fsync", "acknowledged writes would be lost in a crash"),
                    new Reserved(
                            "strict-reconfig-check",
                            "without this check, a membership change can lose quorum"),
                    new Reserved(
                            "socket-reuse-.*",
                            "a second process could bind a member's port unnoticed"),
                    new Reserved("config-file", "etcd would ignore every other flag"),
                    new Reserved("logger|log-outputs", "Quorate manages the member's log file"),
                    new Reserved("proxy.*|gateway|grpc-proxy", "a member cannot run as a proxy"),
                    new Reserved("version|help|h", "etcd would print a message and exit"));

    private record Reserved(Pattern flag, String reason) {
        Reserved(String flag, String reason) {
            this(Pattern.compile(flag), reason);
        }
    }

    /// Parses a flag name.
    ///
    /// @throws IllegalArgumentException if the name is invalid or the flag is reserved
    public static EtcdFlag parse(String name) {
        if (name.startsWith("-")) {
            throw new InvalidValueException(
                    Excerpt.of(name) + " starts with a dash", "remove the leading dashes");
        }
        if (!NAME.matcher(name).matches()) {
            throw new InvalidValueException(
                    Excerpt.of(name) + " is not a valid flag name",
                    "use the name from etcd --help, for example heartbeat-interval");
        }
        reservedBecause(name)
                .ifPresent(reason -> {
                    throw new InvalidValueException("cannot be set: " + reason, "remove the flag");
                });
        return new EtcdFlag(name);
    }

    /// Converts a value to etcd's format.
    ///
    /// @throws IllegalArgumentException if the value is invalid
    public String value(String text) {
        if (isInterval()) {
            return Long.toString(millis(text));
        }
        if (text.length() > VALUE_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "%s is longer than %d characters"
                            .formatted(Excerpt.of(text), VALUE_LENGTH_MAX));
        }
        if (!text.codePoints().allMatch(Excerpt::isVisible)) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " contains control or invisible characters");
        }
        if (text.indexOf('%') >= 0 || !text.equals(text.strip())) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " contains a percent sign, or leading or trailing spaces");
        }
        return text;
    }

    /// Converts a result of [#value] back to spec syntax.
    public String readable(String value) {
        return isInterval() ? value + "ms" : value;
    }

    public boolean isInterval() {
        return equals(HEARTBEAT_INTERVAL) || equals(ELECTION_TIMEOUT);
    }

    private static Optional<String> reservedBecause(String name) {
        var stable = name.replaceFirst("^experimental-", "");
        return RESERVED.stream()
                .filter(reserved -> reserved.flag().matcher(stable).matches())
                .map(Reserved::reason)
                .findFirst();
    }

    private static long millis(String text) {
        return MILLIS.matcher(text).matches()
                ? Long.parseLong(text)
                : DurationText.parse(text).duration().toMillis();
    }
}

package dev.quorate.manager.host;

import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The text and the arguments of `start-guard.sh`, which starts etcd on every kind of host.
public final class GuardScript {
    /// The prefix of the guard's log lines.
    public static final String LOG_PREFIX = "quorate start guard: ";

    /// The index of the binary in [#arguments]. Its digest and etcd's flags follow it.
    public static final int BINARY = 9;

    private GuardScript() {}

    /// The files that the guard uses, on the member's host.
    public record Paths(String record, String dataDir, String pidFile, String lock) {}

    public static String text() {
        return resource("start-guard.sh");
    }

    /// Reads a script, by its path relative to this package.
    public static String resource(String name) {
        try (var in = GuardScript.class.getResourceAsStream(name)) {
            return new String(
                    Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static List<String> arguments(Paths paths, LaunchSpec launch) {
        var memberRecord = launch.memberRecord();
        var arguments =
                new ArrayList<>(
                        List.of(
                                paths.record(),
                                paths.dataDir(),
                                paths.pidFile(),
                                paths.lock(),
                                memberRecord.managerUid(),
                                memberRecord.clusterUid(),
                                memberRecord.incarnation().text(),
                                memberRecord.member(),
                                memberRecord.memberId().map(MemberId::toString).orElse("-"),
                                launch.binary().toString(),
                                launch.binarySha256()));
        arguments.addAll(launch.arguments());
        arguments.add("--data-dir=" + paths.dataDir());
        return arguments;
    }
}

package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/// Tests commands that are interrupted by Ctrl-C or SIGTERM.
class InterruptedIT {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final char CTRL_C = 3;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void interruptedCreationPrintsCommandToResume() throws Exception {
        var cluster = quorate.cluster("typed", "3.6.18");
        var command = "quorate cluster create typed --local 1";
        var typing = startInTerminal(command);
        await(typing, () -> cluster.journalLines() > 2);

        pressCtrlC(typing);

        assertThat(output()).contains("error: interrupted", next(command));
        quorate.succeed("cluster", "create", "typed", "--local", "1");
    }

    /// The backup store accepts the connection but never responds.
    @Test
    void interruptedBackupReportsThatNoBackupWasCreated() throws Exception {
        quorate.create("kept", 1, "3.6.18");
        try (var store = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            store.setSoTimeout(Math.toIntExact(DEADLINE.toMillis()));
            var command =
                    "quorate backup now -c kept --store s3://bucket/kept --no-encryption"
                            + " --s3-region here"
                            + " --s3-endpoint http://127.0.0.1:%d".formatted(store.getLocalPort());
            var typing = startInTerminal(command);
            try (var _ = store.accept()) {
                pressCtrlC(typing);
            }

            assertThat(output())
                    .contains("error: interrupted", "No backup was created", next(command));
        }
    }

    /// On a terminal, a suggested command names the state directory.
    private String next(String command) {
        return "next:  QUORATE_HOME=%s %s".formatted(quorate.stateRoot(), command);
    }

    /// Runs a command in a pseudo-terminal.
    private Process startInTerminal(String command) throws IOException {
        // Background jobs of a shell ignore SIGINT, and child processes inherit that.
        return start("", "env", "--default-signal=INT", "script", "-qec", command, "/dev/null");
    }

    private static void pressCtrlC(Process typing) throws IOException, InterruptedException {
        typing.getOutputStream().write(CTRL_C);
        typing.getOutputStream().flush();
        assertThat(typing.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void terminatedDemoCleansUp() throws Exception {
        var stage = Files.createDirectory(directory.resolve("stage"));
        var demo = start("-Djava.io.tmpdir=" + stage, "quorate", "demo");
        await(demo, () -> !MemberProcess.under(stage).isEmpty());

        demo.destroy();

        assertThat(demo.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(MemberProcess.under(stage)).as(output()).isEmpty();
        assertThat(stage).as(output()).isEmptyDirectory();
    }

    private Process start(String javaOptions, String... command) throws IOException {
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("said").toFile());
        builder.environment().putAll(quorate.environment());
        builder.environment().put("QUORATE_JAVA_OPTS", javaOptions);
        builder.environment().put("AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY_ID);
        builder.environment().put("AWS_SECRET_ACCESS_KEY", S3Server.SECRET_ACCESS_KEY);
        builder.environment()
                .merge("PATH", Quorate.binDirectory() + ":", (old, ours) -> ours + old);
        if (command[0].equals("quorate")) {
            builder.command().set(0, Quorate.binDirectory().resolve("quorate").toString());
        }
        return builder.start();
    }

    private void await(Process process, Callable<Boolean> point) throws IOException {
        Awaitility.await()
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> !process.isAlive() || point.call());
        assertThat(process.isAlive()).as(output()).isTrue();
    }

    private String output() throws IOException {
        return Files.readString(directory.resolve("said"));
    }
}

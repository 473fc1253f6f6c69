package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;

/// Gives each test an adopted cluster of systemd units, and commands to act on it.
@Execution(ExecutionMode.SAME_THREAD)
abstract class SystemdScenario {
    static final Duration DEADLINE = Duration.ofMinutes(5);
    static final String LATEST = "restore run -c prod --latest --in-place --confirm prod";
    static final String UNDO = "restore undo -c prod --confirm prod";
    static final String RECOVER = "dr recover-quorum -c prod --confirm prod";
    static final String OVERRIDE = " --override unreachable-hosts --reason lost";

    @RegisterExtension final Quorate quorate = Quorate.offlineForEachTest();

    @SuppressWarnings("NullAway.Init")
    SystemdEtcd etcd;

    @AfterEach
    void stop() throws Exception {
        if (etcd != null) {
            etcd.close();
        }
    }

    void start(Style style, String version) throws Exception {
        etcd = SystemdEtcd.start(style, version);
        etcd.adopt(quorate);
        assertThat(spec()).contains("unit: ", style.unit);
    }

    String spec() throws IOException {
        return Files.readString(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"));
    }

    TestHost node(int number) {
        return etcd.hosts().host(number);
    }

    String etcdctl(int number, String arguments) {
        return node(number).succeed(etcd.etcdctl(node(number)) + arguments);
    }

    /// Returns the revision.
    long put(int number, String value) {
        etcd.awaitHealthy(node(number));
        return Long.parseLong(
                etcdctl(number, "put config '%s' -w json".formatted(value))
                        .replaceAll(".*\"revision\":(\\d+).*", "$1"));
    }

    void assertServes(String value, int... numbers) {
        for (int number : numbers) {
            etcd.awaitHealthy(node(number));
            assertThat(etcdctl(number, "get config --print-value-only")).isEqualTo(value);
        }
    }

    /// Also prints the command and its output, which the guide quotes.
    CommandRun run(String command) throws IOException, InterruptedException {
        var run = quorate.start(command.split(" ")).await(DEADLINE);
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }
}

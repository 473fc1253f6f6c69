package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ResultJson;
import dev.quorate.cli.Main;
import dev.quorate.cli.Shell;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.startup.TrainingCluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.ClusterRecord.State;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;

/// Tests `cluster status` against stub members.
class ClusterStatusCommandTest {
    private static final String NAME = TrainingCluster.NAME;

    @TempDir private Path directory;

    private Shell shell;
    private TrainingCluster members;

    @BeforeEach
    void startThreeMembers() throws IOException {
        shell = new Shell(directory.resolve("home"));
        members = TrainingCluster.serve(shell.environment(), 3);
        try (var cluster = open()) {
            for (var host : cluster.spec().hosts()) {
                var wal = Files.createDirectories(host.localDataDir().resolve("member/wal"));
                Files.createFile(wal.resolve("0000000000000000-0000000000000000.wal"));
            }
        }
    }

    @AfterEach
    void stopMembers() throws IOException {
        members.close();
    }

    private ManagedCluster open() throws IOException {
        return shell.environment().services().clusters().registry().openManaged(NAME);
    }

    /// Points the last `count` hosts at client ports on which nothing listens.
    private void disconnect(int count) throws IOException {
        try (var cluster = open()) {
            var spec = cluster.spec();
            var hosts = new ArrayList<>(spec.hosts());
            var ports =
                    TestPorts.of(shell.stateRoot())
                            .choose(count, LocalClusterSpec.portsOf(List.of(spec)));
            for (int i = 0; i < count; i++) {
                var host = hosts.get(2 - i);
                hosts.set(
                        2 - i,
                        new HostSpec(
                                host.name(),
                                host.address(),
                                host.zone(),
                                host.local(),
                                ports.get(i).client(),
                                host.peerPort(),
                                host.localDataDir()));
            }
            cluster.write(spec.withHosts(hosts));
        }
    }

    /// Checks that the text, the JSON and the exit code agree, and returns the JSON.
    private JsonNode expectVerdict(String verdict, int exitCode, String conditionType) {
        var text = shell.run("cluster", "status", NAME);
        var json = shell.run("cluster", "status", NAME, "-o", "json");
        var status = ResultJson.mapper().readTree(json.out());

        assertThat(text.out()).contains("\nStatus     " + verdict);
        assertThat(text.exit()).as(text.out()).isEqualTo(exitCode);
        assertThat(json.exit()).isEqualTo(exitCode);
        assertThat(status.path("health").asString()).isEqualTo(verdict.toLowerCase(Locale.ROOT));
        assertThat(
                        status.path("conditions")
                                .valueStream()
                                .map(condition -> condition.path("reason").asString()))
                .contains(conditionType);
        return status;
    }

    @ParameterizedTest
    @CsvSource({
        "0, HEALTHY, 0, DaemonNotRunning",
        "1, DEGRADED, 3, MemberUnhealthy",
        "2, DEGRADED, 3, MemberUnhealthy",
        "3, UNKNOWN, 10, Unreachable"
    })
    void verdictAndExitCodeFollowTheNumberOfFailedMembers(
            int failed, String verdict, int exitCode, String conditionType) throws IOException {
        disconnect(failed);

        var status = expectVerdict(verdict, exitCode, conditionType);

        assertThat(status.path("quorum").isNull()).isEqualTo(failed == 3);
    }

    @ParameterizedTest
    @CsvSource({
        "0, CRITICAL, 4, RpoMissed",
        "1, CRITICAL, 4, RpoMissed",
        "3, UNKNOWN, 10, Unreachable"
    })
    void missedRpoIsCriticalUnlessNoMemberResponds(
            int failed, String verdict, int exitCode, String conditionType) throws IOException {
        disconnect(failed);
        try (var cluster = open()) {
            var spec = cluster.state().specFile();
            Files.writeString(spec, Files.readString(spec) + "  objectives: {rpo: 1h}\n");
        }
        shell =
                new Shell(
                        shell.stateRoot(),
                        InstantSource.offset(shell.clock(), Duration.ofHours(2)));

        var status = expectVerdict(verdict, exitCode, conditionType);

        assertThat(status.path("protection").path("rpoSeconds").asDouble())
                .isBetween(7200.0, 7500.0);
        assertThat(
                        status.path("conditions")
                                .valueStream()
                                .filter(condition ->
                                        condition.path("reason").asString().equals("RpoMissed")))
                .singleElement()
                .satisfies(condition -> {
                    assertThat(condition.path("severity").asString()).isEqualTo("critical");
                    assertThat(condition.path("since").asString()).endsWith("Z");
                    assertThat(RemedyJson.text(condition.path("remedy")))
                            .isEqualTo(
                                    "quorate daemon install  # or, without systemd: quorate daemon"
                                            + " run");
                });
    }

    /// The remaining member serves a linearizable read, so the others must be working.
    @Test
    void silentMembersAreUnreachableAndNoReasonForAChange() throws IOException {
        disconnect(2);
        var status = expectVerdict("DEGRADED", 3, "MemberUnhealthy");
        assertThat(status.path("members").findValuesAsString("state"))
                .containsExactly("healthy", "unreachable", "unreachable");
        assertThat(RemedyJson.text(status.path("next")).lines())
                .hasSize(1)
                .allMatch(line -> line.startsWith("quorate member logs "));
        assertThat(status(false, "")).contains("at least 1/3 healthy");
    }

    @Test
    void quorumIsLostIfMostMembersHaveExited() throws IOException {
        disconnect(2);
        try (var cluster = open()) {
            for (var host : cluster.spec().hosts().subList(1, 3)) {
                var running =
                        (HostFacts.MemberProcess.Running) cluster.hosts().inspect(host).process();
                var process = ProcessHandle.of(running.pid()).orElseThrow();
                process.destroyForcibly();
                process.onExit().join();
            }
        }
        expectVerdict("CRITICAL", 4, "QuorumLost");
    }

    @Test
    void unfinishedDestructionIsDegraded() throws IOException {
        try (var cluster = open()) {
            cluster.state().write(cluster.record().in(State.DESTROYING));
        }

        var status = expectVerdict("DEGRADED", 3, "LifecycleIncomplete");

        assertThat(RemedyJson.text(status.path("next")))
                .startsWith("quorate cluster destroy -c " + NAME);
    }

    @Test
    void jsonHasTheDocumentedFields() {
        var status = expectVerdict("HEALTHY", 0, "DaemonNotRunning");

        assertThat(status.propertyNames())
                .containsExactly(
                        "name",
                        "mode",
                        "reachable",
                        "clusterId",
                        "lineage",
                        "health",
                        "conditions",
                        "incidents",
                        "quorum",
                        "leaderId",
                        "revision",
                        "membershipConfirmed",
                        "members",
                        "performance",
                        "backup",
                        "protection",
                        "certs",
                        "operation",
                        "automation",
                        "next",
                        "statements");
        assertThat(status.path("conditions").path(0).propertyNames())
                .containsExactly(
                        "type", "reason", "severity", "subject", "message", "since", "remedy");
        assertThat(status.path("mode").asString()).isEqualTo("managed");
        assertThat(status.path("backup").path("store").asString())
                .isEqualTo("file://" + shell.stateRoot().resolve("store"));
        assertThat(
                        status.path("members")
                                .valueStream()
                                .map(member -> member.path("role").asString()))
                .containsExactlyInAnyOrder("leader", "follower", "follower");
    }

    @Test
    void colorsTheVerdictOnlyOnATerminalWithoutNoColor() throws IOException {
        assertThat(status(true, "")).contains("Status     \033[1;32mHEALTHY\033[0m");
        assertThat(status(true, "1")).contains("Status     HEALTHY").doesNotContain("\033");
        assertThat(status(false, "")).contains("Status     HEALTHY").doesNotContain("\033");

        disconnect(1);

        assertThat(status(true, "")).contains("Status     \033[1;33mDEGRADED\033[0m: ");
    }

    private String status(boolean terminal, String noColor) {
        var base = shell.environment();
        var variables = new HashMap<>(base.variables());
        variables.put("NO_COLOR", noColor);
        var out = new StringWriter();
        var arguments = new String[] {"cluster", "status", NAME};
        Main.commandLine(
                        new Environment(variables, terminal, base.input(), base.clock()), arguments)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(new StringWriter()))
                .execute(arguments);
        return out.toString();
    }
}

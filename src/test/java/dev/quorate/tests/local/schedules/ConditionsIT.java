package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.support.BusyProcessors;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.StoredSpec;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/// Tests that `cluster status` and the daemon report the conditions that really apply.
class ConditionsIT {
    private static final String NEVER = "0 0 1 1 *";
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /// An outage of this length must be noticed while it lasts.
    private static final Duration OUTAGE = Duration.ofSeconds(60);

    @RegisterExtension
    private final Quorate quorate =
            Quorate.forTheClass(
                    Map.of(
                            "AWS_ACCESS_KEY_ID",
                            S3Server.ACCESS_KEY_ID,
                            "AWS_SECRET_ACCESS_KEY",
                            S3Server.SECRET_ACCESS_KEY));

    @AfterEach
    void removeCluster() throws IOException {
        quorate.remove();
    }

    @Test
    void statusThatIsPausedMostOfTheTimeFindsTheArchiveCurrent() throws Exception {
        var scheduled = ScheduledCluster.create(quorate, "dev", NEVER);
        scheduled.startDaemon();
        scheduled.awaitArchived("key");
        await("a snapshot that is older than the objective")
                .atMost(DEADLINE)
                .until(() -> {
                    var taken = scheduled.awaitProtection().path("lastSnapshotAt");
                    return taken.isString()
                            && Instant.parse(taken.asString())
                                    .plusSeconds(11)
                                    .isBefore(Instant.now());
                });

        for (var run = 0; run < 3; run++) {
            var status = quorate.start("cluster", "status");
            var loop =
                    new ProcessBuilder(
                                    "sh",
                                    "-c",
                                    "while kill -STOP $0; do sleep .45; kill -CONT $0; sleep .05;"
                                            + " done",
                                    Long.toString(status.pid()))
                            .start();
            try {
                assertThat(status.await().expect(0).out()).contains("HEALTHY", "1/1 healthy");
            } finally {
                loop.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void starvedDaemonAndStatusReportNoOutage() throws Exception {
        quorate.create("dev", 3, "3.6.18");
        try (var _ = BusyProcessors.start()) {
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            await().atMost(DEADLINE.multipliedBy(2))
                    .until(() ->
                            quorate.start("cluster", "status", "-o", "json")
                                    .await()
                                    .expect(0)
                                    .json()
                                    .at("/protection/archivedRevision")
                                    .isNumber());
            assertThat(daemon.errors())
                    .doesNotContain(
                            "condition=Unreachable",
                            "condition=QuorumLost",
                            "condition=MemberUnhealthy");
        }
    }

    @Test
    void frozenMembersAreUnreachableAndNoReasonForAChange() throws Exception {
        var cluster = quorate.create("dev", 3, "3.6.18");
        var follower =
                CreatedCluster.members(cluster.status())
                        .filter(member -> member.path("role").asString().equals("follower"))
                        .findFirst()
                        .orElseThrow();
        ScheduledCluster.signal(cluster.process(follower.path("host").asString()).pid(), "STOP");

        var one = quorate.run("cluster", "status").expect(3);
        assertThat(one.out())
                .containsPattern(
                        follower.path("name").asString() + " +\\S+ +\\S+ +- +unreachable +- +- +-");
        assertThat(one.err()).contains("timed out").doesNotContain("apply", "replace", "restart");

        for (var process : cluster.memberProcesses()) {
            ScheduledCluster.signal(process.pid(), "STOP");
        }
        var all = quorate.run("cluster", "status", "-o", "json").expect(10).json();
        assertThat(all.path("revision").isNull()).isTrue();
        assertThat(CreatedCluster.each(all, "state")).containsOnly("unreachable").hasSize(3);
        assertThat(RemedyJson.text(all.path("next")).lines())
                .isNotEmpty()
                .allMatch(line -> line.startsWith("quorate member logs "));
    }

    @Test
    void daemonReportsTheBeginningAndTheEndOfAnS3OutageOfAnIdleCluster() throws Exception {
        var s3 = S3Server.shared();
        s3.createBucket("conditions");
        try (var proxy = FaultyProxy.inFrontOf(s3.endpoint())) {
            var file = quorate.create("dev", 1, "3.6.18").directory().resolve("cluster.yaml");
            var store =
                    "  backup:\n    store: s3://conditions/dev\n    encryption: {enabled: false}\n    s3: {endpoint: \"%s\", region: eu-1, pathStyle: true}\n"
                            .formatted(proxy.endpoint());
            StoredSpec.writeConfirmed(
                    file,
                    Files.readString(file)
                            .replaceFirst("(?m)^    store: .*\n", "")
                            .replace("0 * * * *", NEVER)
                            .replace("  backup:\n", store));
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            await().atMost(DEADLINE)
                    .until(() ->
                            quorate.run("cluster", "status", "-o", "json")
                                    .json()
                                    .path("protection")
                                    .path("archivedRevision")
                                    .isNumber());
            awaitHealthyDaemon();

            var outages = 0;
            for (var outage :
                    new Action[] {
                        new Action.Answer(503, "ServiceUnavailable"), new Action.Hang()
                    }) {
                var count = ++outages;
                proxy.setBehavior(_ -> outage);
                await().atMost(OUTAGE)
                        .until(() -> logged(daemon, "WARN  condition began") == count);
                await().atMost(DEADLINE)
                        .untilAsserted(() ->
                                assertThat(quorate.run("daemon", "status").expect(3).out())
                                        .contains("StoreUnreachable"));
                assertThat(quorate.succeed("cluster", "status").out())
                        .contains("Warning    cannot use the backup store: ");

                proxy.setBehavior(Action.Forward::new);
                awaitHealthyDaemon();
                assertThat(logged(daemon, "INFO  condition ended")).isEqualTo(count);
            }
        }
    }

    private void awaitHealthyDaemon() {
        await().atMost(DEADLINE).untilAsserted(() -> quorate.succeed("daemon", "status"));
    }

    private static long logged(RunningCommand daemon, String text) throws IOException {
        return daemon.errors()
                .lines()
                .filter(line -> line.contains(text) && line.contains("condition=StoreUnreachable"))
                .count();
    }
}

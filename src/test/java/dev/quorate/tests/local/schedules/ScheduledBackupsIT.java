package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Tests scheduled backups and archiving in the daemon, including after a restart or failover.
class ScheduledBackupsIT {
    private static final Path PAGE = Checkout.file("docs/reference/metrics.md");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `((?:quorate|process)_\\w+)` \\|");

    /// These metrics need a failure, an S3 or secondary store, notification channels, a peer, or
    /// hours of growth.
    private static final Set<String> NOT_APPLICABLE =
            Set.of(
                    "quorate_member_alarm",
                    "quorate_auto_repair_blocked",
                    "quorate_notifications_queued",
                    "quorate_secondary_lag_seconds",
                    "quorate_store_clock_skew_seconds",
                    "quorate_member_peer_round_trip_seconds",
                    "quorate_cluster_db_quota_reached_timestamp_seconds");

    /// These metrics appear once the daemon has measured a whole minute. `SlowEtcdIT` checks them.
    private static final Set<String> MEASURED =
            Set.of(
                    "quorate_member_wal_fsync_p99_seconds",
                    "quorate_member_backend_commit_p99_seconds",
                    "quorate_member_recent_elections",
                    "quorate_member_recent_failed_proposals");

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void nextDaemonResumesAfterDaemonIsKilled() throws Exception {
        var scheduled = ScheduledCluster.create(quorate, "resumed", "*/3 * * * * ?");
        var first = scheduled.startDaemon();
        scheduled.awaitRuns(1);
        scheduled.awaitArchived("one");
        first.kill();
        assertThat(scheduled.cluster().memberProcesses()).hasSize(1);

        scheduled.startDaemon();
        scheduled.awaitRuns(scheduled.successfulRuns().size() + 1);
        scheduled.awaitArchived("two");

        assertThat(scheduled.successfulSlots()).doesNotHaveDuplicates().isSorted();
        assertThat(ScheduledCluster.items(scheduled.window())).hasSize(1);
        var protection = scheduled.awaitProtection();
        assertThat(protection.path("lastSnapshotLevel").asString()).isEqualTo("hashkv");
        assertThat(protection.path("gaps")).isEmpty();
        assertThat(protection.path("archiving").asBoolean()).isTrue();
        assertThat(protection.path("nextSnapshotAt").asString()).isNotEmpty();
    }

    @Test
    void catchesUpMissedRunsOnce() throws Exception {
        // Slots are half an hour before and after now, so that no regular run is due during the
        // test.
        var slot = Instant.now().minus(Duration.ofMinutes(30)).truncatedTo(ChronoUnit.MINUTES);
        var hourly = "%d * * * *".formatted(slot.atOffset(ZoneOffset.UTC).getMinute());
        var scheduled = ScheduledCluster.create(quorate, "missed", hourly);
        scheduled.createdAt(slot.minus(6, ChronoUnit.HOURS));
        Files.writeString(
                scheduled.record("schedule-snapshot.json"),
                """
                {"format": 1, "completedSlot": "%s", "failures": 0, "totalProblems": 0, "waitingFor": ""}
                """
                        .formatted(slot.minus(5, ChronoUnit.HOURS)));
        var exposed =
                Awaitility.await("the RPO objective is missed")
                        .atMost(Duration.ofSeconds(30))
                        .until(scheduled::status, status -> status.exitCode() == 4);
        assertThat(exposed.json().path("protection").path("objectiveMissed").asBoolean()).isTrue();
        assertThat(scheduled.snapshots().path("state").asString()).isEqualTo("due");

        var first = scheduled.startDaemon();
        scheduled.awaitRuns(1);
        scheduled.awaitArchived("one");
        ScheduledCluster.signal(first.pid(), "TERM");
        assertThat(first.await().exitCode()).isZero();
        scheduled.drills(hourly);
        var port = TestPorts.free();
        scheduled.startDaemon(port);
        scheduled.awaitArchived("two");
        scheduled.awaitRuns("drill", 1);

        assertThat(scheduled.successfulRuns())
                .hasSize(1)
                .allSatisfy(run -> {
                    assertThat(Instant.parse(run.path("slot").asString())).isEqualTo(slot);
                    assertThat(run.path("reason").asString()).isEqualTo("catch-up");
                });
        expectDocumentedMetrics(port);
        assertThat(scheduled.successfulRuns("drill"))
                .hasSize(1)
                .allSatisfy(run -> {
                    assertThat(run.path("reason").asString()).isEqualTo("catch-up");
                    assertThat(run.path("note").asString())
                            .startsWith("passed: revision ")
                            .endsWith("restore in place: ready");
                });
        var protection = scheduled.awaitProtection();
        assertThat(protection.path("lastDrill").path("passed").asBoolean()).isTrue();
        assertThat(protection.path("lastDrill").path("seconds").asDouble()).isPositive();
    }

    /// Asserts that the exported metrics are exactly the documented ones that apply here.
    private static void expectDocumentedMetrics(int port) throws Exception {
        var documented =
                ROW.matcher(Files.readString(PAGE))
                        .results()
                        .map(row -> row.group(1))
                        .filter(name -> !NOT_APPLICABLE.contains(name) && !MEASURED.contains(name))
                        .collect(Collectors.toSet());
        assertThat(documented).hasSizeGreaterThan(50);
        // The daemon scans the backup store after the drill.
        Awaitility.await("exactly the documented metrics")
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> {
                    var exported = new HashSet<>(ScheduledCluster.metrics(port));
                    exported.removeAll(MEASURED);
                    assertThat(exported).containsExactlyInAnyOrderElementsOf(documented);
                });
    }

    @Test
    void drillsEncryptedBackupsOnlyWithIdentity(@TempDir Path keys) throws Exception {
        var scheduled = ScheduledCluster.create(quorate, "encrypted", "0 * * * *");
        var identity = scheduled.encrypt(keys);
        scheduled.drills("*/10 * * * * ?");
        var without = scheduled.startDaemon();
        scheduled.awaitArchived("one");
        Awaitility.await("a drill that cannot run")
                .atMost(Duration.ofMinutes(2))
                .until(() -> scheduled.runs("drill").toString().contains("has no identity"));
        ScheduledCluster.signal(without.pid(), "TERM");
        assertThat(without.await().exitCode()).isZero();
        assertThat(scheduled.successfulRuns("drill")).isEmpty();

        quorate.start("daemon", "run", "--listen", "off", "--identity", identity.toString());
        scheduled.awaitRuns("drill", 1);

        assertThat(scheduled.successfulRuns("drill").getFirst().path("note").asString())
                .startsWith("passed: revision 2, 1 key verified");
    }

    @Test
    void frozenDaemonRepeatsNoRunAfterFailover() throws Exception {
        var scheduled = ScheduledCluster.create(quorate, "stopped", "*/3 * * * * ?");
        var first = scheduled.startDaemon();
        scheduled.awaitRuns(1);
        scheduled.awaitArchived("one");
        var second = scheduled.startDaemon();
        for (int i = 0; i < 4; i++) {
            ScheduledCluster.signal(first.pid(), "STOP");
            var before = scheduled.successfulRuns().size();
            try {
                scheduled.awaitRuns(before + 2);
            } finally {
                ScheduledCluster.signal(first.pid(), "CONT");
            }
            scheduled.awaitArchived("turn-" + i);
            var swapped = first;
            first = second;
            second = swapped;
        }

        assertThat(scheduled.successfulSlots()).doesNotHaveDuplicates();
        var taken = scheduled.backups().size();
        assertThat(taken).isLessThanOrEqualTo(scheduled.successfulRuns().size() + 2);
        assertThat(ScheduledCluster.items(scheduled.window())).hasSize(1);
    }
}

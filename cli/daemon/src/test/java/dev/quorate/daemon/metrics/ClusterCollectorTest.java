package dev.quorate.daemon.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests the conditions of a cluster that is not being probed.
class ClusterCollectorTest {
    private Instant now = ClusterFixture.NOW;
    private Duration elapsed = Duration.ZERO;
    private boolean starved;
    private ClusterFixture cluster;
    private ClusterCollector collector;
    private List<Condition> active = List.of();

    @BeforeEach
    void loseQuorum(@TempDir Path root) throws IOException {
        cluster = ClusterFixture.in(root, "dev").withBackup();
        collector = newMetrics().register(cluster.state());
        probe(1);
        assertThat(after(0)).contains(Reason.QUORUM_LOST);
    }

    private Metrics newMetrics() {
        return new Metrics("1", () -> now, () -> elapsed.toNanos(), () -> starved);
    }

    private void probe(int serving) {
        collector.observed(cluster.spec(), cluster.view(serving), Duration.ZERO);
    }

    private List<Reason> after(int seconds) {
        now = now.plusSeconds(seconds);
        elapsed = elapsed.plusSeconds(seconds);
        active = collector.conditions(active).orElseThrow();
        return active.stream().map(Condition::reason).toList();
    }

    private void enter(State state) throws IOException {
        cluster.state().write(cluster.state().record().in(state));
    }

    @Test
    void reportsAfterAMinuteWithoutAProbeAndWithholdsTheHeartbeat() {
        collector.failed("unknown field");
        assertThat(after(59)).doesNotContain(Reason.NOT_MONITORED);

        after(1);

        assertThat(after(2)).containsOnlyOnce(Reason.NOT_MONITORED, Reason.QUORUM_LOST);
        assertThat(collector.backupProblem(active).map(Problem::text))
                .hasValue(new Problem("the cluster is not monitored: unknown field").text());
        probe(3);
        assertThat(after(2)).doesNotContain(Reason.NOT_MONITORED, Reason.QUORUM_LOST);
    }

    @Test
    void reportsThatARestartedDaemonHasNeverProbed() {
        collector = newMetrics().register(cluster.state());
        assertThat(collector.conditions(active)).isEmpty();

        assertThat(after(60)).contains(Reason.NOT_MONITORED, Reason.QUORUM_LOST);
        assertThat(collector.sample(Optional.empty()).conditions().orElseThrow())
                .extracting(Condition::reason)
                .containsExactly(Reason.NOT_MONITORED);
    }

    @Test
    void distrustsOnlyTheFirstSlowProbesOfAnExternalCluster() {
        var access =
                new AdoptedAccess(
                        List.of(URI.create("http://127.0.0.1:2379")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        AdoptedAccess.InstallationKind.OTHER,
                        List.of());
        var spec =
                new AdoptedSpec(
                        "dev",
                        access,
                        cluster.spec().policies(),
                        ClusterSpec.ReplacementSettings.OFF);
        var timedOut = Duration.ofSeconds(10);
        collector = newMetrics().register(cluster.state());

        collector.observed(spec, cluster.view(1), timedOut);
        assertThat(collector.conditions(List.of())).isEmpty();

        collector.observed(spec, cluster.view(3), timedOut);
        collector.observed(spec, cluster.view(1), timedOut);
        assertThat(after(2)).contains(Reason.QUORUM_LOST);
    }

    @Test
    void operationMayDelayAProbeButNotForever() throws IOException {
        try (var _ = cluster.state().locks().take(Role.OPERATION, "repair", "daemon")) {
            assertThat(after(600)).doesNotContain(Reason.NOT_MONITORED);
            assertThat(after(300)).contains(Reason.NOT_MONITORED);
        }
    }

    @Test
    void laterOperationDoesNotEndTheCondition() throws IOException {
        after(60);
        try (var _ = cluster.state().locks().take(Role.OPERATION, "scale", "me")) {
            assertThat(after(2)).contains(Reason.NOT_MONITORED);
        }
    }

    @Test
    void restoreEndsNoConditionAndNeedsNoProbe() throws IOException {
        enter(State.RESTORING);
        after(2);
        assertThat(after(3600))
                .containsOnlyOnce(Reason.QUORUM_LOST, Reason.LIFECYCLE_INCOMPLETE)
                .doesNotContain(Reason.NOT_MONITORED);

        enter(State.ACTIVE);
        assertThat(after(2)).doesNotContain(Reason.NOT_MONITORED, Reason.LIFECYCLE_INCOMPLETE);

        enter(State.DESTROYING);
        assertThat(after(2)).containsExactly(Reason.LIFECYCLE_INCOMPLETE);
    }

    @Test
    void unfinishedRestoreDoesNotHideAMissedRpo() throws IOException {
        active = List.of();
        enter(State.RESTORING);

        assertThat(after(3600)).containsExactly(Reason.LIFECYCLE_INCOMPLETE, Reason.RPO_MISSED);
    }

    @Test
    void probeFromTheMiddleOfARestoreBeginsNoConditionAfterIt() throws IOException {
        probe(3);
        after(2);
        enter(State.RESTORING);
        probe(1);
        after(2);

        enter(State.ACTIVE);

        assertThat(after(2)).doesNotContain(Reason.QUORUM_LOST, Reason.LIFECYCLE_INCOMPLETE);
        probe(1);
        assertThat(after(2)).contains(Reason.QUORUM_LOST);
    }

    @Test
    void jumpOfTheClockEndsNoTimeout() {
        var metrics = newMetrics();
        collector = metrics.register(cluster.state());
        probe(3);

        now = now.plus(Duration.ofHours(2));

        assertThat(after(1)).doesNotContain(Reason.NOT_MONITORED, Reason.STORE_UNREACHABLE);
        assertThat(metrics.health().ok()).isTrue();
        assertThat(metrics.stalled()).isFalse();
        assertThat(after(45)).contains(Reason.STORE_UNREACHABLE);
    }

    @Test
    void starvationNeitherBeginsNorEndsAnOutageOfTheStore() {
        starved = true;
        assertThat(after(50)).doesNotContain(Reason.STORE_UNREACHABLE);
        starved = false;
        assertThat(after(1)).contains(Reason.STORE_UNREACHABLE);
        starved = true;
        assertThat(after(1)).contains(Reason.STORE_UNREACHABLE);
    }

    @Test
    void starvationEndsNoOutage() {
        starved = true;
        collector.observed(cluster.spec(), cluster.timedOutView(), Duration.ZERO);

        assertThat(after(2)).contains(Reason.MANAGER_STARVED, Reason.QUORUM_LOST);
        probe(3);
        assertThat(after(2)).doesNotContain(Reason.MANAGER_STARVED, Reason.QUORUM_LOST);
    }

    @Test
    void deniedSnapshotsAreReportedUntilTheNextCheck() {
        collector.accessChecked(Optional.of(new Problem("permission denied")));
        probe(3);

        assertThat(after(2)).contains(Reason.BACKUPS_DENIED);
        collector.accessChecked(Optional.empty());
        assertThat(after(2)).doesNotContain(Reason.BACKUPS_DENIED);
    }

    @Test
    void restartEndsNoCertificateWarningBeforeTheFirstHandshakes() {
        assertThat(collector.dueForHandshakes()).as("a managed cluster").isEmpty();
        probeAdopted();
        active = List.of(Condition.of(Reason.CERTIFICATE_EXPIRING, "from the previous daemon"));
        assertThat(after(2)).contains(Reason.CERTIFICATE_EXPIRING);

        collector.certificatesServed(new PresentedCertificates(List.of(), List.of()));

        assertThat(after(2)).doesNotContain(Reason.CERTIFICATE_EXPIRING);
        assertThat(collector.dueForHandshakes()).isEmpty();
        after(300);
        assertThat(collector.dueForHandshakes()).isPresent();
    }

    @Test
    void failedHandshakeIsRetriedSoonAndEndsNoWarning() {
        probeAdopted();
        Duration left = Duration.ofDays(2);
        var peer =
                new CertificateStatus.Usable(
                        CertificateStatus.Kind.PEER,
                        "m1",
                        "1",
                        "CN=ca",
                        Instant.EPOCH,
                        now.plus(left),
                        List.of(),
                        left,
                        RenewalPolicy.Verdict.DUE);
        collector.certificatesServed(new PresentedCertificates(List.of(peer), List.of()));

        collector.certificatesServed(new PresentedCertificates(List.of(), List.of("timed out")));

        assertThat(after(5)).contains(Reason.CERTIFICATE_EXPIRING);
        assertThat(collector.dueForHandshakes()).isPresent();
    }

    private void probeAdopted() {
        collector.observed(cluster.adoptedSpec(), cluster.view(3), Duration.ZERO);
    }
}

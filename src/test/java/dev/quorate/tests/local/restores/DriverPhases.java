package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.wiring.Services;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.ScratchSnapshot;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/// The part of the [InPlaceDriverContract] that needs no real etcd, so that the simulation's
/// drivers pass it too: every phase is reported, and can be repeated without harm.
public record DriverPhases(Services services, Cluster cluster, Opener opener, Owner owner) {
    public DriverPhases(Services services, Cluster cluster, Opener opener) {
        this(services, cluster, opener, (_, _, _) -> {});
    }

    /// Disturbs a first attempt, which the phases must then repeat from the start.
    public interface Owner {
        void disturb(InPlaceDriver target, Intent.Restore request, PhaseRunner phases)
                throws Exception;
    }

    /// Completes a phase of the replacement.
    public interface PhaseRunner {
        void apply(Phase phase) throws Exception;
    }

    /// Opens the target as a new process would.
    public interface Opener {
        InPlaceDriver open(Cluster cluster) throws Exception;
    }

    /// Installs a snapshot file. Afterwards the record still says `RESTORING` and has no snapshot,
    /// as on a manager that was recovered from an escrow.
    ///
    /// @param directory receives a copy of the old data
    public void verify(InPlaceDriver target, EtcdBinaries etcd, Path snapshot, Path directory)
            throws Exception {
        Incarnation old = cluster.record().incarnation();
        Instant now = cluster.clock().instant();
        Incarnation incarnation =
                old.next(services.clusters().registry().incarnation("prod"), now, 0);
        Intent.Restore request =
                target.plan(incarnation, target.version(), cluster.observe(Cluster.PROBE_TIMEOUT))
                        .request();
        Files.copy(
                snapshot, cluster.state().scratch().resolve(cluster.state().snapshot(incarnation)));
        var previous = new ClusterRecord.Previous(old, Optional.empty());
        var restore =
                new ClusterRecord.InPlace(
                        now,
                        Request.UNKNOWN,
                        "restore",
                        request.placements(),
                        0,
                        0,
                        previous,
                        Optional.empty());
        cluster.state().write(cluster.record().restoring(incarnation, "", restore));

        try (var lock = cluster.lock(Role.OPERATION, "restore", "test");
                var source = new ScratchSnapshot(cluster, etcd, services.ports().restoreTool())) {
            stagesAndDiscardsWhileOldMembersRun(target, request, source, lock, old);
            owner.disturb(target, request, phase -> target.apply(phase, request, source, lock));
            advancesThroughThePhases(target, request, source, lock);
        }

        var report = opener.open(cluster).report();
        assertThat(DataReplacementPlanner.next(request, report, false)).isEqualTo(Phase.DONE);
        assertThat(report.runs(old)).isFalse();
        assertThat(report.staged()).isEmpty();
        var quarantined = report.copiesOf(old);
        assertThat(quarantined)
                .hasSameSizeAs(request.placements())
                .allMatch(copy -> copy.quarantine().isPresent());

        target.fetch(quarantined.getFirst(), directory.resolve("member"));
        assertThat(directory.resolve("member/snap/db")).isNotEmptyFile();
        assertThat(directory.resolve("member/wal")).isNotEmptyDirectory();
        Files.delete(cluster.state().snapshot(incarnation));
    }

    private static void stagesAndDiscardsWhileOldMembersRun(
            InPlaceDriver target,
            Intent.Restore request,
            ReplacementSnapshot source,
            HeldLock lock,
            Incarnation old)
            throws Exception {
        target.apply(Phase.STAGE, request, source, lock);
        assertThat(DataReplacementPlanner.next(request, target.report(), true))
                .isEqualTo(Phase.STOP);

        target.discard(request, source, lock);

        var report = target.report();
        assertThat(DataReplacementPlanner.next(request, report, true)).isEqualTo(Phase.STAGE);
        assertThat(report.runs(old)).isTrue();
        assertThat(report.copiesOf(old))
                .hasSameSizeAs(request.placements())
                .allMatch(copy -> copy.quarantine().isEmpty());
    }

    private static void advancesThroughThePhases(
            InPlaceDriver target, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws Exception {
        var unverified = true;
        var phase = Phase.STAGE;
        while (phase != Phase.DONE) {
            if (phase == Phase.VERIFY) {
                source.verify();
                unverified = false;
            } else {
                target.apply(phase, request, source, lock);
                target.apply(phase, request, source, lock);
            }
            var next = DataReplacementPlanner.next(request, target.report(), unverified);
            assertThat(next).isGreaterThan(phase).isNotEqualTo(Phase.LOST);
            phase = next;
        }
        assertThat(unverified).isFalse();
    }
}

package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Compares the archive in the store with the cluster's current revision.
public final class ArchiveService {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private final InstantSource clock;
    private final BackupScope scope;

    public ArchiveService(InstantSource clock, BackupScope scope) {
        this.clock = clock;
        this.scope = scope;
    }

    /// The state of the archive.
    ///
    /// @param archivedAt when the newest segment ends; empty if there is no segment
    /// @param clusterRevision empty if no member responds
    /// @param behindRevisions empty if the two revisions cannot be compared
    /// @param rolledBack whether the cluster is at a lower revision than the archive
    public record Status(
            String cluster,
            Optional<LineageId> lineage,
            Optional<Long> archivedRevision,
            Optional<Instant> archivedAt,
            Optional<Long> clusterRevision,
            Optional<Long> behindRevisions,
            int segments,
            SpoolState spool,
            @JsonProperty("archiver") Optional<Archiver> daemon,
            List<GapInfo> gaps,
            @JsonIgnore boolean rolledBack) {}

    /// The last heartbeat of the daemon's archiver.
    public record Archiver(
            boolean running,
            String state,
            long receivedRevision,
            long archivedRevision,
            Optional<Instant> currentAsOf,
            boolean usersChanged,
            Optional<Problem> problem,
            @JsonIgnore Instant reportedAt,
            @JsonIgnore Optional<LineageId> lineage) {
        boolean following() {
            return running
                    && state.equals(ArchiverStatus.State.STREAMING.text())
                    && archivedRevision > 0;
        }
    }

    /// A recorded gap in the archive.
    ///
    /// @param intended whether retention removed the revisions
    public record GapInfo(
            @JsonUnwrapped RevisionRange revisions,
            String reason,
            Instant recordedAt,
            Optional<Instant> acceptedAt,
            @JsonIgnore boolean intended) {}

    public Status status() throws IOException, InterruptedException {
        // The archive is read before the cluster, so a lower cluster revision means a rollback.
        var log = scope.log().catalog();
        var now = clock.instant();
        var archiver = Optional.<Archiver>empty();
        var view = Optional.<ClusterView>empty();
        var spool = new SpoolState(0, 0);
        if (scope.cluster().isPresent()) {
            var cluster = scope.cluster().get();
            archiver = ArchiverHeartbeat.read(cluster.state()).map(beat -> archiver(beat, now));
            view = observe(cluster);
            spool = SpoolState.ofAnyMachine(cluster.state());
        }
        var following =
                scope.isConfiguredStore()
                        ? archiver.filter(Archiver::following)
                        : Optional.<Archiver>empty();
        // After a restore or a gap, the newest segment is of an earlier chain until something
        // changes.
        var newest =
                log.newest()
                        .filter(entry ->
                                following.stream()
                                        .allMatch(at ->
                                                at.lineage().equals(Optional.of(entry.lineage()))
                                                        && at.archivedRevision() <= entry.last()));
        // There is no segment until something changes after the archiver's base snapshot.
        var archived =
                newest.map(LogCatalog.Entry::last)
                        .or(() -> following.map(Archiver::archivedRevision));
        var current = view.map(ClusterView::revision).filter(revision -> revision > 0);
        var lag = archived.flatMap(last -> current.map(revision -> revision - last));
        // A running archiver handles a rollback by starting a new lineage.
        var rolledBack =
                following.isEmpty()
                        && view.filter(observed -> observed.quorum().held()).isPresent()
                        && lag.orElse(0L) < 0;
        return new Status(
                scope.name(),
                newest.map(LogCatalog.Entry::lineage),
                archived,
                newest.map(entry -> entry.segment().notAfter()),
                current,
                rolledBack ? Optional.empty() : lag.map(revisions -> Math.max(0, revisions)),
                log.segments().size(),
                spool,
                archiver,
                log.gaps().stream()
                        .map(gap -> gap(gap, !log.unintendedGaps().contains(gap)))
                        .toList(),
                rolledBack);
    }

    static Optional<ClusterView> observe(Cluster cluster) throws IOException, InterruptedException {
        try {
            return Optional.of(cluster.observe(PROBE_TIMEOUT));
        } catch (OperatorException _) {
            // The backups matter most when the cluster or its credentials are gone.
            return Optional.empty();
        }
    }

    private static Archiver archiver(ArchiverHeartbeat beat, Instant now) {
        return new Archiver(
                beat.running(now),
                beat.state().replace(' ', '_'),
                beat.receivedRevision(),
                beat.archivedRevision(),
                beat.currentAsOf(),
                beat.usersChanged(),
                Optional.of(beat.problem()).filter(problem -> !problem.isEmpty()).map(Problem::new),
                beat.at(),
                beat.lineageId());
    }

    private static GapInfo gap(Gap gap, boolean intended) {
        return new GapInfo(
                gap.revisions(), gap.reason(), gap.recordedAt(), gap.acceptedAt(), intended);
    }
}

package dev.quorate.app.backup;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.history.LiveContent;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Answers what a reader of a [TrustedHistory] may ask about its cluster, which may be running,
/// destroyed, or not in the state directory.
public final class BackedUpCluster {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private final BackupScope scope;
    private final InstantSource clock;

    BackedUpCluster(BackupScope scope, InstantSource clock) {
        this.scope = scope;
        this.clock = clock;
    }

    /// See [BackupScope#clusterExists].
    public boolean exists() throws IOException {
        return scope.clusterExists();
    }

    /// See [BackupScope#spec].
    public Optional<ClusterSpec> spec() throws IOException {
        return scope.spec();
    }

    /// Returns whether its next backup goes to the store that is being read.
    boolean backsUpHere() throws IOException {
        return scope.isConfiguredStore();
    }

    /// Returns the last backup if it is in a store that the cluster used before.
    public Optional<LatestBackup> backupElsewhere() throws IOException {
        return backsUpHere()
                ? LatestBackup.outside(scope.cluster().orElseThrow().state(), scope.address())
                : Optional.empty();
    }

    /// Counts the segments that wait for their upload.
    public int pendingSegments() throws IOException {
        return scope.cluster().isEmpty()
                ? 0
                : SpoolState.ofAnyMachine(scope.cluster().get().state()).segments();
    }

    Optional<ClusterView> observe() throws IOException, InterruptedException {
        return exists() ? ArchiveService.observe(scope.cluster().orElseThrow()) : Optional.empty();
    }

    /// Returns the data of the running cluster, which is contacted only for a comparison.
    LiveContent content() throws IOException {
        return active() ? LiveContent.of(scope.cluster().orElseThrow()) : LiveContent.UNAVAILABLE;
    }

    private boolean active() throws IOException {
        return scope.cluster().isPresent()
                && scope.cluster().get().record().state() == State.ACTIVE;
    }

    /// Returns the last revision of each lineage that is in the history of the running cluster. A
    /// restore has discarded the later ones.
    Map<LineageId, Long> liveHistory(Timeline timeline, Lineages lineages) throws IOException {
        if (!active() || timeline.lineageHistories().isEmpty()) {
            return Map.of();
        }
        var ends = new HashMap<LineageId, Long>();
        LineageId newest = timeline.lineageHistories().getLast().lineage();
        ClusterRecord record = scope.cluster().orElseThrow().record();
        Optional<LineageOrigin> origin = LineageOrigin.parse(record.origin());
        // The timeline lacks the lineage of the last restore until that has a change in the
        // backups.
        if (origin.isEmpty() || lineages.ancestry(newest).getLast().isOf(record.incarnation())) {
            ends.put(newest, Long.MAX_VALUE);
            origin = lineages.manifest(newest).flatMap(LineageManifest::continued);
        }
        while (origin.isPresent()
                && ends.putIfAbsent(origin.get().lineage(), origin.get().revision()) == null) {
            origin = lineages.manifest(origin.get().lineage()).flatMap(LineageManifest::continued);
        }
        return ends;
    }

    /// Waits for a running archiver to store the cluster's present revision, and returns that.
    Optional<HighWatermark.Archived> awaitArchiver() throws IOException, InterruptedException {
        if (!active()) {
            return Optional.empty();
        }
        Cluster cluster = scope.cluster().orElseThrow();
        Optional<LineageId> lineage =
                ArchiverHeartbeat.read(cluster.state()).flatMap(ArchiverHeartbeat::lineageId);
        if (lineage.isEmpty() || !ArchiveWait.streaming(cluster, lineage.get())) {
            return Optional.empty();
        }
        Optional<Long> revision = ask(cluster).map(LiveRevision::revision);
        if (revision.isPresent()) {
            ArchiveWait.until(cluster, lineage.get(), revision.get());
        }
        return revision.map(present -> new HighWatermark.Archived(lineage.get(), present));
    }

    /// Returns whether a running archiver follows the cluster in this lineage.
    private boolean isArchivedAs(LineageId lineage) throws IOException {
        return active() && ArchiveWait.streaming(scope.cluster().orElseThrow(), lineage);
    }

    /// Returns whether the running cluster has passed through a state. Unless an archiver has
    /// confirmed its lineage, a member sends a snapshot.
    public Agreement continues(RecordedState state) throws IOException, InterruptedException {
        return isArchivedAs(state.lineage()) ? Agreement.EQUAL : content().compare(state);
    }

    /// Returns the revision of the cluster if a member is running.
    public Optional<LiveRevision> revision() throws IOException, InterruptedException {
        return active() ? ask(scope.cluster().orElseThrow()) : Optional.empty();
    }

    /// @param seen a recent observation. If it shows no quorum, the members are not asked again.
    public Optional<LiveRevision> revision(ClusterView seen)
            throws IOException, InterruptedException {
        return active() && seen.voters().stream().noneMatch(MemberView::healthy)
                ? unconfirmed(seen)
                : revision();
    }

    /// Queries the cluster's revision.
    private Optional<LiveRevision> ask(Cluster cluster) throws IOException, InterruptedException {
        try (var changes = cluster.etcd().newWatchClient()) {
            for (var endpoint : cluster.endpoints()) {
                try {
                    var at = clock.instant();
                    var response = changes.revision(endpoint, PROBE_TIMEOUT);
                    return Optional.of(new LiveRevision(response.revision(), true, at));
                } catch (EtcdException unanswered) {
                    // The host is a spare or its member is down. Try the next one.
                }
            }
        }
        return unconfirmed(cluster.observe(PROBE_TIMEOUT));
    }

    private static Optional<LiveRevision> unconfirmed(ClusterView view) {
        return view.revision() > 0
                ? Optional.of(new LiveRevision(view.revision(), false, view.at()))
                : Optional.empty();
    }
}

package dev.quorate.app.recovery;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The acknowledged writes that a replacement removes from the cluster.
///
/// @param revisions their number when the plan was made; empty if they were not counted
public record Discards(Optional<Long> revisions, String description) {
    static Discards unknown(Request request, long revision) {
        return new Discards(
                Optional.empty(),
                request.kind() == Request.Kind.UNDO
                        ? "every write since the last restore"
                        : "every write after revision " + revision);
    }

    /// Describes the loss for data that does not continue the cluster's own.
    static Discards everything(String cluster) {
        return new Discards(Optional.empty(), "all present data of cluster " + cluster);
    }

    /// Like [#everything(String)], with the size of that data, by which an operator tells a fresh
    /// installation from a cluster that is in use.
    static Discards everything(Cluster cluster, ClusterView view, Repositories repositories)
            throws IOException, InterruptedException {
        String size =
                QuorumStarter.hasQuorum(view)
                        ? size(cluster, view)
                        : backedUpSize(cluster.name(), view, repositories);
        return new Discards(
                Optional.empty(),
                "%s: %s".formatted(everything(cluster.name()).description(), size));
    }

    /// Describes a cluster that cannot be asked. A fresh installation rejects Quorate as soon as
    /// Quorate has the password of the backup.
    private static String backedUpSize(String cluster, ClusterView view, Repositories repositories)
            throws IOException, InterruptedException {
        String cause =
                Rejection.byMajority(view).isPresent() ? "it rejects Quorate" : "it has no quorum";
        Optional<Manifest> newest =
                RecoverySourceSelector.attempt(
                        () -> {
                            try (BackupScope scope =
                                    repositories.openForReading(cluster, StoreChoice.CONFIGURED)) {
                                return scope.catalogOfSigner().newest().map(Backup::manifest);
                            }
                        },
                        _ -> Optional.empty());
        if (newest.isEmpty()) {
            return "its size is unknown, because " + cause;
        }
        return "%s, and its last backup had %s at %s"
                .formatted(
                        cause,
                        Text.count(newest.get().keys(), "key"),
                        Text.time(newest.get().takenAt()));
    }

    private static String size(Cluster cluster, ClusterView view)
            throws IOException, InterruptedException {

        List<Endpoint> serving =
                view.voters().stream()
                        .filter(MemberView::healthy)
                        .map(MemberView::endpoint)
                        .toList();
        try {
            long keys = cluster.etcd().countKeys(serving, view.revision(), Cluster.PROBE_TIMEOUT);
            return "%s at revision %d".formatted(Text.count(keys, "key"), view.revision());
        } catch (EtcdException _) {
            return "an unknown number of keys at revision " + view.revision();
        }
    }

    /// Returns empty for a quorum recovery that has every known revision.
    ///
    /// @param revision the revision that is restored
    /// @param current the highest revision that the cluster is known to have reached
    /// @param writable whether clients can still write
    static Optional<Discards> of(
            ClusterRecord record, Request request, long revision, long current, boolean writable) {
        if (request.kind() == Request.Kind.RECOVERY && current <= revision) {
            return Optional.empty();
        }
        var undo = request.kind() == Request.Kind.UNDO;
        long count = current - (undo ? record.inPlace().orElseThrow().served() : revision);
        // The plan of a restore has its own count. The revisions that a restore skipped are no
        // writes.
        if (request.kind() == Request.Kind.RESTORE
                || count < 0
                || count >= RevisionBump.REVISIONS) {
            return Optional.of(unknown(request, revision));
        }
        return Optional.of(
                new Discards(
                        Optional.of(count),
                        "%s %s, and any %s"
                                .formatted(
                                        Text.count(count, "revision"),
                                        undo
                                                ? "written since the last restore"
                                                : "after revision " + revision,
                                        writable
                                                ? "that follow until the members stop"
                                                : "later ones that Quorate has not seen")));
    }
}

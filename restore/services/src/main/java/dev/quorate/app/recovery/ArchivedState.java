package dev.quorate.app.recovery;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ArchiveWait;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.capture.SourceSelector;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.EncryptionHeader;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.Capability;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Finds the current state of a cluster in its backups, where another snapshot would add nothing.
///
/// etcd 3.4 does not report changes of users and roles, so it always gets a snapshot. On a busy
/// cluster, the changes that were archived after the [LiveComparison] are not compared. An undo
/// prefers the quarantined data, which has them too.
record ArchivedState(Cluster cluster, BackupScope scope, ProgressListener progress) {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /// The state of the cluster at one moment.
    private record Current(LineageId lineage, long revision, Manifest.Auth users) {}

    /// Returns the newest state in the backups, if [#find] may succeed once the cluster is known to
    /// have passed through it. Does not wait for the archiver.
    Optional<RecordedState> newest(ClusterView view) throws IOException, InterruptedException {
        Optional<Current> now = ask(view);
        Optional<Backup> base = now.isPresent() ? base(now.get()) : Optional.empty();
        if (base.isEmpty()) {
            return Optional.empty();
        }
        LineageId lineage = now.get().lineage();
        List<Entry> archived = restorable().following(lineage, base.get().manifest().revision());
        RecordedState newest =
                archived.isEmpty()
                        ? RecordedState.of(base.get().manifest())
                        : RecordedState.of(archived.getLast().segment());
        if (newest.revision() < now.get().revision() && !ArchiveWait.streaming(cluster, lineage)) {
            return Optional.empty();
        }
        return Optional.of(newest);
    }

    /// Returns the newest backup of the lineage and the segments that lead from it to the current
    /// revision, if all are intact and have the current users, roles and recipients. No older
    /// backup qualifies, because retention keeps only the segments after the newest one for good.
    ///
    /// @param confirmed a result of [#newest] that the cluster's data has matched
    Optional<RestoreChain> find(ClusterView view, RecordedState confirmed)
            throws IOException, InterruptedException {
        Optional<Current> now = ask(view);
        Optional<Backup> base = now.isPresent() ? base(now.get()) : Optional.empty();
        if (base.isEmpty()) {
            return Optional.empty();
        }
        LineageId lineage = now.get().lineage();
        long revision = now.get().revision();
        if (base.get().manifest().revision() < revision) {
            ArchiveWait.until(cluster, lineage, revision);
        }
        Optional<RestoreChain> chain = restorable().from(base.get(), revision);
        return chain.isPresent() && chain.get().passesThrough(confirmed) && usable(chain.get())
                ? chain
                : Optional.empty();
    }

    private Optional<Current> ask(ClusterView view) throws IOException, InterruptedException {
        var endpoint = SourceSelector.order(view, cluster.name()).getFirst().endpoint();
        try (var etcd = cluster.etcd().newWatchClient()) {
            var now = etcd.revision(endpoint, CALL_TIMEOUT);
            var incarnation = cluster.record().incarnation();
            LineageId lineage =
                    new HistoryLedger(cluster.state(), scope.address().id())
                            .lineage(
                                    scope.repository().lineages(scope.requireTrust()),
                                    LineageId.of(now.clusterId(), incarnation),
                                    incarnation);
            AuthState auth = etcd.auth(endpoint, CALL_TIMEOUT);
            var users = new Manifest.Auth(auth.enabled(), auth.revision());
            return Optional.of(new Current(lineage, now.revision(), users));
        } catch (EtcdException unanswered) {
            return Optional.empty();
        }
    }

    private Optional<Backup> base(Current now) throws IOException, InterruptedException {
        // Without an archiver, a new snapshot is the only check of the lineage of an adopted
        // cluster.
        if (!cluster.can(Capability.GUARD_HISTORY)
                && !ArchiveWait.streaming(cluster, now.lineage())) {
            return Optional.empty();
        }
        return scope.catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(now.lineage()))
                .max(Comparator.comparing(Backup::id))
                .filter(Backup::selectable)
                .filter(backup -> backup.manifest().auth().equals(now.users()))
                .filter(backup -> backup.manifest().revision() <= now.revision());
    }

    private RestorableCatalog restorable() throws IOException, InterruptedException {
        return new RestorableCatalog(
                new StoredHistory(scope.catalog(), scope.log().catalog(), Lineages.NONE));
    }

    /// Reads every object, even if the restore has just used this backup. The restore may have read
    /// another store.
    private boolean usable(RestoreChain chain) throws IOException, InterruptedException {
        var base = chain.base().manifest();
        if (!current(base.encryption().map(Manifest.Encryption::recipients).orElse(List.of()))) {
            return false;
        }
        var scratch = scope.scratch();
        try (var transfer = progress.transfer()) {
            for (var entry : chain.segments()) {
                if (!current(
                                entry.segment()
                                        .encryption()
                                        .map(EncryptionHeader::recipients)
                                        .orElse(List.of()))
                        || scope.log().inspect(entry, scratch).isPresent()) {
                    return false;
                }
            }
            return scope.repository()
                    .reader()
                    .inspect(base, VerificationLevel.CHECKSUM, scratch, transfer)
                    .isEmpty();
        } catch (UnreadableException _) {
            return false;
        }
    }

    /// Returns whether these are the cluster's current recipients. The identity of an earlier
    /// recipient may be lost.
    private boolean current(List<String> recipients) throws IOException {
        var wanted = new AgeRecipients(cluster.recipients()).texts();
        return Set.copyOf(wanted).equals(Set.copyOf(recipients));
    }
}

package dev.quorate.backup.history;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ArchiveEvidence;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The snapshots, segments and lineages of one cluster: all of them, or those of one [Branch].
public record StoredHistory(Catalog backups, LogCatalog log, Lineages lineages) {
    /// Lists a repository. The result may hold several branches; see [Branches].
    ///
    /// @param trusted the key for all three parts. It is not the repository's if only the store
    ///   names it, or if the caller has waited for a rotation since it opened the repository.
    public static StoredHistory read(
            BackupRepository repository, ChangeLog log, VerifyingKey trusted) throws IOException {
        // A lineage is recorded before its objects, so it is listed after them.
        return new StoredHistory(
                repository.catalog().markedFor(trusted),
                log.catalog(),
                repository.lineages(trusted));
    }

    /// Returns the objects that this history lacks because the store did not return them.
    public UnreadObjects unread() {
        return backups.unread().and(log.unread()).and(lineages.unread());
    }

    /// Fails if an unread or damaged record could change which lineage is the cluster's. Only the
    /// lineage records tell the cluster's history from that of a clone or an emptied member.
    ///
    /// @param result what fails without them, such as `cannot prune`
    /// @throws dev.quorate.OperatorException if there are snapshots of several lineages, and the
    ///   store did not return the record of one, or a choice
    public void requireKnownLineages(String result) {
        requireIntactLineages(result);
        var unread = lineages.unread();
        if (!unread.any()) {
            return;
        }
        var layout = new RepositoryLayout(backups.cluster());
        var used =
                evidence().snapshots().stream()
                        .map(Manifest::lineage)
                        .distinct()
                        .map(layout::lineage)
                        .toList();
        if (used.size() > 1
                && unread.keys().stream()
                        .anyMatch(key -> used.contains(key) || layout.isChoice(key))) {
            throw unread.error(result);
        }
    }

    /// Damage lasts, so it counts only among lineages with one cluster ID, which is what a fork and
    /// a rollback leave.
    private void requireIntactLineages(String result) {
        if (lineages.untrusted().isEmpty()) {
            return;
        }
        var layout = new RepositoryLayout(backups.cluster());
        List<LineageId> used =
                evidence().snapshots().stream().map(Manifest::lineage).distinct().toList();
        List<ObjectKey> ofRivals =
                used.stream()
                        .filter(lineage -> hasRival(lineage, used))
                        .map(layout::lineage)
                        .toList();
        for (Unreadable record : lineages.untrusted()) {
            if (ofRivals.contains(record.object())
                    || (!ofRivals.isEmpty() && layout.isChoice(record.object()))) {
                throw ErrorCode.STORE_DOCUMENT_DAMAGED.error(
                        "%s: the backups may have forked, and the record %s is unusable: %s"
                                .formatted(result, record.object(), record.reason()),
                        Subcommand.BACKUP_LIST
                                .on(backups.cluster())
                                .comment(
                                        "a restore can name its point with --to-revision LINEAGE@R")
                                .or(Remedy.check("replace the record from a copy of the store"))
                                .or(
                                        Remedy.check(
                                                "delete it, if the newest backup is of the right"
                                                        + " history")));
            }
        }
    }

    private static boolean hasRival(LineageId lineage, List<LineageId> all) {
        return all.stream()
                .filter(other -> !other.equals(lineage) && !other.imported())
                .anyMatch(other -> other.clusterId().equals(lineage.clusterId()));
    }

    public ArchiveEvidence evidence() {
        return ArchiveEvidence.of(backups, log);
    }

    /// Returns what can be restored from this history.
    public RecoveryWindow window() {
        return RecoveryWindow.of(backups, log, lineages.manifests());
    }

    /// Returns the losses that wait for an operator: the recorded ones, and revisions that are
    /// missing from the recovery window without a record.
    ///
    /// @param now the time for the latter
    public List<Gap> openGaps(Instant now) {
        var open = new ArrayList<>(log.openGaps());
        // Objects that the store did not return may have the revisions.
        if (!unread().any()) {
            for (var hole : window().missing()) {
                if (hole.reasons().isEmpty()) {
                    open.add(
                            Gap.ofLoss(
                                    hole.lineage(),
                                    hole.first(),
                                    hole.last(),
                                    "segments are missing from the store",
                                    now));
                }
            }
        }
        return open;
    }

    /// Returns the snapshots of a lineage that count as evidence.
    List<Manifest> snapshots(LineageId lineage) {
        return evidence().snapshots().stream()
                .filter(snapshot -> snapshot.lineage().equals(lineage))
                .toList();
    }

    /// Returns the one of those [#snapshots] that has the highest revision.
    Optional<Manifest> newestSnapshot(LineageId lineage) {
        return snapshots(lineage).stream()
                .max(Comparator.comparingLong(Manifest::revision).thenComparing(Manifest::id));
    }

    /// Returns the states that a lineage's objects record, except those that are known to be wrong.
    public List<RecordedState> states(LineageId lineage) {
        var archived = log.segments(lineage).stream().map(Entry::segment).map(RecordedState::of);
        return Stream.concat(snapshots(lineage).stream().map(RecordedState::of), archived)
                .filter(state -> !refuted(state))
                .toList();
    }

    /// Returns the lineage in which one branch continues an earlier lineage.
    public LineageId lastDescendant(LineageId first) {
        var newest =
                evidence().snapshots().stream()
                        .map(Manifest::lineage)
                        .distinct()
                        .map(lineages::ancestry)
                        .filter(ancestry -> ancestry.contains(first))
                        .max(Comparator.comparingInt(List::size));
        return newest.map(List::getFirst).orElse(first);
    }

    /// Returns whether a state comes from archived changes with a recorded mismatch.
    boolean refuted(RecordedState state) {
        return state.backup().isEmpty()
                && log.mismatch(state.lineage(), state.revision(), state.revision()).isPresent();
    }

    public StoredHistory withMismatchAllowed(boolean allowed) {
        return new StoredHistory(backups, log.withMismatchAllowed(allowed), lineages);
    }

    /// Returns a copy in which a lineage has only some of its objects.
    StoredHistory keeping(LineageId lineage, LineagePart part) {
        var keptBackups =
                backups.backups().stream()
                        .filter(backup ->
                                !backup.lineage().equals(lineage)
                                        || part.snapshots().contains(backup.manifest()))
                        .toList();
        var keptSegments =
                log.segments().stream()
                        .filter(entry ->
                                !entry.lineage().equals(lineage) || part.segments().contains(entry))
                        .toList();
        Set<String> otherWriters = writers(backups.backups(), log.segments());
        otherWriters.removeAll(writers(keptBackups, keptSegments));
        List<AuthChange> keptChanges =
                log.authChanges().stream()
                        .filter(change -> !otherWriters.contains(change.writer()))
                        .toList();
        return new StoredHistory(
                backups.keeping(keptBackups),
                log.withSegments(keptSegments).withAuthChanges(keptChanges),
                lineages);
    }

    private static Set<String> writers(List<Backup> snapshots, List<LogCatalog.Entry> segments) {
        var writers = new HashSet<String>();
        snapshots.forEach(backup -> writers.add(backup.manifest().keyspace().writer().id()));
        segments.forEach(entry -> writers.add(entry.segment().keyspace().writer().id()));
        return writers;
    }
}

package dev.quorate.restore.rebuild;

import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.history.SnapshotDigests;
import dev.quorate.backup.history.UnrecordedForks.Scratch;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.DigestSearch;
import dev.quorate.restore.plan.LogSearch;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.SnapshotHistorySearch;
import dev.quorate.restore.plan.SnapshotHistorySearch.Generation;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/// The repository and archive in which a restore searches for its target, and from which it fetches
/// its inputs.
///
/// @param catalog the archive catalog from which the chain was selected
/// @param fallbacks the catalog to search for another chain if an object is corrupt; empty to allow
///   no fallback
/// @param corrupt the segments found to be corrupt
/// @param leases the leases that an interrupted restore used, because segments merged since then
///   also contain later ones; empty to read them from the segments
/// @param keys the selection of a reader of keys, to whom users and roles do not matter; empty for
///   a restore
public record RestoreRepository(
        BackupRepository backups,
        ChangeLog log,
        LogCatalog catalog,
        Optional<RestorableCatalog> fallbacks,
        Set<ObjectKey> corrupt,
        Optional<ArchivedLeases> leases,
        Optional<KeyFilter> keys) {
    public RestoreRepository(
            BackupRepository backups,
            ChangeLog log,
            LogCatalog catalog,
            Optional<RestorableCatalog> fallbacks) {
        this(backups, log, catalog, fallbacks, Set.of(), Optional.empty(), Optional.empty());
    }

    public RestoreRepository(BackupRepository backups, ChangeLog log, LogCatalog catalog) {
        this(backups, log, catalog, Optional.empty());
    }

    /// @param scratch is called only for a download, so that other queries create nothing
    public LogSearch logSearch(Scratch scratch) {
        return new LogSearch(
                (lineage, after) -> log.read(catalog, lineage, after, scratch.create()));
    }

    public SnapshotHistorySearch snapshotSearch(Scratch scratch) {
        return (snapshot, key) ->
                read(snapshot, scratch.create(), file -> Generation.of(file.entries(), key));
    }

    public DigestSearch digestSearch(Scratch scratch) {
        return chain -> digest(chain, scratch.create());
    }

    private OptionalLong digest(RestoreChain chain, ScratchDirectory scratch) throws IOException {
        if (!chain.segments().isEmpty()) {
            return log.digestAt(chain.segments().getLast(), chain.revision(), scratch);
        }
        try {
            return read(chain.base().manifest(), scratch, file -> digest(file, chain.revision()));
        } catch (OperatorException _) {
            // A restore that names this lineage reports why its snapshot cannot be read.
            return OptionalLong.empty();
        }
    }

    private static OptionalLong digest(SnapshotFile file, long revision) throws IOException {
        try (var digest = new KeyspaceDigest(file.seed())) {
            return OptionalLong.of(new SnapshotDigests(file, digest).advanceTo(revision));
        }
    }

    private interface SnapshotQuery<T> {
        T answer(SnapshotFile file) throws IOException;
    }

    private <T> T read(Manifest snapshot, ScratchDirectory scratch, SnapshotQuery<T> query)
            throws IOException {
        scratch.requireSpace(snapshot.raw().bytes() - backups.reader().reuse().bytes());
        var file = scratch.newFile();
        try {
            backups.reader().stage(snapshot, file, TransferListener.none());
            try (var database = SnapshotFile.open(file)) {
                return query.answer(database);
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Refuses identities that open only a part of a chain. The recipients may have changed after
    /// its snapshot.
    public void requireDecryptable(RestoreChain chain) throws IOException {
        backups.reader().requireDecryptable(chain.base().manifest());
        log.requireDecryptable(chain.segments());
    }

    /// Downloads the inputs of a chain for a reader that builds no file. The caller closes them.
    public StagedInputs fetch(
            RestoreChain chain, ScratchDirectory scratch, TransferListener listener)
            throws IOException, InterruptedException {
        backups.reader().requireDecryptable(chain.base().manifest());
        scratch.requireSpace(scratchBytes(chain) - backups.reader().reuse().bytes());
        return StagedInputs.fetch(this, chain, scratch, listener);
    }

    /// Returns the keys whose values are needed.
    KeyFilter selected() {
        return keys.orElse(KeyFilter.ALL);
    }

    /// Returns the space that the inputs are known to take. The size of a selection shows only
    /// while it is written.
    long scratchBytes(RestoreChain chain) {
        return keys.isPresent() ? chain.base().manifest().raw().bytes() : chain.rawBytes();
    }

    /// Returns a copy for a reader of keys, whose fallback may have any users and roles.
    public RestoreRepository forKeys(KeyFilter selected) {
        return new RestoreRepository(
                backups, log, catalog, fallbacks, corrupt, leases, Optional.of(selected));
    }

    /// Returns a copy that allows no fallback to another chain.
    public RestoreRepository withoutFallback() {
        return new RestoreRepository(
                backups, log, catalog, Optional.empty(), corrupt, leases, keys);
    }

    /// Returns a copy for resuming after a member already has its data.
    ///
    /// @param found the leases in that data
    public RestoreRepository resuming(ArchivedLeases found) {
        return new RestoreRepository(
                backups, log, catalog, Optional.empty(), corrupt, Optional.of(found), keys);
    }

    /// Like [#resuming(ArchivedLeases)], if the interrupted restore has recorded no leases.
    public RestoreRepository resuming() {
        return new RestoreRepository(
                backups, log, catalog, Optional.empty(), corrupt, Optional.empty(), keys);
    }

    /// Returns a copy without the given segments. Lists the archive again, because missing segments
    /// may have been merged.
    RestoreRepository without(List<Unusable> more) throws IOException {
        var now = log.catalog();
        // A merged segment starts where its first part did. Segments of another branch must stay
        // out.
        var boundaries =
                catalog.segments().stream()
                        .map(entry -> entry.segment().before())
                        .collect(Collectors.toSet());
        var writers =
                catalog.segments().stream()
                        .map(entry -> entry.segment().keyspace().writer())
                        .collect(Collectors.toSet());
        var skipped = new HashSet<>(corrupt);
        more.forEach(unusable -> skipped.add(unusable.key()));
        return new RestoreRepository(
                backups,
                log,
                catalog.withSegments(
                        now.segments().stream()
                                .filter(entry ->
                                        !skipped.contains(entry.key())
                                                && boundaries.contains(entry.segment().before())
                                                && writers.contains(
                                                        entry.segment().keyspace().writer()))
                                .toList()),
                fallbacks,
                Set.copyOf(skipped),
                leases,
                keys);
    }

    /// Returns a copy without the given backup.
    RestoreRepository without(Backup base) {
        return new RestoreRepository(
                backups,
                log,
                catalog,
                fallbacks.map(all -> all.without(base)),
                corrupt,
                leases,
                keys);
    }

    /// Returns the best remaining chain to the same revision. It must have the users and roles of
    /// the plan, unless the operator allows a mismatch.
    Optional<RestoreChain> fallbackFor(RestoreChain chain) {
        Optional<RestoreChain> same =
                fallbacks.flatMap(all ->
                        all.withLog(catalog)
                                .withUsersOf(chain.base())
                                .chain(chain.lineage(), chain.revision()));
        if (same.isEmpty() && (keys.isPresent() || catalog.mismatchAllowed())) {
            return anyFallbackFor(chain);
        }
        return same;
    }

    /// Returns the warning that one chain takes the place of another.
    static String fallbackWarning(
            OperatorException damage, RestoreChain planned, RestoreChain other) {
        String warning =
                "%s; falling back to backup %s".formatted(damage.problem(), other.base().id());
        if (!other.base().manifest().auth().equals(planned.base().manifest().auth())) {
            return warning + ", which has other users and roles";
        }
        return warning;
    }

    /// Returns the error for a chain without a fallback. It offers one that has other users and
    /// roles.
    OperatorException refuse(RestoreChain chain, OperatorException damage) {
        if (anyFallbackFor(chain).isEmpty()) {
            return damage;
        }
        return damage.withRemedy(damage.remedy().or(Resolution.ALLOW_OTHER_USERS));
    }

    private Optional<RestoreChain> anyFallbackFor(RestoreChain chain) {
        return fallbacks.flatMap(
                all -> all.withLog(catalog).chain(chain.lineage(), chain.revision()));
    }
}

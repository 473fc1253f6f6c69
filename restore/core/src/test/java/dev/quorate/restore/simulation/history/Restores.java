package dev.quorate.restore.simulation.history;

import dev.quorate.TransferListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.BranchSelector;
import dev.quorate.backup.history.LiveContent;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.history.UnrecordedForks;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.rebuild.StagedInputs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Restores from one history of a store with the real planner and rebuild, and reads the result
/// without any digest.
record Restores(HistoryWorld world, BackupStore store, StoredHistory history) {
    /// @param keys the encoded `KeyValue` of each key
    record Restored(long revision, Set<String> keys, boolean unconfirmed) {
        boolean equalsStateOf(SmallEtcd cluster) {
            return revision <= cluster.revision()
                    && keys.equals(
                            cluster.keysAt(revision).stream()
                                    .map(put -> text(put.encoded()))
                                    .collect(Collectors.toSet()));
        }

        boolean hasLieAbout(String value) {
            return keys.stream()
                    .anyMatch(key ->
                            key.contains(value.replace(ModelCluster.RIGHT, ModelCluster.WRONG)));
        }

        Restored withoutLies() {
            return new Restored(
                    revision,
                    keys.stream()
                            .map(key -> key.replace(ModelCluster.WRONG, ModelCluster.RIGHT))
                            .collect(Collectors.toSet()),
                    unconfirmed);
        }
    }

    /// Selects the history as a command on a node does, beside its running cluster.
    static Restores on(Node node, BackupStore store) throws Exception {
        return select(
                node.world,
                store,
                LiveContent.of(node.cluster()),
                node.lineage(),
                Optional.empty());
    }

    /// Selects the history as a command on a new machine does.
    static Restores elsewhere(HistoryWorld world, BackupStore store, Optional<String> branch)
            throws Exception {
        return select(world, store, LiveContent.UNAVAILABLE, Optional.empty(), branch);
    }

    private static Restores select(
            HistoryWorld world,
            BackupStore store,
            LiveContent live,
            Optional<LineageId> own,
            Optional<String> branch)
            throws Exception {
        var selector =
                new BranchSelector(world.stored(store), unrecordedForks(world, store), live, own);
        var selected = branch.isPresent() ? selector.selectNamed(branch.get()) : selector.select();
        return new Restores(world, store, selected.history());
    }

    static UnrecordedForks unrecordedForks(HistoryWorld world, BackupStore store) {
        return new UnrecordedForks(log(world, store), () -> world.scratch);
    }

    private static ChangeLog log(HistoryWorld world, BackupStore store) {
        return world.repository(store)
                .log(world.key.verifyingKey())
                .withIdentities(world.identities);
    }

    Restores allowingMismatch() {
        return new Restores(world, store, history.withMismatchAllowed(true));
    }

    /// A backup that has lost half of its keys is suspect, and `--latest` never starts from it.
    boolean hasSuspectBackup() {
        return history.backups().backups().stream().anyMatch(backup -> backup.manifest().suspect());
    }

    Restored latest() throws Exception {
        return restore(new RestoreTarget.Latest());
    }

    Restored revision(long revision) throws Exception {
        return restore(new RestoreTarget.Revision(revision));
    }

    Restored restore(RestoreTarget target) throws Exception {
        RestorePoint point = resolver(Optional.empty()).resolve(target).orThrow();
        boolean unconfirmed =
                point.warnings().stream()
                        .anyMatch(warning -> warning.contains("from the archive alone"));
        return rebuild(point, file -> new Restored(point.revision(), keys(file), unconfirmed));
    }

    private RestorableCatalog catalog() {
        return new RestorableCatalog(history);
    }

    private BackupRepository repository() {
        return world.repository(store).withIdentities(world.identities);
    }

    RestorePointResolver resolver(Optional<LiveRevision> live) {
        var source =
                new RestoreRepository(
                        repository(), log(world, store), history.log(), Optional.empty());
        return new RestorePointResolver(
                catalog(),
                source.logSearch(() -> world.scratch),
                source.snapshotSearch(() -> world.scratch),
                source.digestSearch(() -> world.scratch),
                live,
                world);
    }

    interface Reader<T> {
        T read(SnapshotFile file) throws IOException;
    }

    /// Builds the snapshot file of a point, and reads it.
    <T> T rebuild(RestorePoint point, Reader<T> reader) throws Exception {
        RestorableCatalog catalog = catalog();
        var source =
                new RestoreRepository(
                        repository(), log(world, store), history.log(), Optional.of(catalog));
        Path path = world.scratch.newFile();
        try (var inputs =
                StagedInputs.fetch(source, point.chain(), world.scratch, TransferListener.none())) {
            var options =
                    new RebuildOptions(
                            RevisionBump.beyond(catalog.highestRevision()),
                            false,
                            EtcdVersion.parse("3.6.14"));
            var _ = RebuiltSnapshot.write(inputs, options, path, Trailer.APPENDED);
            try (var file = SnapshotFile.open(path)) {
                return reader.read(file);
            }
        } finally {
            Files.deleteIfExists(path);
        }
    }

    static Set<String> keys(SnapshotFile file) throws IOException {
        var keys = new HashSet<String>();
        for (var entry = file.entries(); entry.next(); ) {
            if (!entry.bumpMark()) {
                keys.add(text(entry.encodedKeyValue()));
            }
        }
        return keys;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}

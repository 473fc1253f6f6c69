package dev.quorate.backup.status;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The last backup that this manager took of a cluster, cached locally for callers that must not
/// wait for the store. The store remains the source of truth.
///
/// @param compactedBy the time of the first backup with this compact revision
/// @param tookMillis the time from selecting a member to uploading the manifest
/// @param location the store address and the backup's folder
/// @param store the store's ID
/// @param options the command-line options that select the store
/// @param level the verification level when the backup was taken
/// @param suspect whether a restore skips this backup by default
/// @param before the last backup that is not suspect, if this one is
/// @param elsewhere the last backup in each other store, newest first, without nested entries
public record LatestBackup(
        int format,
        String id,
        long revision,
        long compactRevision,
        Optional<Instant> compactedBy,
        Instant takenAt,
        long tookMillis,
        long storedBytes,
        String location,
        String store,
        List<String> options,
        String level,
        boolean suspect,
        Optional<LatestBackup> before,
        List<LatestBackup> elsewhere) {
    private static final int FORMAT = 1;

    /// Keeps the file small.
    private static final int STORES_MAX = 8;

    public LatestBackup {

        options = List.copyOf(options);
        elsewhere = List.copyOf(elsewhere);
    }

    /// @param folder the backup's folder, relative to the store address
    public static void write(
            StoredClusterState state,
            Manifest manifest,
            VerificationLevel level,
            Duration took,
            StoreAddress store,
            String folder)
            throws IOException {
        var last = read(state);
        var before =
                manifest.suspect()
                        ? last.flatMap(LatestBackup::selectable).map(LatestBackup::alone)
                        : Optional.<LatestBackup>empty();
        var latest =
                new LatestBackup(
                        FORMAT,
                        manifest.id().toString(),
                        manifest.revision(),
                        manifest.compactRevision(),
                        last.filter(old -> old.compactRevision() == manifest.compactRevision())
                                .flatMap(LatestBackup::compactedBy)
                                .or(() -> Optional.of(manifest.takenAt())),
                        manifest.takenAt(),
                        took.toMillis(),
                        manifest.stored().bytes(),
                        store + "/" + folder,
                        store.id(),
                        store.arguments(),
                        level.text(),
                        manifest.suspect(),
                        before,
                        last.stream()
                                .flatMap(LatestBackup::ofAllStores)
                                .filter(other -> !other.isIn(store))
                                .limit(STORES_MAX)
                                .toList());
        file(state).write(latest, StateStore.Durability.DEFERRED);
    }

    /// Stops calling the last backup suspect once the catalog of its store no longer does.
    public static void update(StoredClusterState state, Catalog catalog) throws IOException {
        Optional<LatestBackup> last = read(state).filter(LatestBackup::suspect);
        if (last.isPresent()
                && catalog.backups().stream()
                        .anyMatch(backup ->
                                backup.id().toString().equals(last.get().id)
                                        && !backup.suspect())) {
            file(state)
                    .write(
                            last.get().with(false, last.get().elsewhere),
                            StateStore.Durability.DEFERRED);
        }
    }

    private Stream<LatestBackup> ofAllStores() {
        return Stream.concat(Stream.of(alone()), elsewhere.stream());
    }

    private LatestBackup alone() {
        return with(suspect, List.of());
    }

    private LatestBackup with(boolean isSuspect, List<LatestBackup> otherStores) {
        return new LatestBackup(
                format,
                id,
                revision,
                compactRevision,
                compactedBy,
                takenAt,
                tookMillis,
                storedBytes,
                location,
                store,
                options,
                level,
                isSuspect,
                Optional.empty(),
                otherStores);
    }

    /// Returns the last backup that this manager uploaded to a store.
    public static Optional<LatestBackup> in(StoredClusterState state, StoreAddress address)
            throws IOException {
        return read(state).stream()
                .flatMap(LatestBackup::ofAllStores)
                .filter(backup -> backup.isIn(address))
                .findFirst();
    }

    /// Returns the last backup that this manager uploaded to any other store.
    public static Optional<LatestBackup> outside(StoredClusterState state, StoreAddress address)
            throws IOException {
        return read(state).stream()
                .flatMap(LatestBackup::ofAllStores)
                .filter(backup -> !backup.isIn(address))
                .findFirst();
    }

    /// Returns when the upload finished.
    public Instant storedAt() {
        return takenAt.plusMillis(tookMillis);
    }

    /// Returns the last backup that a restore would select by default.
    public Optional<LatestBackup> selectable() {
        return suspect ? before : Optional.of(this);
    }

    private boolean isIn(StoreAddress address) {
        return store.equals(address.id());
    }

    /// Returns empty if no backup was taken or the file is corrupt.
    public static Optional<LatestBackup> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    /// Prevents the empty mount point of an unmounted disk from being used as a new store.
    ///
    /// @throws OperatorException if the last backup or copy went to this directory and the
    ///   cluster's folder no longer exists
    public static void requireFolder(StoredClusterState state, StoreAddress address)
            throws IOException {
        if (address.directory().isEmpty()) {
            return;
        }
        Path root = address.directory().get();
        if (DirectoryCalls.in(root).get(() -> Files.isDirectory(root.resolve(state.name())))) {
            return;
        }
        var folder = root.resolve(state.name());
        var lost =
                in(state, address)
                        .filter(latest ->
                                latest.location()
                                        .startsWith("%s/%s/".formatted(address, state.name())));
        if (lost.isPresent() || SecondaryStatus.read(state, address).currentAsOf().isPresent()) {
            throw ErrorCode.STORE_NOT_MOUNTED.error(
                    "%s is missing, although %s stored there: the disk is not mounted, or all backups were deleted"
                            .formatted(
                                    folder,
                                    lost.map(latest -> "backup %s was".formatted(latest.id()))
                                            .orElse("copies were")),
                    "Nothing was stored.",
                    Remedy.shell("findmnt -T")
                            .with(root)
                            .comment("check the mount, mount the disk, then run the command again")
                            .then(
                                    Remedy.shell("mkdir -m 700 -p")
                                            .with(folder)
                                            .comment(
                                                    "only to start over with an empty"
                                                            + " repository")));
        }
    }

    private static StateRecord<LatestBackup> file(StoredClusterState state) {
        return state.record("last-backup.json", LatestBackup.class);
    }
}

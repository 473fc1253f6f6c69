package dev.quorate.backup.status;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The last backup that this manager took of a cluster, on its own disk: for those who must not
/// wait for a store. The store alone says what there is.
///
/// @param compactRevision up to which its history is gone; empty where an older program wrote it
/// @param tookMillis from the choice of a member to the manifest; empty likewise
/// @param location address and folder of the backup
/// @param store the identity of that address; empty where an older program wrote it
/// @param level that it was proven to when it was taken
/// @param suspect whether a restore passes it over; empty where an older program wrote it
/// @param before where it is suspect, the last one that is not
/// @param elsewhere the last one in each other store that this manager used, newest first; these
///   have no others
public record LatestBackup(
        int format,
        String id,
        long revision,
        Optional<Long> compactRevision,
        Instant takenAt,
        Optional<Long> tookMillis,
        long storedBytes,
        String location,
        Optional<String> store,
        String level,
        Optional<Boolean> suspect,
        Optional<LatestBackup> before,
        List<LatestBackup> elsewhere) {
    private static final int FORMAT = 1;

    /// Nobody has more, and the file is to stay small.
    private static final int STORES_MAX = 8;

    public LatestBackup {
        // An older program wrote none, and nothing less was ever published.
        level = level == null ? VerificationLevel.STRUCTURE.text() : level;
        elsewhere = elsewhere == null ? List.of() : List.copyOf(elsewhere);
    }

    /// @param folder below the address of the store
    public static void write(
            FileClusterState home,
            Manifest manifest,
            Optional<VerificationRecord> proof,
            Duration took,
            StoreAddress store,
            String folder)
            throws IOException {
        var last = read(home);
        var before =
                manifest.suspect()
                        ? last.flatMap(LatestBackup::choosable).map(LatestBackup::alone)
                        : Optional.<LatestBackup>empty();
        var latest =
                new LatestBackup(
                        FORMAT,
                        manifest.id().toString(),
                        manifest.revision(),
                        Optional.of(manifest.compactRevision()),
                        manifest.takenAt(),
                        Optional.of(took.toMillis()),
                        manifest.stored().bytes(),
                        store + "/" + folder,
                        Optional.of(store.identity()),
                        proof.map(VerificationRecord::level)
                                .orElse(VerificationLevel.STRUCTURE)
                                .text(),
                        Optional.of(manifest.suspect()),
                        before,
                        last.stream()
                                .flatMap(LatestBackup::ofAllStores)
                                .filter(other -> !other.isIn(store))
                                .limit(STORES_MAX)
                                .toList());
        file(home).write(latest);
    }

    private Stream<LatestBackup> ofAllStores() {
        return Stream.concat(Stream.of(alone()), elsewhere.stream());
    }

    private LatestBackup alone() {
        return new LatestBackup(
                format,
                id,
                revision,
                compactRevision,
                takenAt,
                tookMillis,
                storedBytes,
                location,
                store,
                level,
                suspect,
                Optional.empty(),
                List.of());
    }

    /// The last one that this manager took into the store at an address.
    public static Optional<LatestBackup> in(FileClusterState home, StoreAddress address)
            throws IOException {
        return read(home).stream()
                .flatMap(LatestBackup::ofAllStores)
                .filter(backup -> backup.isIn(address))
                .findFirst();
    }

    /// When it was in the store.
    public Instant storedAt() {
        return takenAt.plusMillis(tookMillis.orElse(0L));
    }

    /// The last one that a restore takes by itself.
    public Optional<LatestBackup> choosable() {
        return suspect.orElse(false) ? before : Optional.of(this);
    }

    private boolean isIn(StoreAddress address) {
        return store.map(address.identity()::equals)
                .orElseGet(() -> location.startsWith(address + "/"));
    }

    /// Empty when none was taken, or what is known of it cannot be read.
    public static Optional<LatestBackup> read(FileClusterState home) throws IOException {
        return file(home).readIfValid();
    }

    /// Sees to it that a disk that is not mounted does not pass for a new store: its mount point is
    /// an empty directory.
    ///
    /// @throws OperatorException when the last backup went to this address, and the cluster has no
    ///   folder there any more
    public static void requireFolder(FileClusterState home, StoreAddress address)
            throws IOException {
        if (!(address instanceof StoreAddress.Directory(var root))
                || Files.isDirectory(root.resolve(home.name()))) {
            return;
        }
        var folder = root.resolve(home.name());
        var lost =
                in(home, address)
                        .filter(latest ->
                                latest.location()
                                        .startsWith("%s/%s/".formatted(address, home.name())));
        if (lost.isPresent()) {
            throw new OperatorException(
                    Failure.STORE_UNREACHABLE,
                    ErrorCode.STORE_NOT_MOUNTED,
                    "%s is not there, where backup %s was stored: its disk is not mounted, or"
                                    .formatted(folder, lost.get().id())
                            + " somebody deleted all backups",
                    "Nothing was stored.",
                    "mount it: findmnt -T %s shows what is there now; or, to begin anew: mkdir -m"
                                    .formatted(root)
                            + " 700 -p "
                            + folder);
        }
    }

    private static RecordFile<LatestBackup> file(FileClusterState home) {
        return new RecordFile<>(
                home.directory().resolve("records").resolve("last-backup.json"),
                LatestBackup.class);
    }
}

package dev.quorate.restore;

import dev.quorate.OperatorException;
import dev.quorate.io.DiskReserve;
import dev.quorate.restore.install.EtcdutlRestore;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;

/// Checks that the local disks have room for the rebuilt snapshot and the data directories created
/// from it.
///
/// @param bytes the size of the snapshot, and of each member's copy
/// @param file the location of the rebuilt snapshot
/// @param members one directory for each member that has no data yet; it need not exist
/// @param uploads the number of members on other machines. Their data is prepared beside the
///   snapshot, and shares one database.
public record DiskSpaceCheck(long bytes, Path file, List<Path> members, int uploads) {

    /// Returns the space needed for the rebuilt snapshot and the data directories of the members.
    public static long bytesFor(long bytes, int members) {
        return bytes + members * memberBytes(bytes);
    }

    /// Returns the size of the data directory that is created from a snapshot of this size.
    public static long memberBytes(long bytes) {
        return bytes + EtcdutlRestore.WAL_BYTES;
    }

    /// Returns whether a host has room for a member that is restored from a snapshot of this size.
    public static boolean memberFits(long bytes, long freeBytes) {
        return DiskReserve.hasRoomOnHost(freeBytes, memberBytes(bytes));
    }

    private record Part(Path place, long bytes) {}

    /// @throws OperatorException if a file system has too little space for everything written to it
    void requireSpace() throws IOException {
        var parts = new ArrayList<Part>();
        parts.add(new Part(file, bytes));
        members.forEach(member -> parts.add(new Part(member, memberBytes(bytes))));
        if (uploads > 0) {
            // The database of a local member is never shared.
            long databases = members.isEmpty() ? 1 : uploads;
            parts.add(new Part(file, databases * bytes + uploads * EtcdutlRestore.WAL_BYTES));
        }
        require(parts);
    }

    /// Like [#requireSpace], for one file of this size in each directory.
    static void requireCopies(long bytes, List<Path> directories) throws IOException {
        require(directories.stream().map(directory -> new Part(directory, bytes)).toList());
    }

    private static void require(List<Part> parts) throws IOException {
        var disks = new HashMap<FileStore, List<Part>>();
        for (var part : parts) {
            disks.computeIfAbsent(
                            Files.getFileStore(existing(part.place())), _ -> new ArrayList<>())
                    .add(part);
        }
        for (var together : disks.values()) {
            DiskReserve.require(
                    together.getFirst().place(), together.stream().mapToLong(Part::bytes).sum());
        }
    }

    private static Path existing(Path place) {
        var there = place;
        while (!Files.exists(there)) {
            there = Objects.requireNonNull(there.getParent(), "the root directory exists");
        }
        return there;
    }
}

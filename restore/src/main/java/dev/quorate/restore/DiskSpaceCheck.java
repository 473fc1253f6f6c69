package dev.quorate.restore;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.ScratchDirectory;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;

/// The rebuilt file and what members get of it, which lie on disks of this machine together.
///
/// @param bytes of each
/// @param file where the rebuilt one lies
/// @param members one place for each member that has no data yet; it need not be there yet
public record DiskSpaceCheck(long bytes, Path file, List<Path> members) {
    /// etcd takes 64 MB at once for each part of its write-ahead log, and has the next one ready
    /// (`server/storage/wal/wal.go`, SegmentSizeBytes; `file_pipeline.go`).
    private static final long LOG_BYTES = 2 * 64_000_000L;

    /// What the rebuilt file takes, and so many members with all that they get.
    public static long bytesFor(long bytes, int members) {
        return bytes + members * (bytes + LOG_BYTES);
    }

    private record Part(Path place, long bytes) {}

    /// @throws OperatorException when a disk has too little room for all that it gets
    void requireRoom() throws IOException {
        var parts = new ArrayList<Part>();
        parts.add(new Part(existing(file), bytes));
        members.forEach(member -> parts.add(new Part(existing(member), bytes + LOG_BYTES)));
        var disks = new HashMap<FileStore, List<Part>>();
        for (var part : parts) {
            disks.computeIfAbsent(Files.getFileStore(part.place()), _ -> new ArrayList<>())
                    .add(part);
        }
        for (var together : disks.values()) {
            new ScratchDirectory(together.getFirst().place())
                    .require(together.stream().mapToLong(Part::bytes).sum());
        }
    }

    private static Path existing(Path place) {
        var there = place;
        while (!Files.exists(there)) {
            there = Objects.requireNonNull(there.getParent(), "the root is there");
        }
        return there;
    }
}

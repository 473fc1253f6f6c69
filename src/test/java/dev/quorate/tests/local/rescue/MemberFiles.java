package dev.quorate.tests.local.rescue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Locates the files and log entries of a data directory, independently of Quorate's readers.
public record MemberFiles(Path directory) {
    private static final int ENTRY = 2;
    private static final int SNAPSHOT = 5;

    /// The position of a record in a log file.
    record Extent(int offset, int length) {
        int middle() {
            return offset + length / 2;
        }
    }

    public Path database() {
        return directory.resolve("member/snap/db");
    }

    public List<Path> logs() throws IOException {
        return list("member/wal", ".wal");
    }

    List<Path> raftSnapshots() throws IOException {
        return list("member/snap", ".snap");
    }

    /// Returns the entries of the newest log file that follow its last snapshot record, up to the
    /// first damaged frame.
    List<Extent> newestEntries() throws IOException {
        var log =
                ByteBuffer.wrap(Files.readAllBytes(logs().getLast()))
                        .order(ByteOrder.LITTLE_ENDIAN);
        var entries = new ArrayList<Extent>();
        for (var at = 0; at + 10 <= log.limit(); ) {
            var frame = log.getLong(at);
            var length = frame & ((1L << 56) - 1);
            if (length == 0 || length > log.limit() - at - 8) {
                break;
            }
            if (log.get(at + 9) == SNAPSHOT) {
                entries.clear();
            } else if (log.get(at + 9) == ENTRY) {
                entries.add(new Extent(at + 8, (int) length));
            }
            at += (int) (8 + length + ((frame >> 56) & 7));
        }
        return entries;
    }

    private List<Path> list(String folder, String suffix) throws IOException {
        try (var files = Files.list(directory.resolve(folder))) {
            return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }
}

package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.manager.host.HostFacts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// Determines the state of an etcd data directory.
final class DataDirInspector {
    private static final String LOG_SEGMENT_SUFFIX = ".wal";

    private DataDirInspector() {}

    /// Applies the same test for a WAL as the start guard. etcd writes `wal.tmp` and then renames
    /// it, so `wal` is either complete or absent (server/storage/wal/wal.go, `Create`). On a failed
    /// disk, even the existence of a file may be unknown.
    ///
    /// @param member the `member` directory
    static HostFacts.Data of(Path member) {
        if (Files.notExists(member, NOFOLLOW_LINKS)) {
            return absent(member);
        }
        if (!Files.isDirectory(member)) {
            return HostFacts.Data.UNREADABLE;
        }
        var wal = member.resolve("wal");
        if (Files.notExists(wal)) {
            return Files.isReadable(member) && Files.isExecutable(member)
                    ? HostFacts.Data.PARTIAL
                    : HostFacts.Data.UNREADABLE;
        }
        try (Stream<Path> segments = Files.list(wal)) {
            return segments.anyMatch(file -> file.toString().endsWith(LOG_SEGMENT_SUFFIX))
                    ? HostFacts.Data.PRESENT
                    : HostFacts.Data.PARTIAL;
        } catch (IOException | UncheckedIOException _) {
            return HostFacts.Data.UNREADABLE;
        }
    }

    /// Distinguishes a missing directory from an inaccessible one.
    private static HostFacts.Data absent(Path member) {
        var dataDir = member.toAbsolutePath().getParent();
        if (dataDir == null || !Files.exists(dataDir, NOFOLLOW_LINKS)) {
            return HostFacts.Data.NONE;
        }
        return Files.isDirectory(dataDir)
                        && Files.isReadable(dataDir)
                        && Files.isExecutable(dataDir)
                ? HostFacts.Data.NONE
                : HostFacts.Data.UNREADABLE;
    }
}

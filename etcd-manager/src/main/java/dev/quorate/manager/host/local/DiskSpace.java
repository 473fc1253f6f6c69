package dev.quorate.manager.host.local;

import java.nio.file.Path;

/// How much a member and its manager can still write.
final class DiskSpace {
    private static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private DiskSpace() {}

    /// In bytes. Some file systems keep a twentieth for root, which has that, too.
    ///
    /// @param existing a file or directory
    static long free(Path existing) {
        var file = existing.toFile();
        return ROOT ? file.getFreeSpace() : file.getUsableSpace();
    }
}

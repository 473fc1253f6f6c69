package dev.quorate.manager.host.local;

import java.nio.file.Path;

/// Reports the free disk space available to a member and its manager.
final class DiskSpace {
    private static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private DiskSpace() {}

    /// Returns the free bytes. For root, this includes the reserved blocks (5% on some file
    /// systems).
    ///
    /// @param existing an existing file or directory
    static long free(Path existing) {
        var file = existing.toFile();
        return ROOT ? file.getFreeSpace() : file.getUsableSpace();
    }
}

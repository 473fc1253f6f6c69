package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.Manifest;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Keeps a hard link to the last staged snapshot while it is open, so that a command that searches
/// a snapshot's history and then reads its keys downloads it once. It is not thread-safe.
public final class SnapshotReuse implements Closeable {
    private record Kept(Manifest manifest, Path link) {}

    private int users;
    private @Nullable Kept kept;

    /// Starts reusing downloads. Each call needs its own [#close].
    public SnapshotReuse open() {
        users++;
        return this;
    }

    /// Returns the disk space that the next snapshot reuses or frees.
    public long bytes() {
        return kept == null ? 0 : kept.manifest().raw().bytes();
    }

    /// Links the target to the kept file if that is the wanted snapshot, and otherwise deletes it.
    boolean link(Manifest wanted, Path target) throws IOException {
        if (kept != null && kept.manifest().equals(wanted)) {
            Files.createLink(target, kept.link());
            return true;
        }
        discard();
        return false;
    }

    void keep(Manifest manifest, Path file) throws IOException {
        try {
            if (users > 0) {
                var link = file.resolveSibling(file.getFileName() + ".1");
                kept = new Kept(manifest, Files.createLink(link, file));
            }
        } catch (FileSystemException | UnsupportedOperationException _) {
            // Without hard links, the snapshot is downloaded again.
        }
    }

    private void discard() throws IOException {
        if (kept != null) {
            Files.deleteIfExists(kept.link());
            kept = null;
        }
    }

    @Override
    public void close() throws IOException {
        if (--users == 0) {
            discard();
        }
    }
}

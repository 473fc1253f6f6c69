package dev.quorate.manager.control;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.file.FileStamp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Caches a spec until its file changes. Parsing and validating the YAML would otherwise be the
/// slowest part of a reconcile round.
final class SpecCache {
    private final Path file;
    private final Reading reading;
    private @Nullable Seen seen;

    interface Reading {
        ClusterSpec read(Path file) throws IOException;
    }

    private record Seen(FileStamp stamp, ClusterSpec spec) {}

    SpecCache(Path file, Reading reading) {
        this.file = file;
        this.reading = reading;
    }

    synchronized ClusterSpec read() throws IOException {
        if (!Files.exists(file)) {
            return reading.read(file);
        }
        // Take the stamp before reading, so that a concurrent write invalidates the cache.
        var stamp = FileStamp.of(file);
        var known = seen;
        if (known != null && known.stamp().equals(stamp)) {
            return known.spec();
        }
        var read = reading.read(file);
        seen = new Seen(stamp, read);
        return read;
    }
}

package dev.quorate.manager.control;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.file.FileStamp;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A specification that is read again only when its file has changed: to read YAML with all its
/// checks takes longer than everything else in a round of a watch.
final class SpecCache {
    private final Path file;
    private final Reading reading;
    private @Nullable Seen seen;

    /// How the file is read.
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
        // Taken before the content: what is written meanwhile has another.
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

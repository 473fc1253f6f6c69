package dev.quorate.manager.control;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/// Caches a spec until its file changes. Parsing and validating the YAML would otherwise be the
/// slowest part of a reconcile round.
final class SpecCache {
    private final StoredClusterState state;
    private final Reading reading;
    private @Nullable Seen seen;

    interface Reading {
        ClusterSpec read() throws IOException;
    }

    private record Seen(StateStamp stamp, ClusterSpec spec) {}

    SpecCache(StoredClusterState state, Reading reading) {
        this.state = state;
        this.reading = reading;
    }

    synchronized ClusterSpec read() throws IOException {
        // Take the stamp before reading, so that a concurrent write invalidates the cache.
        var stamp = state.specStamp();
        var known = seen;
        if (known != null && known.stamp().equals(stamp)) {
            return known.spec();
        }
        var read = reading.read();
        seen = new Seen(stamp, read);
        return read;
    }
}

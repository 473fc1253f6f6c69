package dev.quorate.backup.copy;

import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.UploadJournal;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Holds what one run of [RepositoryCopy] leaves to the next, so that the next need not list either
/// store: the target's objects, and the uploads to the source. The first run with a new memory
/// compares both stores, and so does the run after a failure.
public final class CopyMemory {
    /// The size of each object in the target.
    final NavigableMap<String, Long> present = new TreeMap<>();

    private final UploadJournal uploads;
    private boolean lastRunEnded;
    private boolean compared;

    /// @param uploads those to the source
    public CopyMemory(UploadJournal uploads) {
        this.uploads = uploads;
    }

    /// Returns the memory for a single copy.
    public static CopyMemory none() {
        return new CopyMemory(new UploadJournal());
    }

    /// Returns whether no run has ended, or the last one has failed.
    public boolean isNew() {
        return !lastRunEnded;
    }

    /// Returns whether a run would only copy uploads, and there are none.
    public boolean isIdle() {
        return lastRunEnded && uploads.isEmpty();
    }

    /// Returns whether the last run has compared both stores.
    public boolean hasCompared() {
        return compared;
    }

    /// Begins a run, and returns the uploads since the last one. Returns empty if this run must
    /// compare both stores.
    Optional<List<StoredObject>> begin() {
        Optional<List<StoredObject>> taken = uploads.take();
        if (!lastRunEnded) {
            return Optional.empty();
        }
        lastRunEnded = false;
        return taken;
    }

    void end(boolean hasCompared) {
        lastRunEnded = true;
        compared = hasCompared;
    }
}

package dev.quorate.backup.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The objects that this process has uploaded to one repository since they were last taken. Nothing
/// is recorded before the first [#take].
public final class UploadJournal {
    /// For more objects, a listing costs little beside the copy.
    private static final int OBJECTS_MAX = 1000;

    private final Map<ObjectKey, StoredObject> objects = new TreeMap<>();
    private boolean complete;

    synchronized void add(StoredObject object) {
        if (complete && objects.size() < OBJECTS_MAX) {
            objects.put(object.key(), object);
        } else {
            complete = false;
            objects.clear();
        }
    }

    /// Returns whether nothing was uploaded.
    public synchronized boolean isEmpty() {
        return complete && objects.isEmpty();
    }

    /// Removes the uploads, and returns them in key order, without their times. Returns empty if
    /// some were not recorded.
    public synchronized Optional<List<StoredObject>> take() {
        Optional<List<StoredObject>> taken =
                complete ? Optional.of(List.copyOf(objects.values())) : Optional.empty();
        objects.clear();
        complete = true;
        return taken;
    }
}

package dev.quorate.restore.simulation;

import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// An in-memory object store that keeps its history, so that it can serve stale listings.
final class Bucket {
    private final TreeMap<ObjectKey, Item> items = new TreeMap<>();
    private final List<Change> changes = new ArrayList<>();

    /// A stored object. Do not modify the bytes.
    record Item(byte[] bytes, Instant modified) {}

    private record Change(Instant at, ObjectKey key, @Nullable Item item) {}

    Optional<Item> find(ObjectKey key) {
        return Optional.ofNullable(items.get(key));
    }

    List<ObjectKey> keys() {
        return List.copyOf(items.keySet());
    }

    void put(ObjectKey key, byte[] bytes, Instant now) {
        var item = new Item(bytes, now);
        items.put(key, item);
        changes.add(new Change(now, key, item));
    }

    void delete(ObjectKey key, Instant now) {
        if (items.remove(key) != null) {
            changes.add(new Change(now, key, null));
        }
    }

    /// Lists the objects that existed at the given time.
    List<StoredObject> listing(String folder, Instant asOf) {
        var shown = new TreeMap<ObjectKey, Item>();
        for (var change : changes) {
            if (!change.at().isAfter(asOf) && change.key().text().startsWith(folder)) {
                if (change.item() == null) {
                    shown.remove(change.key());
                } else {
                    shown.put(change.key(), change.item());
                }
            }
        }
        return shown.entrySet().stream()
                .map(entry ->
                        new StoredObject(
                                entry.getKey(),
                                entry.getValue().bytes().length,
                                entry.getValue().modified()))
                .toList();
    }
}

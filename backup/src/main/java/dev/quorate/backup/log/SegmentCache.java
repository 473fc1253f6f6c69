package dev.quorate.backup.log;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.quorate.backup.store.ObjectKey;
import dev.quorate.io.DurableFiles;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Caches segment footers in a local file. Segments are immutable, so each footer has to be fetched
/// only once. The file can safely be lost or corrupted, because a segment is fully checked before
/// it is used.
final class SegmentCache {
    private static final int FORMAT = 1;

    private final Path file;
    private final ConcurrentHashMap<Key, byte[]> known = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Key, byte[]> fresh = new ConcurrentHashMap<>();

    /// The cache key. It includes the size, which usually changes if an object is replaced.
    private record Key(String key, long bytes) {}

    private SegmentCache(Path file) {
        this.file = file;
    }

    static SegmentCache open(Path file) {
        var cache = new SegmentCache(file);
        cache.load();
        return cache;
    }

    private void load() {
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            while (in.available() > 0 && in.readInt() == FORMAT) {
                var place = new Key(in.readUTF(), in.readLong());
                var footer = new byte[in.readUnsignedShort()];
                in.readFully(footer);
                known.put(place, footer);
            }
        } catch (IOException missingOrDamaged) {
            // The remaining footers are fetched from the store.
        }
    }

    /// Returns the cached footer of the object with this key and size.
    Optional<byte[]> find(ObjectKey key, long bytes) {
        return Optional.ofNullable(known.get(new Key(key.text(), bytes)));
    }

    void add(ObjectKey key, long bytes, byte[] footer) {
        fresh.put(new Key(key.text(), bytes), footer);
    }

    void forget(ObjectKey key, long bytes) {
        fresh.remove(new Key(key.text(), bytes));
    }

    /// Writes the added footers to the file.
    ///
    /// @param listed the keys in the store; other entries are dropped when the file is compacted
    void save(Set<String> listed) {
        try {
            persist(listed);
        } catch (IOException readOnlyOrFull) {
            // The footers are fetched again next time.
            fresh.clear();
        }
    }

    private void persist(Set<String> listed) throws IOException {
        known.keySet().removeIf(place -> !listed.contains(place.key()));
        var all = new ConcurrentHashMap<>(known);
        all.putAll(fresh);
        if (!fresh.isEmpty() || (Files.exists(file) && Files.size(file) > 2 * bytes(all))) {
            if (Files.isWritable(file) && Files.size(file) <= 2 * bytes(all)) {
                append();
            } else {
                var whole = new ByteArrayOutputStream();
                write(all, whole);
                DurableFiles.directory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
                DurableFiles.replace(file, whole.toByteArray());
            }
        }
        known.putAll(fresh);
        fresh.clear();
    }

    private void append() throws IOException {
        try (var out = new BufferedOutputStream(Files.newOutputStream(file, CREATE, APPEND))) {
            write(fresh, out);
        }
    }

    private static void write(ConcurrentHashMap<Key, byte[]> entries, OutputStream to)
            throws IOException {
        var out = new DataOutputStream(to);
        for (var entry : entries.entrySet()) {
            out.writeInt(FORMAT);
            out.writeUTF(entry.getKey().key());
            out.writeLong(entry.getKey().bytes());
            out.writeShort(entry.getValue().length);
            out.write(entry.getValue());
        }
        out.flush();
    }

    private static long bytes(ConcurrentHashMap<Key, byte[]> entries) {
        return entries.entrySet().stream()
                .mapToLong(entry -> 16L + entry.getKey().key().length() + entry.getValue().length)
                .sum();
    }
}

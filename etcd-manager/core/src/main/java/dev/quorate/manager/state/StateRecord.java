package dev.quorate.manager.state;

import dev.quorate.Remedy;
import dev.quorate.manager.json.JsonRecord;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// A key in a [StateStore] that holds one record as JSON.
public record StateRecord<T>(StateStore store, String key, Class<T> type) implements JsonRecord<T> {
    /// The last content of each location. The daemon reads the same immutable records every few
    /// seconds. The bytes always come from the store, so a result is never stale.
    private static final Map<String, Parsed> PARSED = new ConcurrentHashMap<>();

    @SuppressWarnings("ArrayRecordComponent")
    private record Parsed(byte[] json, Object value) {}

    @Override
    public T parse(byte[] json) {
        var location = location();
        var last = PARSED.get(location);
        if (last != null && type.isInstance(last.value()) && Arrays.equals(last.json(), json)) {
            return type.cast(last.value());
        }
        var value = JsonRecord.super.parse(json);
        PARSED.put(location, new Parsed(json, value));
        return value;
    }

    @Override
    public String location() {
        return store.location(key);
    }

    @Override
    public Optional<byte[]> bytes() throws IOException {
        return store.read(key);
    }

    /// Reads a record that cannot be rebuilt if it is corrupt.
    public Optional<T> readEssential() throws IOException {
        return read(
                Remedy.check("restore the file from a copy; the clusters keep running without it"));
    }

    /// Reads a record that must exist.
    public T require() throws IOException {
        return readEssential().orElseThrow(() -> new NoSuchFileException(location()));
    }

    public void write(T value) throws IOException {
        write(value, StateStore.Durability.SYNC);
    }

    public void write(T value, StateStore.Durability durability) throws IOException {
        store.write(key, JsonRecord.json(value), durability);
    }

    /// Removes the record, if it exists.
    public void delete() throws IOException {
        store.delete(key);
    }

    public StateStamp stamp() throws IOException {
        return store.stamp(key);
    }
}

package dev.quorate.manager.state;

import dev.quorate.manager.json.JsonFormat;

import tools.jackson.core.JacksonException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A bounded, append-only value with one JSON record per line. A full log is rotated to `KEY.1`,
/// which replaces the previous one. The caller serializes appends.
public record RecordLog<T>(StateStore store, String key, Class<T> type) {
    private static final long BYTES_MAX = 1 << 20;

    /// A shared store holds the logs of many clusters in one database.
    private static final long SHARED_BYTES_MAX = 128 << 10;

    public void append(T record) throws IOException {
        if (store.stamp(key).bytes() > (store.shared() ? SHARED_BYTES_MAX : BYTES_MAX)) {
            store.move(key, key + ".1");
        }
        store.append(key, JsonFormat.mapper().writeValueAsString(record));
    }

    /// Returns the records, oldest first. Lines that a crash has truncated are skipped.
    public List<T> read() throws IOException {
        var records = new ArrayList<T>();
        for (var part : List.of(key + ".1", key)) {
            new String(store.read(part).orElse(new byte[0]), StandardCharsets.UTF_8)
                    .lines()
                    .forEach(line -> parse(line).ifPresent(records::add));
        }
        return records;
    }

    private Optional<T> parse(String line) {
        try {
            return Optional.of(JsonFormat.mapper().readValue(line, type));
        } catch (JacksonException _) {
            return Optional.empty();
        }
    }
}

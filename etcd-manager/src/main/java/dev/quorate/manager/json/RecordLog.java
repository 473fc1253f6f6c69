package dev.quorate.manager.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.io.DurableFiles;

import tools.jackson.core.JacksonException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A bounded, append-only file with one JSON record per line. At 1 MiB the file is rotated to
/// `NAME.1`, which replaces the previous one. The caller serializes appends.
public record RecordLog<T>(Path path, Class<T> type) {
    private static final long BYTES_MAX = 1 << 20;

    public void append(T record) throws IOException {
        if (Files.exists(path) && Files.size(path) > BYTES_MAX) {
            Files.move(path, rotated(), StandardCopyOption.REPLACE_EXISTING);
        }
        DurableFiles.appendLine(path, JsonFormat.mapper().writeValueAsString(record));
    }

    /// Returns the records, oldest first. Lines that a crash has truncated are skipped.
    public List<T> read() throws IOException {
        var records = new ArrayList<T>();
        for (var file : List.of(rotated(), path)) {
            if (Files.exists(file)) {
                // Files.readString would reject a line that ends within a character.
                new String(Files.readAllBytes(file), UTF_8)
                        .lines()
                        .forEach(line -> parse(line).ifPresent(records::add));
            }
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

    private Path rotated() {
        return path.resolveSibling(path.getFileName() + ".1");
    }
}

package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;

import tools.jackson.core.JacksonException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Stores a journal as one file per operation, with one line of JSON per entry. A torn last line
/// was never acknowledged and is ignored.
///
/// The journal is read constantly and grows for years. Closed operations never change, so their
/// files are read only once.
final class JournalFiles implements Journal.JournalStorage {
    private static final String SUFFIX = ".jsonl";

    private final Path directory;
    private final Map<String, Closed> over = new ConcurrentHashMap<>();

    private record Closed(Operation operation, long bytes) {}

    JournalFiles(Path directory) {
        this.directory = directory;
    }

    @Override
    public List<Operation> operations() throws IOException {
        var operations = new ArrayList<Operation>();
        for (var id : ids()) {
            var known = over.get(id);
            var operation = known == null ? read(id) : Optional.of(known.operation());
            operation.ifPresent(operations::add);
        }
        return operations;
    }

    private List<String> ids() throws IOException {
        try (var files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(SUFFIX))
                    .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                    .sorted()
                    .toList();
        }
    }

    private Optional<Operation> read(String id) throws IOException {
        var entries = read(file(id));
        if (entries.isEmpty() || entries.getFirst().type() != JournalEntry.Type.OPENED) {
            return Optional.empty();
        }
        var operation = new Operation(id, entries);
        if (operation.closed()) {
            over.put(id, new Closed(operation, Files.size(file(id))));
        }
        return Optional.of(operation);
    }

    @Override
    public String stamp() throws IOException {
        var stamp = new StringBuilder();
        for (var id : ids()) {
            var known = over.get(id);
            stamp.append(id)
                    .append(' ')
                    .append(known == null ? Files.size(file(id)) : known.bytes())
                    .append(' ');
        }
        return stamp.toString();
    }

    @Override
    public void append(String operation, JournalEntry entry) throws IOException {
        var line = JsonFormat.mapper().writeValueAsString(entry) + "\n";
        var file = file(operation);
        var fresh = !Files.exists(file);
        if (fresh) {
            // Some operations take no lock, so they have not been checked yet.
            StateDirectory.requireWritable(directory);
        }
        try (var channel = DurableFiles.append(file)) {
            var bytes = ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8));
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        if (fresh) {
            DurableFiles.sync(directory);
        }
    }

    @Override
    public void truncateTornEntry(String operation) throws IOException {
        var file = file(operation);
        var content = Files.readAllBytes(file);
        var whole = content.length;
        while (whole > 0 && content[whole - 1] != '\n') {
            whole--;
        }
        if (whole < content.length) {
            DurableFiles.replace(file, Arrays.copyOf(content, whole));
        }
    }

    private Path file(String operation) {
        return directory.resolve(operation + SUFFIX);
    }

    private static List<JournalEntry> read(Path file) throws IOException {
        // A torn line may end in the middle of a character, which `readString` rejects.
        var text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        var entries = new ArrayList<JournalEntry>();
        var lines = text.split("\n", -1);
        for (int i = 0; i < lines.length - 1; i++) {
            try {
                entries.add(JsonFormat.mapper().readValue(lines[i], JournalEntry.class));
            } catch (JacksonException damaged) {
                throw new OperatorException(
                        Failure.FAILED,
                        ErrorCode.JOURNAL_DAMAGED,
                        "cannot parse %s, line %d: %s"
                                .formatted(file, i + 1, damaged.getOriginalMessage()),
                        "Nothing was changed.",
                        "inspect the file, then move it out of the journal directory; Quorate"
                                + " observes the cluster's current state",
                        damaged);
            }
        }
        return entries;
    }
}

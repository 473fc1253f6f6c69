package dev.quorate.manager.state.directory;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.StateStore;

import tools.jackson.core.JacksonException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Stores a journal as one file per operation, with one line of JSON per entry. A torn last line
/// was never acknowledged and is ignored.
///
/// The journal is read constantly and grows for years. Closed operations never change, so their
/// files are read only once.
final class StoredJournal implements Journal.JournalStorage {
    private static final String SUFFIX = ".jsonl";

    private final StateStore store;
    private final String directory;
    private final Map<String, Closed> over = new ConcurrentHashMap<>();

    private record Closed(Operation operation, long bytes) {}

    StoredJournal(StateStore store, String directory) {
        this.store = store;
        this.directory = directory;
    }

    @Override
    public List<Operation> operations() throws IOException {
        var operations = new ArrayList<Operation>();
        var ids = ids();
        over.keySet().retainAll(new HashSet<>(ids));
        for (var id : ids) {
            var known = over.get(id);
            var operation = known == null ? read(id) : Optional.of(known.operation());
            operation.ifPresent(operations::add);
        }
        // Pruning may have replaced listed operations with a checkpoint that was not listed.
        return operations.size() < ids.size() && !ids().containsAll(ids)
                ? operations()
                : operations;
    }

    /// Stores a checkpoint atomically, and then deletes operations that it covers.
    void prune(Operation checkpoint, List<Operation> old) throws IOException {
        var lines =
                checkpoint.entries().stream()
                        .map(entry -> line(entry) + "\n")
                        .collect(Collectors.joining());
        store.write(
                file(checkpoint.id()),
                lines.getBytes(StandardCharsets.UTF_8),
                StateStore.Durability.SYNC);
        for (var operation : old) {
            store.delete(file(operation.id()));
        }
    }

    private String line(JournalEntry entry) {
        return JsonFormat.mapper()
                .writeValueAsString(store.shared() ? entry.openedOn(Holder.thisMachine()) : entry);
    }

    private List<String> ids() throws IOException {
        return store.list(directory).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                .sorted()
                .toList();
    }

    private Optional<Operation> read(String id) throws IOException {
        var entries = entries(file(id));
        if (entries.isEmpty() || entries.getFirst().type() != JournalEntry.Type.OPENED) {
            return Optional.empty();
        }
        var operation = new Operation(id, entries);
        if (operation.closed()) {
            over.put(id, new Closed(operation, store.stamp(file(id)).bytes()));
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
                    .append(known == null ? store.stamp(file(id)).bytes() : known.bytes())
                    .append(' ');
        }
        return stamp.toString();
    }

    @Override
    public void append(String operation, JournalEntry entry) throws IOException {
        var file = file(operation);
        if (!store.exists(file)) {
            // Some operations take no lock, so they have not been checked yet.
            store.requireWritable();
        }
        store.append(file, line(entry));
    }

    @Override
    public void truncateTornEntry(String operation) throws IOException {
        var file = file(operation);
        var content = store.read(file).orElse(new byte[0]);
        var whole = content.length;
        while (whole > 0 && content[whole - 1] != '\n') {
            whole--;
        }
        if (whole < content.length) {
            store.write(file, Arrays.copyOf(content, whole), StateStore.Durability.SYNC);
        }
    }

    private String file(String operation) {
        return directory + "/" + operation + SUFFIX;
    }

    private List<JournalEntry> entries(String file) throws IOException {
        // A torn line may end in the middle of a character, which `readString` rejects.
        var text = new String(store.read(file).orElse(new byte[0]), StandardCharsets.UTF_8);
        var entries = new ArrayList<JournalEntry>();
        var lines = text.split("\n", -1);
        for (int i = 0; i < lines.length - 1; i++) {
            try {
                entries.add(JsonFormat.mapper().readValue(lines[i], JournalEntry.class));
            } catch (JacksonException damaged) {
                throw ErrorCode.RECORD_DAMAGED.error(
                        "cannot parse %s, line %d: %s"
                                .formatted(
                                        store.location(file), i + 1, damaged.getOriginalMessage()),
                        Remedy.check(
                                "inspect the file, then move it out of the journal directory;"
                                        + " Quorate observes the cluster's current state"),
                        damaged);
            }
        }
        return entries;
    }
}

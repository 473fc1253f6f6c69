package dev.quorate.manager.state.file;

import dev.quorate.manager.json.RecordLog;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What was decided about one cluster without changing it: why nothing was done, since when and
/// until when, and what persons told the daemon to leave alone. One JSON line a record; a torn last
/// line is ignored. At a size the older half becomes a second file, and the one before it goes.
public record EventLog(Path file) {

    /// @param kind `wait`, `refuse`, `pause`, `resume`, `maintenance`, `daemon`
    /// @param code of a refusal; empty else
    /// @param text why
    /// @param remedy what a person can type; empty when there is nothing to type
    /// @param endedAt on the record that ends an earlier one, which has the same `at`
    public record Entry(
            int format,
            Instant at,
            String kind,
            String code,
            String text,
            String remedy,
            String person,
            Optional<Instant> endedAt) {
        private static final int FORMAT = 1;

        public static Entry of(Instant at, String kind, String text, String person) {
            return new Entry(FORMAT, at, kind, "", text, "", person, Optional.empty());
        }

        public static Entry refusal(
                Instant at, String code, String text, String remedy, String person) {
            return new Entry(FORMAT, at, "refuse", code, text, remedy, person, Optional.empty());
        }

        public Entry ended(Instant when) {
            return new Entry(format, at, kind, code, text, remedy, person, Optional.of(when));
        }

        private boolean begins(Entry end) {
            return endedAt.isEmpty()
                    && at.equals(end.at)
                    && kind.equals(end.kind)
                    && code.equals(end.code)
                    && text.equals(end.text);
        }

        private boolean lasts() {
            return endedAt.isEmpty() && (kind.equals("wait") || kind.equals("refuse"));
        }
    }

    public void append(Entry entry) throws IOException {
        new RecordLog<>(file, Entry.class).append(entry);
    }

    /// Oldest first; what has ended is one entry with its end.
    public List<Entry> entries() throws IOException {
        var entries = new ArrayList<Entry>();
        new RecordLog<>(file, Entry.class).read().forEach(entry -> add(entries, entry));
        return entries;
    }

    /// Waits and refusals that nothing has ended.
    List<Entry> lasting() throws IOException {
        return entries().stream().filter(Entry::lasts).toList();
    }

    private static void add(List<Entry> entries, Entry entry) {
        if (entry.endedAt().isPresent()) {
            for (var i = entries.size() - 1; i >= 0; i--) {
                if (entries.get(i).begins(entry)) {
                    entries.set(i, entry);
                    return;
                }
            }
        }
        entries.add(entry);
    }
}

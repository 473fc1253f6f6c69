package dev.quorate.manager.state;

import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.state.Journal.Operation;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Summarizes all earlier operations of a journal, so that they can be deleted. It is stored as an
/// operation of the kind `prune`.
///
/// @param summary the planner's summary of the operations, as JSON
/// @param totals the finished operations
public record JournalCheckpoint(String summary, List<Total> totals) {
    static final String KIND = "prune";
    private static final String EVIDENCE = "checkpoint";

    /// The number and duration of the operations with one kind and result.
    ///
    /// @param result such as `done` or `failed`
    public record Total(String kind, String result, long count, long millis) {
        private Total plus(Total other) {
            return new Total(kind, result, count + other.count, millis + other.millis);
        }
    }

    /// Returns the checkpoint that an operation holds, if any.
    public static Optional<JournalCheckpoint> in(Operation operation) {
        return Optional.ofNullable(operation.entries().getFirst().evidence().get(EVIDENCE))
                .map(json -> JsonFormat.mapper().readValue(json, JournalCheckpoint.class));
    }

    /// Counts the finished operations, including deleted ones.
    ///
    /// @param operations the whole journal, oldest first
    public static List<Total> totals(List<Operation> operations) {
        var totals = new TreeMap<String, Total>();
        for (var operation : operations) {
            var checkpoint = in(operation);
            checkpoint.ifPresent(_ -> totals.clear());
            checkpoint
                    .map(JournalCheckpoint::totals)
                    .orElseGet(() -> operation.closed() ? List.of(total(operation)) : List.of())
                    .forEach(
                            each -> totals.merge(each.kind + " " + each.result, each, Total::plus));
        }
        return List.copyOf(totals.values());
    }

    private static Total total(Operation operation) {
        String result = operation.outcome().orElseThrow().name().toLowerCase(Locale.ROOT);
        var took = Duration.between(operation.openedAt(), operation.entries().getLast().at());
        return new Total(operation.kind(), result, 1, Math.max(0, took.toMillis()));
    }

    /// Returns this checkpoint as the next operation of a journal, without storing it.
    ///
    /// @param description the text for the history
    /// @param epoch the epoch of the operation lock, which the caller holds
    public Operation asOperation(
            Journal journal, String description, String user, long epoch, Instant now)
            throws IOException {
        var evidence =
                Map.of(
                        Journal.KIND,
                        KIND,
                        Journal.USER,
                        user,
                        Journal.COMMAND,
                        description,
                        EVIDENCE,
                        JsonFormat.mapper().writeValueAsString(this));
        return new Operation(
                journal.nextId(KIND, now),
                List.of(
                        entry(1, epoch, now, JournalEntry.Type.OPENED, "", evidence),
                        entry(2, epoch, now, JournalEntry.Type.CLOSED, "done", Map.of())));
    }

    private static JournalEntry entry(
            long seq,
            long epoch,
            Instant at,
            JournalEntry.Type type,
            String reason,
            Map<String, String> evidence) {
        Optional<JournalEntry.Outcome> outcome = Optional.empty();
        if (type == JournalEntry.Type.CLOSED) {
            outcome = Optional.of(JournalEntry.Outcome.DONE);
        }
        return new JournalEntry(
                JournalEntry.FORMAT,
                seq,
                epoch,
                at,
                type,
                Optional.empty(),
                Optional.empty(),
                reason,
                evidence,
                outcome);
    }
}

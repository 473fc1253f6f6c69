package dev.quorate.manager.state;

import com.fasterxml.jackson.annotation.JsonTypeName;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The write-ahead journal of a cluster's operations. Each entry is durable before the step that it
/// announces takes effect.
public record Journal(JournalStorage storage) {
    static final String KIND = "kind";
    static final String COMMAND = "command";
    static final String USER = "user";
    private static final String TARGET = "target";
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /// Stores journal entries.
    public interface JournalStorage {
        /// Returns all operations, oldest first.
        List<Operation> operations() throws IOException;

        /// Returns a value that changes whenever an entry is added.
        String stamp() throws IOException;

        /// Returns once the entry is durable.
        void append(String operation, JournalEntry entry) throws IOException;

        /// Truncates a partial entry left by an interrupted append.
        void truncateTornEntry(String operation) throws IOException;
    }

    /// An operation and its journal entries.
    public record Operation(String id, List<JournalEntry> entries) {
        public Operation {
            entries = List.copyOf(entries);
        }

        /// Returns the request. Only planned operations have one.
        public Intent intent() {
            return entries.getFirst().intent().orElseThrow();
        }

        /// Returns whether the planner decides the steps, which makes the operation resumable.
        public boolean planned() {
            return entries.getFirst().intent().isPresent();
        }

        public Instant openedAt() {
            return entries.getFirst().at();
        }

        public boolean closed() {
            return end().type() == JournalEntry.Type.CLOSED;
        }

        /// Returns whether the operation reached the requested state.
        public boolean succeeded() {
            return closed() && !end().voters().isEmpty();
        }

        /// Returns the last entry of the latest lock holder. A suspended process that lost the lock
        /// can neither reopen nor close the operation with a late write.
        private JournalEntry end() {
            var last = entries.getLast();
            var decisive =
                    entries.stream()
                            .reduce((before, next) -> next.epoch() < before.epoch() ? before : next)
                            .orElseThrow();
            // Epochs restart if the lock files are lost. A late writer does not know its
            // successor's sequence numbers.
            return last.type() == JournalEntry.Type.CLOSED && last.seq() > decisive.seq()
                    ? last
                    : decisive;
        }

        /// Returns the kind of operation, such as `replace`.
        public String kind() {
            return entries.getFirst()
                    .intent()
                    .map(Journal::kindOf)
                    .orElseGet(() -> entries.getFirst().evidence().getOrDefault(KIND, ""));
        }

        /// Returns the requested number of voters, if the operation sets one.
        public Optional<Integer> members() {
            return entries.getFirst().members();
        }

        public long stepsDone() {
            return entries.stream().filter(entry -> entry.type() == JournalEntry.Type.DONE).count();
        }

        /// Returns empty if the operation is unfinished.
        public Optional<Outcome> outcome() {
            return closed() ? end().outcome() : Optional.empty();
        }

        /// Returns the result, or `unfinished`.
        public String result() {
            return closed() ? end().reason() : "unfinished";
        }

        /// Returns the command line that started the operation.
        public String command() {
            return entries.getFirst().evidence().getOrDefault(COMMAND, kind());
        }

        public String user() {
            return entries.getFirst().evidence().getOrDefault(USER, "");
        }

        /// Returns what an unplanned operation writes, or an empty string. Runs with the same
        /// target supersede each other.
        public String target() {
            return entries.getFirst().evidence().getOrDefault(TARGET, "");
        }

        /// Returns the user who finished the operation after an interruption, or an empty string.
        public String endedBy() {
            return closed() ? end().evidence().getOrDefault(USER, "") : "";
        }
    }

    /// Returns all operations, oldest first.
    public List<Operation> operations() throws IOException {
        return storage.operations();
    }

    /// Returns a value that changes whenever an entry is added.
    public String stamp() throws IOException {
        return storage.stamp();
    }

    /// Returns whether any step has been attempted.
    public boolean hasSteps() throws IOException {
        return steps().findAny().isPresent();
    }

    /// Returns a member's ID and every name that the journal has for it.
    public List<String> names(MemberId id) throws IOException {
        var names = steps().flatMap(step -> nameOf(step, id).stream());
        return Stream.concat(Stream.of(id.toString()), names).toList();
    }

    private static Optional<String> nameOf(PlanStep step, MemberId id) {
        if (step instanceof PlanStep.RecordMemberId recordId && recordId.id().equals(id)) {
            return Optional.of(recordId.member());
        } else if (step instanceof PlanStep.RemoveMember remove && remove.id().equals(id)) {
            return Optional.of(remove.member());
        }
        return step instanceof PlanStep.PromoteLearner promote && promote.id().equals(id)
                ? Optional.of(promote.member())
                : Optional.empty();
    }

    private Stream<PlanStep> steps() throws IOException {
        return operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .flatMap(entry -> entry.step().stream());
    }

    /// Returns the latest planned operation that has not been closed.
    public Optional<Operation> open() throws IOException {
        return operations().reversed().stream()
                .filter(Operation::planned)
                .filter(operation -> !operation.closed())
                .findFirst();
    }

    /// Begins an operation.
    ///
    /// @param members the number of voters, if the operation sets it
    /// @param command the command line, including any overrides and their reason
    public Writer begin(
            String id,
            Intent intent,
            Optional<Integer> members,
            String user,
            String command,
            long epoch,
            Instant now)
            throws IOException {
        var evidence = new HashMap<>(Map.of(USER, user, COMMAND, command));
        members.ifPresent(wanted -> evidence.put(JournalEntry.MEMBERS, wanted.toString()));
        var writer = new Writer(id, 0, epoch, Map.of());
        writer.append(
                JournalEntry.Type.OPENED,
                Optional.empty(),
                Optional.of(intent),
                Optional.empty(),
                "",
                evidence,
                now);
        return writer;
    }

    /// Begins an operation without a stored intent. It appears in the history, but cannot be
    /// resumed and supersedes no other operation.
    ///
    /// @param kind one word, such as `renew`
    /// @param command the command line
    public Writer beginUnplanned(String kind, String user, String command, long epoch, Instant now)
            throws IOException {
        return beginUnplanned(kind, "", user, command, epoch, now);
    }

    /// @param target see [Operation#target]
    public Writer beginUnplanned(
            String kind, String target, String user, String command, long epoch, Instant now)
            throws IOException {
        var writer = new Writer(nextId(kind, now), 0, epoch, Map.of());
        writer.append(
                JournalEntry.Type.OPENED,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                "",
                Map.of(KIND, kind, TARGET, target, USER, user, COMMAND, command),
                now);
        return writer;
    }

    /// Returns the ID for a new operation. The latest request takes precedence, so the ID sorts
    /// after all others even if the clock was set back.
    public String nextId(Intent intent, Instant now) throws IOException {
        return id(intent, afterAll(now));
    }

    String nextId(String kind, Instant now) throws IOException {
        return id(kind, afterAll(now));
    }

    private Instant afterAll(Instant now) throws IOException {
        var operations = operations();
        var last =
                operations.isEmpty()
                        ? Optional.<Instant>empty()
                        : stampIn(operations.getLast().id());
        return last.map(stamp -> stamp.plusMillis(1)).filter(now::isBefore).orElse(now);
    }

    private static Optional<Instant> stampIn(String id) {
        try {
            return Optional.of(Instant.from(STAMP.parse(id.substring(0, id.indexOf('-')))));
        } catch (DateTimeException | StringIndexOutOfBoundsException none) {
            return Optional.empty();
        }
    }

    /// Returns the ID of an operation opened at the given time. IDs sort by time.
    public static String id(Intent intent, Instant openedAt) {
        return id(kindOf(intent), openedAt);
    }

    private static String id(String kind, Instant openedAt) {
        return STAMP.format(openedAt) + "-" + kind;
    }

    private static String kindOf(Intent intent) {
        return intent.getClass().getAnnotation(JsonTypeName.class).value().toLowerCase(Locale.ROOT);
    }

    /// Resumes an interrupted operation.
    public Writer resume(Operation operation, long epoch) throws IOException {
        return resume(operation, epoch, Map.of());
    }

    /// Resumes an interrupted operation and records who finishes it.
    public Writer resume(Operation operation, long epoch, String user) throws IOException {
        return resume(operation, epoch, Map.of(USER, user));
    }

    private Writer resume(Operation operation, long epoch, Map<String, String> closingEvidence)
            throws IOException {
        storage.truncateTornEntry(operation.id());
        return new Writer(
                operation.id(), operation.entries().getLast().seq(), epoch, closingEvidence);
    }

    /// Appends entries to one operation.
    public final class Writer {
        private final String id;
        private final long epoch;
        private final Map<String, String> closingEvidence;
        private final List<JournalEntry> written = new ArrayList<>();
        private long seq;

        /// @param closingEvidence evidence for the closing entry
        private Writer(String id, long seq, long epoch, Map<String, String> closingEvidence) {
            this.id = id;
            this.seq = seq;
            this.epoch = epoch;
            this.closingEvidence = closingEvidence;
        }

        public String id() {
            return id;
        }

        /// Returns the entries appended through this writer.
        public List<JournalEntry> written() {
            return List.copyOf(written);
        }

        public void intent(PlanStep step, String reason, Instant now) throws IOException {
            append(
                    JournalEntry.Type.INTENT,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(step),
                    reason,
                    Map.of(),
                    now);
        }

        public void done(PlanStep step, Map<String, String> evidence, Instant now)
                throws IOException {
            append(
                    JournalEntry.Type.DONE,
                    Optional.of(Outcome.DONE),
                    Optional.empty(),
                    Optional.of(step),
                    "",
                    evidence,
                    now);
        }

        public void checked(PlanStep step, Outcome outcome, String result, Instant now)
                throws IOException {
            append(
                    JournalEntry.Type.DONE,
                    Optional.of(outcome),
                    Optional.empty(),
                    Optional.of(step),
                    result,
                    Map.of(),
                    now);
        }

        public void failed(PlanStep step, Outcome outcome, String reason, Instant now)
                throws IOException {
            append(
                    JournalEntry.Type.FAILED,
                    Optional.of(outcome),
                    Optional.empty(),
                    Optional.of(step),
                    reason,
                    Map.of(),
                    now);
        }

        /// Appends an entry to an unplanned operation.
        ///
        /// @param action a description of the step
        /// @param reason the reason for the step, or the error message
        public void unplanned(JournalEntry.Type type, String action, String reason, Instant now)
                throws IOException {
            unplanned(type, action, reason, Map.of(), now);
        }

        /// @param facts what a later command needs to know about the step
        public void unplanned(
                JournalEntry.Type type,
                String action,
                String reason,
                Map<String, String> facts,
                Instant now)
                throws IOException {
            var evidence = new HashMap<>(facts);
            evidence.put(JournalEntry.ACTION, action);
            Optional<Outcome> outcome =
                    switch (type) {
                        case OPENED, INTENT -> Optional.empty();
                        case DONE, CLOSED -> Optional.of(Outcome.DONE);
                        case FAILED -> Optional.of(Outcome.FAILED);
                    };
            append(type, outcome, Optional.empty(), Optional.empty(), reason, evidence, now);
        }

        public void close(String result, Instant now) throws IOException {
            close(result, List.of(), now);
        }

        /// Closes an operation that reached the requested state.
        ///
        /// @param voters the current voters; empty if unknown
        public void close(String result, List<MemberId> voters, Instant now) throws IOException {
            var evidence = new HashMap<>(closingEvidence);
            if (!voters.isEmpty()) {
                evidence.put(
                        JournalEntry.VOTERS,
                        voters.stream().map(MemberId::toString).collect(Collectors.joining(" ")));
            }
            append(
                    JournalEntry.Type.CLOSED,
                    Optional.of(Outcome.DONE),
                    Optional.empty(),
                    Optional.empty(),
                    result,
                    evidence,
                    now);
        }

        /// Closes an operation that did not reach the requested state.
        public void end(Outcome outcome, String result, Instant now) throws IOException {
            append(
                    JournalEntry.Type.CLOSED,
                    Optional.of(outcome),
                    Optional.empty(),
                    Optional.empty(),
                    result,
                    closingEvidence,
                    now);
        }

        public void endWith(Exception failure, Instant now) throws IOException {
            if (failure instanceof InterruptedException) {
                end(Outcome.INTERRUPTED, "interrupted", now);
            } else {
                end(Outcome.FAILED, "failed: " + failure.getMessage(), now);
            }
        }

        /// @param command the command line of the operation that takes this one's place
        public void supersede(String command, Instant now) throws IOException {
            end(Outcome.SUPERSEDED, "superseded by: " + command, now);
        }

        private void append(
                JournalEntry.Type type,
                Optional<Outcome> outcome,
                Optional<Intent> intent,
                Optional<PlanStep> step,
                String reason,
                Map<String, String> evidence,
                Instant now)
                throws IOException {
            var entry =
                    new JournalEntry(
                            JournalEntry.FORMAT,
                            seq + 1,
                            epoch,
                            now,
                            type,
                            intent,
                            step,
                            reason,
                            evidence,
                            outcome);
            storage.append(id, entry);
            seq++;
            written.add(entry);
        }
    }
}

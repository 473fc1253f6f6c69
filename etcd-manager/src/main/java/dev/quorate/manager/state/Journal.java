package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;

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

/// The operations of one cluster. An entry is durable before the effect that it announces.
public record Journal(JournalStorage pages) {
    private static final String KIND = "kind";
    private static final String PERSON = "person";
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /// Where entries are kept.
    public interface JournalStorage {
        /// All operations, oldest first.
        List<Operation> operations() throws IOException;

        /// Differs whenever an entry was added.
        String stamp() throws IOException;

        /// Returns once the entry is durable.
        void append(String operation, JournalEntry entry) throws IOException;

        /// Drops what an interrupted append has left of an entry.
        void mend(String operation) throws IOException;
    }

    /// An operation with everything that its journal says.
    public record Operation(String id, List<JournalEntry> entries) {
        public Operation {
            entries = List.copyOf(entries);
        }

        /// What was asked; only for a planned operation.
        public Intent intent() {
            return entries.getFirst().intent().orElseThrow();
        }

        /// Whether a plan decides its steps, so that it can be gone on with.
        public boolean planned() {
            return entries.getFirst().intent().isPresent();
        }

        public Instant openedAt() {
            return entries.getFirst().at();
        }

        public boolean closed() {
            return end().type() == JournalEntry.Type.CLOSED;
        }

        /// Whether all that was asked for was so in the end.
        public boolean fulfilled() {
            return closed() && !end().voters().isEmpty();
        }

        /// The last line of the last holder: a process that was suspended while it wrote, and was
        /// overtaken, neither opens again what its successor has closed, nor closes what that is in
        /// the middle of.
        private JournalEntry end() {
            var last = entries.getLast();
            var decisive =
                    entries.stream()
                            .reduce((before, next) -> next.epoch() < before.epoch() ? before : next)
                            .orElseThrow();
            // Epochs begin anew where the records of who may act were lost. Who writes late does
            // not know the numbers that its successor has given since.
            return last.type() == JournalEntry.Type.CLOSED && last.seq() > decisive.seq()
                    ? last
                    : decisive;
        }

        /// The kind of operation, such as `replace`.
        public String kind() {
            return entries.getFirst()
                    .intent()
                    .map(Journal::kindOf)
                    .orElseGet(() -> entries.getFirst().evidence().getOrDefault(KIND, ""));
        }

        /// How many voters were asked for with it, if it brings the cluster to a number.
        public Optional<Integer> members() {
            return entries.getFirst().members();
        }

        public long stepsDone() {
            return entries.stream().filter(entry -> entry.type() == JournalEntry.Type.DONE).count();
        }

        /// How it ended, or that it has not.
        public String result() {
            return closed() ? end().reason() : "unfinished";
        }

        /// As it was typed.
        public String command() {
            return entries.getFirst().evidence().getOrDefault("command", kind());
        }

        public String person() {
            return entries.getFirst().evidence().getOrDefault(PERSON, "");
        }

        /// Who has ended what was interrupted before; empty where nobody had to.
        public String endedBy() {
            return closed() ? end().evidence().getOrDefault(PERSON, "") : "";
        }
    }

    /// All operations, oldest first.
    public List<Operation> operations() throws IOException {
        return pages.operations();
    }

    /// Differs whenever the journal has grown.
    public String stamp() throws IOException {
        return pages.stamp();
    }

    /// The planned operation that was begun and not closed, if there is one.
    public Optional<Operation> open() throws IOException {
        return operations().reversed().stream()
                .filter(Operation::planned)
                .filter(operation -> !operation.closed())
                .findFirst();
    }

    /// Begins an operation.
    ///
    /// @param command as it was typed, with the interlocks that it overrides and the reason for
    ///   that
    public Writer begin(
            String id, Intent intent, String person, String command, long epoch, Instant now)
            throws IOException {
        return begin(id, intent, Optional.empty(), person, command, epoch, now);
    }

    /// The same for one that brings the cluster to a number of voters.
    public Writer begin(
            String id,
            Intent intent,
            Optional<Integer> members,
            String person,
            String command,
            long epoch,
            Instant now)
            throws IOException {
        var evidence = new HashMap<>(Map.of(PERSON, person, "command", command));
        members.ifPresent(wanted -> evidence.put(JournalEntry.MEMBERS, wanted.toString()));
        var writer = new Writer(id, 0, epoch, Map.of());
        writer.append(
                JournalEntry.Type.OPENED, Optional.of(intent), Optional.empty(), "", evidence, now);
        return writer;
    }

    /// Begins an operation that no plan decides: it is not gone on with, only told of.
    ///
    /// @param kind in one word, such as `renew`
    /// @param command as it was typed
    public Writer beginUnplanned(
            String kind, String person, String command, long epoch, Instant now)
            throws IOException {
        var writer = new Writer(id(kind, afterAll(now)), 0, epoch, Map.of());
        writer.append(
                JournalEntry.Type.OPENED,
                Optional.empty(),
                Optional.empty(),
                "",
                Map.of(KIND, kind, PERSON, person, "command", command),
                now);
        return writer;
    }

    /// The id of an operation that is about to begin. What was asked for last is what counts, so it
    /// sorts after all others, also where the clock was set back.
    public String nextId(Intent intent, Instant now) throws IOException {
        return id(intent, afterAll(now));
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

    /// The id of an operation that began then: ids sort by time.
    public static String id(Intent intent, Instant openedAt) {
        return id(kindOf(intent), openedAt);
    }

    private static String id(String kind, Instant openedAt) {
        return STAMP.format(openedAt) + "-" + kind;
    }

    private static String kindOf(Intent intent) {
        return intent.getClass().getSimpleName().toLowerCase(Locale.ROOT);
    }

    /// Goes on writing an operation that was interrupted.
    public Writer resume(Operation operation, long epoch) throws IOException {
        return resume(operation, epoch, Map.of());
    }

    /// The same for one whose end may be told to somebody else than to whoever began it.
    ///
    /// @param person who goes on with it
    public Writer resume(Operation operation, long epoch, String person) throws IOException {
        return resume(operation, epoch, Map.of(PERSON, person));
    }

    private Writer resume(Operation operation, long epoch, Map<String, String> atItsEnd)
            throws IOException {
        pages.mend(operation.id());
        return new Writer(operation.id(), operation.entries().getLast().seq(), epoch, atItsEnd);
    }

    /// Appends to one operation.
    public final class Writer {
        private final String id;
        private final long epoch;
        private final Map<String, String> atItsEnd;
        private final List<JournalEntry> written = new ArrayList<>();
        private long seq;

        /// @param atItsEnd evidence for its last line
        private Writer(String id, long seq, long epoch, Map<String, String> atItsEnd) {
            this.id = id;
            this.seq = seq;
            this.epoch = epoch;
            this.atItsEnd = atItsEnd;
        }

        public String id() {
            return id;
        }

        /// What was appended through this writer.
        public List<JournalEntry> written() {
            return List.copyOf(written);
        }

        public void intent(PlanStep step, String reason, Instant now) throws IOException {
            append(
                    JournalEntry.Type.INTENT,
                    Optional.empty(),
                    Optional.of(step),
                    reason,
                    Map.of(),
                    now);
        }

        public void done(PlanStep step, Map<String, String> evidence, Instant now)
                throws IOException {
            append(JournalEntry.Type.DONE, Optional.empty(), Optional.of(step), "", evidence, now);
        }

        public void failed(PlanStep step, String reason, Instant now) throws IOException {
            append(
                    JournalEntry.Type.FAILED,
                    Optional.empty(),
                    Optional.of(step),
                    reason,
                    Map.of(),
                    now);
        }

        /// A line of an operation that no plan decides.
        ///
        /// @param action what is done, in words
        /// @param reason why, or what went wrong
        public void unplanned(JournalEntry.Type type, String action, String reason, Instant now)
                throws IOException {
            append(
                    type,
                    Optional.empty(),
                    Optional.empty(),
                    reason,
                    Map.of(JournalEntry.ACTION, action),
                    now);
        }

        public void close(String result, Instant now) throws IOException {
            close(result, List.of(), now);
        }

        /// The same once all that was asked for is so.
        ///
        /// @param voters who has a vote; none where nobody tells
        public void close(String result, List<MemberId> voters, Instant now) throws IOException {
            var evidence = new HashMap<>(atItsEnd);
            if (!voters.isEmpty()) {
                evidence.put(
                        JournalEntry.VOTERS,
                        voters.stream().map(MemberId::toString).collect(Collectors.joining(" ")));
            }
            append(
                    JournalEntry.Type.CLOSED,
                    Optional.empty(),
                    Optional.empty(),
                    result,
                    evidence,
                    now);
        }

        private void append(
                JournalEntry.Type type,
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
                            evidence);
            pages.append(id, entry);
            seq++;
            written.add(entry);
        }
    }
}

package dev.quorate.manager.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.file.FileStateStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Tests the journal's file storage and its cache.
class StoredJournalTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");

    @TempDir private Path directory;

    private Journal journal;

    @BeforeEach
    void openIt() {
        journal = new Journal(new StoredJournal(new FileStateStore(directory), "."));
    }

    private Journal.Writer begin(String id) throws IOException {
        return journal.begin(id, new Intent.Repair(), Optional.empty(), "daemon", "heal", 1, AT);
    }

    @Test
    void readsClosedOperationOnce() throws IOException {
        begin("1-heal").close("done", AT);
        var before = journal.operations();
        var stamp = journal.stamp();

        Files.writeString(directory.resolve("1-heal.jsonl"), "");

        assertThat(journal.operations()).isEqualTo(before);
        assertThat(journal.stamp()).isEqualTo(stamp);
    }

    /// Otherwise a request from before the clock was set back would count as the latest.
    @Test
    void keepsOperationsInStartOrder() throws IOException {
        var begun = new ArrayList<String>();
        for (var at : List.of(AT, AT, AT.minus(Duration.ofDays(100)), AT.plusSeconds(1))) {
            var id = journal.nextId(new Intent.Repair(), at);
            begun.add(id);
            begin(id).close("done", at);
        }

        assertThat(journal.operations()).extracting(Operation::id).isEqualTo(begun);
    }

    @Test
    void omitsAbsentHostFromStoredIntent() throws IOException {
        journal.begin(
                "1-converge",
                new Intent.Reconcile(),
                Optional.empty(),
                "ann",
                "cluster apply",
                1,
                AT);
        assertThat(directory.resolve("1-converge.jsonl")).content().doesNotContain("onto");

        assertThat(journal.operations())
                .extracting(Operation::intent)
                .containsExactly(new Intent.Reconcile());
    }

    /// Otherwise the daemon would resume a finished operation and apply an outdated member count.
    @Test
    void lateWriterCannotReopenOperation() throws IOException {
        var suspended = begin("1-heal");
        journal.resume(journal.open().orElseThrow(), 2).close("done by another", AT);

        suspended.intent(new PlanStep.StopMember("h1", "c-1"), "decided long ago", AT);

        var other = new Journal(new StoredJournal(new FileStateStore(directory), "."));
        assertThat(other.open()).isEmpty();
        assertThat(other.operations())
                .extracting(Operation::result)
                .containsExactly("done by another");
    }

    /// Otherwise the operation would never be resumed if the successor also exited.
    @Test
    void lateWriterCannotCloseOperation() throws IOException {
        var suspended = begin("1-heal");
        var successor = journal.resume(journal.open().orElseThrow(), 2);
        successor.intent(new PlanStep.StopMember("h1", "c-1"), "requested", AT);

        suspended.close("decided long ago", AT);

        assertThat(journal.open()).isPresent();
        successor.close("done by another", AT);
        assertThat(journal.operations())
                .extracting(Operation::result)
                .containsExactly("done by another");
    }

    @Test
    void closesOperationAfterEpochsRestart() throws IOException {
        journal.begin("1-heal", new Intent.Repair(), Optional.empty(), "daemon", "heal", 7, AT);

        journal.resume(journal.open().orElseThrow(), 1).close("done", AT);

        assertThat(journal.open()).isEmpty();
    }

    /// Simulates a full disk with a French error message, which has multi-byte characters.
    @Test
    void ignoresLineTornAtAnyByte() throws IOException {
        var stop = new PlanStep.StopMember("h1", "c-1");
        begin("1-heal")
                .failed(
                        stop,
                        JournalEntry.Outcome.FAILED,
                        "aucun espace disponible sur le périphérique",
                        AT);
        var file = directory.resolve("1-heal.jsonl");
        var whole = Files.readAllBytes(file);
        var first = new String(whole, StandardCharsets.ISO_8859_1).indexOf('\n') + 1;

        for (var length = first; length < whole.length; length++) {
            Files.write(file, Arrays.copyOf(whole, length));
            assertThat(journal.operations())
                    .as("%d bytes", length)
                    .singleElement()
                    .satisfies(operation -> assertThat(operation.entries()).hasSize(1));
        }
    }

    @Test
    void seesEntriesAppendedByAnotherProcess() throws IOException {
        var writer = begin("1-heal");
        begin("2-heal").close("done", AT);
        assertThat(journal.operations()).extracting(Operation::closed).containsExactly(false, true);
        var stamp = journal.stamp();

        writer.close("done", AT);

        assertThat(journal.stamp()).isNotEqualTo(stamp);
        assertThat(journal.operations()).extracting(Operation::closed).containsExactly(true, true);
    }

    @Test
    void outcomeDoesNotDependOnTheWording() throws IOException {
        begin("1-heal").end(JournalEntry.Outcome.REFUSED, "any wording", AT);
        begin("2-heal").close("failed: this is only a text", AT);

        assertThat(journal.operations())
                .extracting(operation -> operation.outcome().orElseThrow())
                .containsExactly(JournalEntry.Outcome.REFUSED, JournalEntry.Outcome.DONE);
    }
}

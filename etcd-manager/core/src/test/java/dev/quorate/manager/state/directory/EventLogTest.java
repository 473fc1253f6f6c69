package dev.quorate.manager.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.RecordLog;
import dev.quorate.manager.state.file.FileStateStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;

/// Tests writing, merging and rotating events.
class EventLogTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");

    @TempDir private Path directory;

    private EventLog eventLog() {
        return new EventLog(
                new RecordLog<>(new FileStateStore(directory), "events.jsonl", ClusterEvent.class));
    }

    @Test
    void mergesEventWithItsEnd() throws IOException {
        var refused =
                ClusterEvent.refusal(AT, "PAUSED", "paused", Remedy.check("quorate x"), "daemon");
        eventLog().append(refused);
        eventLog().append(ClusterEvent.of(AT.plusSeconds(1), "resume", "resume", "ann"));
        eventLog().append(refused.ended(AT.plusSeconds(2)));

        assertThat(eventLog().entries())
                .containsExactly(
                        refused.ended(AT.plusSeconds(2)),
                        ClusterEvent.of(AT.plusSeconds(1), "resume", "resume", "ann"));
    }

    @Test
    void endsOnlyMatchingEventAmongSimultaneousOnes() throws IOException {
        var one =
                ClusterEvent.refusal(
                        AT, "DRIFT", "c-1 drifts", Remedy.check("quorate x"), "daemon");
        var other =
                ClusterEvent.refusal(
                        AT, "DRIFT", "c-2 drifts", Remedy.check("quorate x"), "daemon");
        eventLog().append(one);
        eventLog().append(other);
        eventLog().append(one.ended(AT.plusSeconds(2)));

        assertThat(eventLog().entries()).containsExactly(one.ended(AT.plusSeconds(2)), other);
    }

    @Test
    void ignoresTornLastLine() throws IOException {
        var entry = ClusterEvent.of(AT, "wait", "waiting", "daemon");
        eventLog().append(entry);
        Files.writeString(
                directory.resolve("events.jsonl"), "{\"format\":1,", StandardOpenOption.APPEND);

        assertThat(eventLog().entries()).containsExactly(entry);
    }

    @Test
    void tornLineDoesNotCorruptNextEntry() throws IOException {
        var entry = ClusterEvent.of(AT, "wait", "waiting", "daemon");
        Files.writeString(directory.resolve("events.jsonl"), "{\"format\":1,");
        eventLog().append(entry);

        assertThat(eventLog().entries()).containsExactly(entry);
    }

    @Test
    void lineTornWithinCharacterDoesNotCorruptOthers() throws IOException {
        var entry = ClusterEvent.of(AT, "pause", "une panne à midi", "ann");
        Files.write(directory.resolve("events.jsonl"), new byte[] {'{', '"', (byte) 0xc3});
        eventLog().append(entry);

        assertThat(eventLog().entries()).containsExactly(entry);
    }

    @Test
    void rotatesAndKeepsNewestEntries() throws IOException {
        var text = "x".repeat(100_000);
        for (var i = 0; i < 40; i++) {
            eventLog().append(ClusterEvent.of(AT.plusSeconds(i), "wait", text, "daemon"));
        }

        assertThat(eventLog().entries().getLast().at()).isEqualTo(AT.plusSeconds(39));
        assertThat(eventLog().entries()).hasSizeBetween(10, 25);
    }
}

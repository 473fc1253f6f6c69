package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.restore.plan.SnapshotHistorySearch.Generation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.zip.GZIPInputStream;

/// Tests key generations in a snapshot of a real member, compacted at revision 92.
class KeyGenerationTest {
    @TempDir private Path directory;
    private Path file;

    @BeforeEach
    void unpack() throws IOException {
        file = directory.resolve("compacted.db");
        try (var packed =
                new GZIPInputStream(
                        Objects.requireNonNull(
                                KeyGenerationTest.class.getResourceAsStream(
                                        "/snapshots/3.6.16-compacted.db.gz")))) {
            Files.copy(packed, file);
        }
    }

    private List<Generation> lives(String key) throws IOException {
        try (var snapshot = SnapshotFile.open(file)) {
            return Generation.of(snapshot.entries(), key.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void existingKeyStartsAtCreateRevision() throws IOException {
        assertThat(lives("stays")).containsExactly(new Generation(91, OptionalLong.empty()));
    }

    @Test
    void deletionAfterCompactionEndsGeneration() throws IOException {
        assertThat(lives("t/0")).containsExactly(new Generation(96, OptionalLong.of(97)));
    }

    @Test
    void deletionAtCompactionRevisionLeavesOnlyTombstone() throws IOException {
        assertThat(lives("gone")).containsExactly(new Generation(92, OptionalLong.of(92)));
    }

    @Test
    void findsNothingForCompactedKey() throws IOException {
        assertThat(lives("k/003")).isEmpty();
    }
}

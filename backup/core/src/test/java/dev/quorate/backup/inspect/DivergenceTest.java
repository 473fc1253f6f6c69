package dev.quorate.backup.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class DivergenceTest {
    @TempDir Path directory;

    private static SnapshotBuilder writes(int first, String... keys) {
        SnapshotBuilder builder = SnapshotBuilder.empty();
        for (int i = 0; i < keys.length; i++) {
            long revision = (long) first + i;
            builder.record(
                    "key",
                    SnapshotBuilder.revision(revision, 0),
                    SnapshotBuilder.keyValue(keys[i], revision, revision, 1, "value", 0),
                    0);
        }
        return builder;
    }

    private Path file(SnapshotBuilder builder) throws IOException {
        return Files.write(
                Files.createTempFile(directory, "snapshot", ".db"), builder.build().array());
    }

    @Test
    void sharesTheHistoryUpToTheFirstDifference() throws IOException {
        Path file = file(writes(2, "a", "b", "c"));

        assertThat(Divergence.sharedRevision(file, file(writes(2, "a", "b")))).isEqualTo(3);
        assertThat(Divergence.sharedRevision(file, file(writes(2, "a", "b", "c", "d"))))
                .isEqualTo(4);
        assertThat(Divergence.sharedRevision(file, file(writes(2, "a", "x", "c", "d"))))
                .isEqualTo(2);
        assertThat(Divergence.sharedRevision(file, file(writes(2)))).isEqualTo(1);
    }

    @Test
    void compactionOnEitherSideIsNoDifference() throws IOException {
        Path whole = file(writes(2, "a", "a", "b"));
        Path compacted = file(writes(3, "a", "b").compacted(3, 3));

        assertThat(Divergence.sharedRevision(whole, compacted)).isEqualTo(4);
        assertThat(Divergence.sharedRevision(compacted, whole)).isEqualTo(4);
    }

    @Test
    void countsEachSurvivingKeyOnce() throws IOException {
        Path file = file(writes(2, "old", "a", "a", "b").delete(6, 0, "b"));

        assertThat(Divergence.changesAfter(file, 2)).isEqualTo(new Divergence.Changes(1, 1));
    }
}

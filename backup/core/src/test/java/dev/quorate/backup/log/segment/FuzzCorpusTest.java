package dev.quorate.backup.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.bolt.ReaderFuzz;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Runs the fuzz targets on their seed files and on fixed mutations of them. A target throws if a
/// reader fails in an unexpected way. Timed fuzzing is in the tier `explore`.
class FuzzCorpusTest {
    private static final int MUTATIONS_PER_SEED = 20;

    @TempDir private Path corpus;

    @Test
    void snapshotReaderHandlesTheCorpus() throws Exception {
        ReaderFuzz.writeSeeds(corpus);
        for (var input : inputs()) {
            ReaderFuzz.fuzzerTestOneInput(input);
        }
    }

    @Test
    void segmentReaderHandlesTheCorpus() throws Exception {
        SegmentFuzz.writeSeeds(corpus);
        for (var input : inputs()) {
            SegmentFuzz.fuzzerTestOneInput(input);
        }
    }

    private List<byte[]> inputs() throws IOException {
        var random = new Random(1);
        var inputs = new ArrayList<byte[]>();
        try (var files = Files.list(corpus)) {
            for (var file : files.sorted().toList()) {
                var seed = Files.readAllBytes(file);
                inputs.add(seed);
                for (var i = 0; i < MUTATIONS_PER_SEED && seed.length > 0; i++) {
                    var mutated = seed.clone();
                    mutated[random.nextInt(seed.length)] ^= (byte) (1 << random.nextInt(8));
                    inputs.add(mutated);
                }
            }
        }
        assertThat(inputs).isNotEmpty();
        return inputs;
    }
}

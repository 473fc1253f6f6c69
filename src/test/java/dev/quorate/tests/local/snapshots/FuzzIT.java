package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.log.segment.SegmentFuzz;
import dev.quorate.backup.snapshot.bolt.ReaderFuzz;
import dev.quorate.tests.support.Fuzzer;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Fuzzes the snapshot, segment and data directory readers, each for `-Dfuzz.seconds`.
///
/// A run without failures means little if a checksum has stopped every input. So each test names
/// checks deep in the real reader that no seed file triggers, and the fuzzer must trigger them all.
@Tag("explore")
final class FuzzIT {

    private static final Duration TIME = Duration.ofSeconds(Long.getLong("fuzz.seconds", 60));
    private static final long SEED = Long.getLong("tests.seed", 1);

    /// A busy machine tries fewer inputs, so it gets more rounds to reach the checks.
    private static final int ROUNDS_MAX = 8;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private Path corpus;

    /// Runs a fuzz target, and reports what the reader has found in the input.
    private interface Probe {
        void run(byte[] input, Consumer<String> reached) throws Exception;
    }

    @BeforeEach
    void createCorpus() throws IOException {
        corpus = Files.createDirectory(directory.resolve("corpus"));
    }

    @Test
    void snapshotReaderHandlesArbitraryInput() throws Exception {
        ReaderFuzz.writeSeeds(corpus);

        fuzz(
                ReaderFuzz.class,
                ReaderFuzz::run,
                "PAGE_HEADER_INVALID",
                "ELEMENT_OUT_OF_RANGE",
                "KEYS_OUT_OF_ORDER",
                "KEY_VALUE_INVALID");
    }

    @Test
    void segmentReaderHandlesArbitraryInput() throws Exception {
        SegmentFuzz.writeSeeds(corpus);

        fuzz(
                SegmentFuzz.class,
                SegmentFuzz::run,
                "invalid event length",
                "has an event count of",
                "unexpected record type N within a revision",
                "cannot decode the body");
    }

    @Test
    void logAndPageReadersHandleArbitraryInput() throws Exception {
        RescueFuzz.writeSeeds(corpus);

        fuzz(
                RescueFuzz.class,
                RescueFuzz::run,
                "is damaged at byte",
                "stale pages in the bucket key",
                "verdict unproven");
    }

    private void fuzz(Class<?> target, Probe probe, String... checks) throws Exception {
        assertThat(reachedByCorpus(probe)).as("reached by the seed files").doesNotContain(checks);

        var reached = "";
        for (int round = 0; round < ROUNDS_MAX; round++) {
            var outcome = Fuzzer.start(target, directory, TIME, SEED + round).await();
            assertThat(outcome.exitCode())
                    .as("-Dtests.seed=%d: %s", SEED, outcome.output())
                    .isZero();

            reached = reachedByCorpus(probe);
            System.out.printf(
                    "fuzzed %s: %,d inputs in %s reached:%n%s%n",
                    target.getSimpleName(), outcome.runs(), TIME, reached);
            if (Stream.of(checks).allMatch(reached::contains)) {
                break;
            }
        }
        assertThat(reached).as("reached with -Dtests.seed=%d", SEED).contains(checks);
    }

    /// Returns one line for each distinct finding, with `N` for numbers. The fuzzer adds every
    /// input that covers new code to the corpus.
    private String reachedByCorpus(Probe probe) throws Exception {
        var reached = new TreeSet<String>();
        try (var files = Files.list(corpus)) {
            for (var file : files.toList()) {
                probe.run(
                        Files.readAllBytes(file),
                        finding -> reached.add(finding.replaceAll("-?\\d+", "N")));
            }
        }
        return String.join("\n", reached);
    }
}

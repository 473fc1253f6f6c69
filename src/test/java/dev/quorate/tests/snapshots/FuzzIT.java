package dev.quorate.tests.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.log.segment.SegmentFuzz;
import dev.quorate.backup.snapshot.bolt.ReaderFuzz;
import dev.quorate.tests.fixture.Fuzzer;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Fuzzes the snapshot, segment and data directory readers in parallel for `-Dfuzz.seconds`.
/// Readers with planted bugs confirm that the fuzzer finds bugs.
@Tag("full")
final class FuzzIT {
    private static final Duration TIME = Duration.ofSeconds(Long.getLong("fuzz.seconds", 60));
    private static final Duration PLANTED_TIME = Duration.ofMinutes(2);
    private static final Map<Class<?>, Fuzzer> RUNNING = new HashMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @BeforeAll
    static void startAll() throws Exception {
        start(ReaderFuzz.class, ReaderFuzz::writeSeeds, TIME);
        start(SegmentFuzz.class, SegmentFuzz::writeSeeds, TIME);
        start(RescueFuzz.class, RescueFuzz::writeSeeds, TIME);
    }

    private interface Seeds {
        void writeTo(Path corpus) throws IOException;
    }

    private static void start(Class<?> target, Seeds seeds, Duration time) throws IOException {
        var workDirectory = Files.createDirectory(directory.resolve(target.getSimpleName()));
        seeds.writeTo(Files.createDirectory(workDirectory.resolve("corpus")));
        RUNNING.put(target, Fuzzer.start(target, workDirectory, time));
    }

    private static Fuzzer.Outcome outcome(Class<?> target) throws Exception {
        return Objects.requireNonNull(RUNNING.get(target)).await();
    }

    @Test
    void snapshotReaderHandlesArbitraryInput() throws Exception {
        expectNoFindings(ReaderFuzz.class);
    }

    @Test
    void segmentReaderHandlesArbitraryInput() throws Exception {
        expectNoFindings(SegmentFuzz.class);
    }

    @Test
    void logAndPageReadersHandleArbitraryInput() throws Exception {
        expectNoFindings(RescueFuzz.class);
    }

    private static void expectNoFindings(Class<?> target) throws Exception {
        var outcome = outcome(target);

        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        System.out.printf(
                "fuzzed %s: %,d inputs in %s%n", target.getSimpleName(), outcome.runs(), TIME);
        // Far more than the seed corpus. The exact number depends on the machine's load.
        assertThat(outcome.runs()).isGreaterThan(100);
    }

    @Test
    void findsUncheckedCountInSnapshotReader() throws Exception {
        expectFound(TrustingReader.class, ReaderFuzz::writeSeeds, "IndexOutOfBoundsException");
    }

    @Test
    void findsUncheckedLengthInSegmentReader() throws Exception {
        expectFound(
                TrustingSegmentReader.class, SegmentFuzz::writeSeeds, "BufferUnderflowException");
    }

    private static void expectFound(Class<?> target, Seeds seeds, String what) throws Exception {
        start(target, seeds, PLANTED_TIME);
        var outcome = outcome(target);

        assertThat(outcome.exitCode()).as(outcome.output()).isNotZero();
        assertThat(outcome.output()).contains(what);
    }

    /// Reads the elements of a page without checking the element count.
    public static final class TrustingReader {
        private static final int PAGE_BYTES = 1024;
        private static final int COUNT_AT = 10;
        private static final int HEADER_BYTES = 16;
        private static final int ELEMENT_BYTES = 16;

        private TrustingReader() {}

        public static void fuzzerTestOneInput(byte[] input) {
            if (input.length < 3 * PAGE_BYTES) {
                return;
            }
            var page = ByteBuffer.wrap(input, 2 * PAGE_BYTES, PAGE_BYTES).slice();
            page.order(ByteOrder.LITTLE_ENDIAN);
            int count = Short.toUnsignedInt(page.getShort(COUNT_AT));
            for (int i = 0; i < count; i++) {
                page.getInt(HEADER_BYTES + i * ELEMENT_BYTES);
            }
        }
    }

    /// Reads a change from a segment body without checking its length against the remaining bytes.
    public static final class TrustingSegmentReader {
        private static final int CHANGE_AT = 1 + Long.BYTES;
        private static final byte REVISION = 1;
        private static final byte PUT = 2;

        private TrustingSegmentReader() {}

        public static void fuzzerTestOneInput(byte[] input) {
            if (input.length < CHANGE_AT + 1 + Integer.BYTES || input[0] != REVISION) {
                return;
            }
            var body = ByteBuffer.wrap(input).position(CHANGE_AT);
            if (body.get() == PUT) {
                var length = body.getInt();
                if (length >= 0 && length <= Short.MAX_VALUE) {
                    body.get(new byte[length]);
                }
            }
        }
    }
}

package dev.quorate.backup.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// Applies random corruption to segments while keeping their checksums and signatures valid.
class SegmentCorruptionTest {
    private static final int ROUNDS = 40;

    @TempDir private Path directory;

    private List<byte[]> seeds() throws IOException {
        SegmentFuzz.writeSeeds(directory);
        var seeds = new ArrayList<byte[]>();
        try (var files = Files.list(directory)) {
            for (var file : files.sorted().toList()) {
                seeds.add(Files.readAllBytes(file));
            }
        }
        return seeds;
    }

    @Test
    void readsFuzzerSeeds() throws Exception {
        for (var seed : seeds()) {
            SegmentFuzz.fuzzerTestOneInput(seed);
        }
    }

    /// The fuzzer repairs the digest at a fixed offset, which each new field in the footer moves.
    @ParameterizedTest
    @CsvSource({"plain, cannot decode the body", "sealed, the encrypted data is corrupt"})
    void damageToTheBodyGetsPastTheChecksums(String name, String finding) throws IOException {
        SegmentFuzz.writeSeeds(directory);
        byte[] object = Files.readAllBytes(directory.resolve(name));
        int footerBytes = ByteBuffer.wrap(object).getInt(object.length - 2 * Integer.BYTES);
        object[object.length - footerBytes - 1] ^= 1;
        var reached = new ArrayList<String>();

        SegmentFuzz.run(object, reached::add);

        assertThat(reached).anyMatch(message -> message.contains(finding));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void terminatesCleanlyOnAnyInput(long number) {
        Assertions.assertTimeoutPreemptively(
                Duration.ofMinutes(2),
                () -> {
                    var random = new Random(number);
                    for (var seed : seeds()) {
                        for (int round = 0; round < ROUNDS; round++) {
                            SegmentFuzz.fuzzerTestOneInput(changed(seed, random));
                        }
                    }
                });
    }

    private static byte[] changed(byte[] seed, Random random) {
        var changed =
                random.nextInt(4) == 0
                        ? Arrays.copyOf(seed, random.nextInt(seed.length + 40))
                        : seed.clone();
        for (int i = random.nextInt(4); i > 0 && changed.length > 0; i--) {
            changed[random.nextInt(changed.length)] = (byte) random.nextInt(-4, 60);
        }
        return changed;
    }
}

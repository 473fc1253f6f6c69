package dev.quorate.backup.store.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.store.StoreSettings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.concurrent.ConcurrentSkipListMap;

class PartSizesTest {
    private static final int USUAL = StoreSettings.DEFAULT.partBytes();

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 8L << 30, 77L << 30})
    void usesTheUsualSizeUpToSeventySevenGibibytes(long bytes) {
        assertThat(PartSizes.of(bytes, USUAL)).isEqualTo(USUAL);
    }

    @ParameterizedTest
    @ValueSource(longs = {77L << 30, 78L << 30, 100L << 30, 5L << 40})
    void tenThousandPartsHoldMoreThanTheExpectedSize(long bytes) {
        assertThat((long) PartSizes.of(bytes, USUAL) * PartSizes.PARTS_MAX)
                .isGreaterThan(bytes + bytes / 200);
    }

    /// Cloudflare R2 refuses an upload whose parts differ.
    @Test
    void allPartsButTheLastHaveOneSize() throws IOException {
        var sizes = new ConcurrentSkipListMap<Integer, Integer>();
        var block = new byte[StoreSettings.PART_BYTES_MIN];
        try (var upload =
                new PartUpload(
                        (number, _, length) -> sizes.put(number, length),
                        StoreSettings.DEFAULT,
                        0)) {
            for (long bytes = 0; bytes < 7L << 30; bytes += block.length) {
                upload.write(block, 0, block.length);
            }
            upload.finish();
        }

        assertThat(sizes.headMap(sizes.lastKey()).values()).hasSize(896).containsOnly(USUAL);
    }
}

package dev.quorate.backup.store.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.store.StoreSettings;

import org.junit.jupiter.api.Test;

class PartSizesTest {
    private static final int FIRST = StoreSettings.DEFAULT.partBytes();

    @Test
    void tenThousandPartsHoldFiveTebibytes() {
        assertThat(sum(PartSizes.PARTS_MAX)).isGreaterThanOrEqualTo(5L << 40);
    }

    @Test
    void usesSmallPartsForFirstSixGibibytes() {
        assertThat(sum(800)).isGreaterThan(6L << 30);
        assertThat(PartSizes.bytesOf(800, FIRST)).isEqualTo(FIRST);
        assertThat(PartSizes.bytesOf(801, FIRST)).isEqualTo(2 * FIRST);
    }

    /// S3 requires at least 5 MiB for every part except the last.
    @Test
    void partsNeverShrinkAndFitIntoAnArray() {
        var before = 0;
        for (var number = 1; number <= PartSizes.PARTS_MAX; number++) {
            var bytes = PartSizes.bytesOf(number, FIRST);
            assertThat(bytes).isGreaterThanOrEqualTo(before).isLessThanOrEqualTo(1 << 30);
            before = bytes;
        }
    }

    private static long sum(int parts) {
        var sum = 0L;
        for (var number = 1; number <= parts; number++) {
            sum += PartSizes.bytesOf(number, FIRST);
        }
        return sum;
    }
}

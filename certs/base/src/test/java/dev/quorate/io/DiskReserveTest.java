package dev.quorate.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.function.IntSupplier;

class DiskReserveTest {
    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({"30, 10", "300, 100", "1024, 128", "10240, 512", "4000000, 1024"})
    void leavesSmallVolumesAndLargeFullDisksUsable(long totalMiB, long reserveMiB) {
        assertThat(DiskReserve.bytesOf(totalMiB << 20)).isEqualTo(reserveMiB << 20);
    }

    @Test
    void namesTheDirectoryAndTheNearestSetting() {
        DiskReserve.register(directory, "OUTER");
        DiskReserve.register(directory.resolve("a"), "INNER");

        var refusal = DiskReserve.refusal(directory.resolve("a/b"), Long.MAX_VALUE).orElseThrow();

        assertThat(refusal.problem()).contains(directory + "/a/b");
        assertThat(refusal.remedy().text()).endsWith("INNER");
        assertThat(refusal.details()).doesNotContainKey(DiskReserve.DETAIL);
    }

    @Test
    void stagingOnAHostUsesTheReserveOnlyWhileItIsSuspended() {
        IntSupplier stage =
                () -> {
                    DiskReserve.requireOnHost("h1", 200 << 20, 100 << 20, Remedy.NONE);
                    return 0;
                };

        assertThat(DiskReserve.suspendDuring(stage)).isZero();
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(stage::getAsInt)
                .withMessageContaining("must stay free");
    }
}

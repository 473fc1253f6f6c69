package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;

class ThresholdsTest {
    private static final Instant NOW = Instant.parse("2026-06-01T12:00:00Z");

    @ParameterizedTest
    @CsvSource({"21, FAILED", "25, OK", "26, OK"})
    void requiresJava25(int feature, CheckStatus verdict) {
        assertThat(Thresholds.java(feature, "x").verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"1, OK", "10, OK", "11, WARNING", "100, WARNING", "101, FAILED"})
    void ratesFsyncLatency(int p99Millis, CheckStatus verdict) {
        var times = new FsyncLatency(Duration.ofMillis(1), Duration.ofMillis(p99Millis));

        assertThat(Thresholds.sync(times).verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"1023, FAILED", "1024, WARNING", "65535, WARNING", "65536, OK"})
    void ratesOpenFileLimit(long soft, CheckStatus verdict) {
        assertThat(Thresholds.openFiles(soft).verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"1023, FAILED", "1024, WARNING", "10239, WARNING", "10240, OK"})
    void ratesFreeDiskSpace(long mebibytes, CheckStatus verdict) {
        assertThat(Thresholds.space(mebibytes << 20).verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"ext4, OK", "xfs, OK", "tmpfs, WARNING", "nfs4, WARNING"})
    void warnsAboutVolatileAndNetworkFileSystems(String type, CheckStatus verdict) {
        assertThat(Thresholds.fileSystem(type).verdict()).isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"0, OK", "2000, OK", "-2001, WARNING", "5000, WARNING"})
    void warnsAboutClockSkew(long skewMillis, CheckStatus verdict) {
        assertThat(Thresholds.clock(NOW, Duration.ofMillis(skewMillis)).verdict())
                .isEqualTo(verdict);
    }

    @Test
    void failsWhenClockIsImplausiblyEarly() {
        assertThat(Thresholds.clock(Instant.EPOCH, Duration.ZERO).verdict())
                .isEqualTo(CheckStatus.FAILED);
    }

    @Test
    void listsMissingPrograms() {
        var result = Thresholds.programs(List.of("sh", "flock"), List.of("flock"));

        assertThat(result.verdict()).isEqualTo(CheckStatus.FAILED);
        assertThat(result.value()).contains("flock");
    }

    @Test
    void everyProblemHasARemedy() {
        assertThat(
                        List.of(
                                Thresholds.java(21, "21"),
                                Thresholds.space(0),
                                Thresholds.fileSystem("tmpfs"),
                                Thresholds.openFiles(10),
                                Thresholds.clock(Instant.EPOCH, Duration.ZERO),
                                Thresholds.programs(List.of("sh"), List.of("sh"))))
                .allSatisfy(result -> assertThat(result.remedy().text()).isNotEmpty());
    }

    @Test
    void overallStatusIsTheWorstResult() {
        var good = Thresholds.java(25, "25");
        var warning = Thresholds.openFiles(2000);
        var bad = Thresholds.openFiles(10);

        assertThat(CheckStatus.worst(List.of(good))).isEqualTo(CheckStatus.OK);
        assertThat(CheckStatus.worst(List.of(good, warning))).isEqualTo(CheckStatus.WARNING);
        assertThat(CheckStatus.worst(List.of(bad, good, warning))).isEqualTo(CheckStatus.FAILED);
    }

    @Test
    void computesMedianAndP99() {
        var times = FsyncLatency.of(LongStream.rangeClosed(1, 100).toArray());

        assertThat(times.median()).isEqualTo(Duration.ofNanos(51));
        assertThat(times.p99()).isEqualTo(Duration.ofNanos(99));
    }
}

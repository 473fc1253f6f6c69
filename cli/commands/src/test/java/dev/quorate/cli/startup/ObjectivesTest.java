package dev.quorate.cli.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests how `cluster status` reports the RTO objective of a cluster whose members are healthy.
class ObjectivesTest {
    private static final String NAME = TrainingCluster.NAME;

    @TempDir private Path directory;

    private Shell.Result statusAfterADrill(String problem, int tookMillis) throws IOException {
        var shell = new Shell(directory.resolve("home"));
        try (var _ = TrainingCluster.serve(shell.environment(), 1)) {
            var log = shell.stateRoot().resolve("data/local-1/member/wal");
            Files.createFile(
                    Files.createDirectories(log).resolve("0000000000000000-0000000000000000.wal"));
            var cluster = shell.stateRoot().resolve("clusters").resolve(NAME);
            var spec = cluster.resolve("cluster.yaml");
            Files.writeString(spec, Files.readString(spec) + "  objectives: {rto: 10s}\n");
            Files.writeString(
                    cluster.resolve("records/last-drill.json"),
                    """
                    {"format": 1, "at": "2026-03-01T11:00:00Z", "problem": %s, "tookMillis": %d, "phases": {}, "revision": 41}
                    """
                            .formatted(problem, tookMillis));
            return shell.run("cluster", "status", NAME);
        }
    }

    @Test
    void drillSlowerThanTheRtoIsCritical() throws IOException {
        var status = statusAfterADrill("null", 10_001);

        assertThat(status.exit()).as(status.out() + status.err()).isEqualTo(4);
        assertThat(status.out())
                .contains(
                        "Status     CRITICAL: the last drill took",
                        "above the RTO objective of 10s");
        assertThat(status.err()).contains("Next: quorate dr status -c " + NAME);
    }

    /// A failed drill is reported as a warning instead.
    @ParameterizedTest
    @CsvSource({"null, 10000", "'\"keys differ\"', 10001"})
    void fastOrFailedDrillDoesNotMissTheRto(String problem, int tookMillis) throws IOException {
        var status = statusAfterADrill(problem, tookMillis);

        assertThat(status.exit()).as(status.out() + status.err()).isZero();
        assertThat(status.out()).doesNotContain("RTO objective");
    }
}

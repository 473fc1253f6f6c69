package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.TestRepository;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

class RestoreRatesTest {
    private static final String STORE = "file:///srv/backups";
    private static final Phases TOOK =
            new Phases(
                    Duration.ofMillis(40),
                    Duration.ofMillis(300),
                    Duration.ofMillis(900),
                    Duration.ofSeconds(2),
                    Duration.ofMillis(200));

    @TempDir private Path root;

    private RestoreChain route() throws Exception {
        try (var shelf = new TestRepository(root)) {
            return new RestoreChain(shelf.base(10), 10, List.of());
        }
    }

    @Test
    void usesDefaultsUntilFirstMeasurement() throws Exception {
        var before = RestoreRates.read(root).estimate(route(), STORE, 3);
        RestoreRates.read(root).learn(route(), STORE, 3, TOOK).write(root);
        var after = RestoreRates.read(root).estimate(route(), STORE, 3);

        assertThat(before.firstGuess()).isTrue();
        assertThat(after.firstGuess()).isFalse();
        assertThat(after.phases()).isEqualTo(TOOK);
    }

    @Test
    void scalesADrillOfOneMemberToThree() throws Exception {
        var rates = new RestoreRates(1, Map.of()).learn(route(), STORE, 1, TOOK);

        Phases three = rates.estimate(route(), STORE, 3).phases();

        assertThat(three.rebuild()).isEqualTo(TOOK.rebuild());
        assertThat(three.install()).isEqualTo(TOOK.install());
        assertThat(three.start()).isEqualTo(Duration.ofSeconds(4));
    }

    @Test
    void estimatesUploadsAtOneHundredMegabytesPerSecond() throws Exception {
        RestoreChain chain = route();

        assertThat(RestoreRates.upload(chain, 0)).isZero();
        assertThat(RestoreRates.upload(chain, 100_000))
                .isEqualTo(Duration.ofMillis(chain.rawBytes()));
    }

    @Test
    void countsOneCopyForEachLocalMemberAndOneForAllUploads() throws Exception {
        RestoreChain chain = route();
        var secondPerCopy = new PhaseRate(0, chain.rawBytes(), 0, 1);
        var rates = new RestoreRates(1, Map.of("install", secondPerCopy));

        assertThat(rates.estimate(chain, STORE, 1).phases().install()).isZero();
        assertThat(rates.estimate(chain, STORE, 3).phases().install()).hasSeconds(2);
        assertThat(rates.estimateInPlace(chain, STORE, 3, 0).phases().install()).hasSeconds(3);
        assertThat(rates.estimateInPlace(chain, STORE, 3, 3).phases().install()).hasSeconds(1);
    }

    /// A failing disk must not block a restore.
    @Test
    void ignoresUnreadableFile() throws Exception {
        var file = Files.writeString(root.resolve("restore-rates.json"), "");
        assertThat(RestoreRates.read(root).estimate(route(), STORE, 3).firstGuess()).isTrue();

        Files.delete(file);
        Files.createDirectory(file);
        assertThat(RestoreRates.read(root).estimate(route(), STORE, 3).firstGuess()).isTrue();
    }

    @Test
    void doesNotWriteToStateDirectoryOfNewerFormat() throws Exception {
        Files.writeString(root.resolve("instance.json"), "{\"format\": 99, \"managerUid\": \"x\"}");

        RestoreRates.read(root).learn(route(), STORE, 0, TOOK).write(root);

        assertThat(root.resolve("restore-rates.json")).doesNotExist();
    }

    @Test
    void measuresEachBackupStoreSeparately() throws Exception {
        var rates = new RestoreRates(1, Map.of()).learn(route(), STORE, 3, TOOK);

        assertThat(rates.estimate(route(), "s3://other/x", 3).firstGuess()).isTrue();
    }

    @Test
    void estimatesOnlyFetchAndRebuildForFile() throws Exception {
        var phases = new RestoreRates(1, Map.of()).estimate(route(), STORE, 0).phases();

        assertThat(phases.install()).isZero();
        assertThat(phases.start()).isZero();
        assertThat(phases.total()).isEqualTo(phases.fetch().plus(phases.rebuild()));
    }

    @Test
    void learnsThroughputFromLargeAndFixedCostFromSmallRestores() {
        var rate =
                PhaseRate.guess(5, 1e9)
                        .learn(1000, Duration.ofSeconds(1))
                        .learn(500_000_000, Duration.ofSeconds(6));

        assertThat(rate.estimate(1_000_000_000)).isEqualTo(Duration.ofSeconds(11));
        assertThat(rate.measured(1_000_000_000)).isTrue();
        assertThat(PhaseRate.guess(5, 1e9).measured(1)).isFalse();
    }
}

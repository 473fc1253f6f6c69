package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Tests that the verdict of `dr rescue` is never better than the truth, and that its diagnosis
/// quotes the error that etcd prints.
class RescueVerdictIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path scratch;

    static Stream<Arguments> cases() {
        return Stream.of(Workload.YOUNG, Workload.AGED, Workload.DEFRAG)
                .flatMap(workload ->
                        Stream.of(Damage.values()).map(kind -> arguments(workload, kind)));
    }

    /// A start of etcd can write to the files after these kinds of damage.
    @ParameterizedTest
    @EnumSource(names = {"DB_LOST_WRITE", "DB_RESET", "DB_MISSING", "WAL_TORN"})
    void givesTrueVerdictAfterFiveFailedStarts(Damage kind) throws Exception {
        expectTrueVerdictAfterStarts(Workload.AGED, kind);
    }

    @Tag("explore")
    @ParameterizedTest
    @MethodSource("cases")
    void givesTrueVerdictAfterFailedStartsWithEachWorkload(Workload workload, Damage kind)
            throws Exception {
        expectTrueVerdictAfterStarts(workload, kind);
    }

    private void expectTrueVerdictAfterStarts(Workload workload, Damage kind) throws Exception {
        var directory = DamagedDirectory.of(KilledCluster.of(workload, "3.6.18"), scratch, kind);
        var output = Optional.<String>empty();
        for (var start = 0; start < 5; start++) {
            output = directory.failedStart();
        }

        var rescue = Rescue.of(directory);

        if (kind == Damage.WAL_TORN && output.isEmpty()) {
            // etcd has cut off the torn tail and continued the log from there.
            rescue.expectRecordsAt(rescue.served().revision());
        } else {
            expectTrueVerdicts(directory, rescue);
        }
        output.ifPresent(text -> expectQuote(directory, diagnose(directory), text));
    }

    @ParameterizedTest
    @EnumSource(names = {"DB_ZERO_PAGES", "DB_BRANCH", "DB_TRUNCATED", "DB_MISSING"})
    void givesTrueVerdictIfConflictsWereNotRetried(Damage kind) throws Exception {
        var directory =
                DamagedDirectory.of(KilledCluster.of(Workload.CONFLICTS, "3.6.18"), scratch, kind);

        expectTrueVerdicts(directory, Rescue.of(directory));
    }

    static Stream<Arguments> versionsAndKinds() {
        return EtcdTestBinaries.SUPPORTED.stream()
                .flatMap(version ->
                        Stream.of(Damage.values()).map(kind -> arguments(version, kind)));
    }

    @ParameterizedTest
    @EnumSource
    void quotesTheErrorOfEtcd(Damage kind) throws Exception {
        expectErrorQuoted("3.6.18", kind);
    }

    @Tag("explore")
    @ParameterizedTest
    @MethodSource("versionsAndKinds")
    void quotesTheErrorOfEachVersion(String version, Damage kind) throws Exception {
        expectErrorQuoted(version, kind);
    }

    private void expectErrorQuoted(String version, Damage kind) throws Exception {
        var directory =
                DamagedDirectory.of(KilledCluster.of(Workload.AGED, version), scratch, kind);
        var diagnosis = diagnose(directory);

        directory.failedStart().ifPresent(output -> expectQuote(directory, diagnosis, output));
    }

    /// `-Dtests.seed=N` sets the first seed, and `-Drescue.seeds=N` the number of seeds.
    static LongStream seeds() {
        return LongStream.iterate(Long.getLong("tests.seed", 1), seed -> seed + 1)
                .limit(Long.getLong("rescue.seeds", 40));
    }

    @Tag("explore")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void givesTrueVerdictForRandomDamage(long seed) throws Exception {
        expectTrueVerdictForSeed(seed);
    }

    /// Add each seed that has failed. The first two cover [Workload#MIXED], which no other test
    /// uses.
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {4, 9})
    void givesTrueVerdictForRecordedSeeds(long seed) throws Exception {
        expectTrueVerdictForSeed(seed);
    }

    /// A seed selects the damage. The order of concurrent writes, and with it the pages, can differ
    /// between runs, so a failed test keeps its directory.
    private void expectTrueVerdictForSeed(long seed) throws Exception {
        // The first numbers of Random are almost the same for consecutive seeds.
        var random = new Random(new SplittableRandom(seed).nextLong());
        var cluster =
                KilledCluster.of(
                        Workload.values()[Math.floorMod(seed, Workload.values().length)], "3.6.18");
        var directory =
                DamagedDirectory.of(
                        cluster,
                        0,
                        scratch,
                        random,
                        Damage.sample(List.of(Damage.values()), random.nextInt(1, 4), random));
        try {
            expectTrueVerdicts(directory, Rescue.of(directory));
        } catch (AssertionError e) {
            throw new AssertionError(
                    "-Dtests.seed=%d -Drescue.seeds=1: %s".formatted(seed, e.getMessage()), e);
        }
    }

    private static void expectTrueVerdicts(DamagedDirectory directory, Rescue cautious)
            throws Exception {
        if (cautious.expectTrueVerdict().verdict().equals("doubtful")) {
            Rescue.of(directory, "--include-doubtful").expectTrueVerdict();
        }
    }

    private JsonNode diagnose(DamagedDirectory directory) {
        return Rescue.command(scratch, directory.path(), "--dry-run", "-o", "json")
                .expect(0)
                .json()
                .path("damage");
    }

    private static void expectQuote(DamagedDirectory directory, JsonNode diagnosis, String output) {
        var quotes =
                diagnosis
                        .valueStream()
                        .flatMap(finding -> finding.path("etcdErrors").valueStream())
                        .map(JsonNode::asString);
        assertThat(quotes)
                .as("errors quoted for %s in %s%netcd printed:%n%s", directory, diagnosis, output)
                .anyMatch(output::contains);
    }
}

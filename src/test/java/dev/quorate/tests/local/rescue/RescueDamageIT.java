package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/// Tests what `dr rescue` recovers from each kind of damage, before etcd has tried to start.
class RescueDamageIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path scratch;

    @ParameterizedTest
    @EnumSource
    void recoversFromEachKindOfDamage(Damage kind) throws Exception {
        expectRecovery(Workload.AGED, "3.6.18", kind);
    }

    @ParameterizedTest
    @CsvSource({"YOUNG, DB_MISSING", "YOUNG, DB_ZERO_PAGES", "DEFRAG, DB_BRANCH"})
    void recoversWithAWholeLogOrWithoutStalePages(Workload workload, Damage kind) throws Exception {
        expectRecovery(workload, "3.6.18", kind);
    }

    static Stream<String> otherVersions() {
        return EtcdTestBinaries.SUPPORTED.stream().filter(version -> !version.startsWith("3.6"));
    }

    /// Each kind gives the replay another base: a tree without meta pages, an old tree, surviving
    /// pages, or none.
    @ParameterizedTest
    @MethodSource("otherVersions")
    void readsTheFilesOfEachMinorVersion(String version) throws Exception {
        for (var kind :
                List.of(
                        Damage.DB_META,
                        Damage.DB_ROLLBACK,
                        Damage.DB_ZERO_PAGES,
                        Damage.DB_MISSING)) {
            expectRecovery(Workload.AGED, version, kind);
        }
    }

    static Stream<Arguments> cases() {
        return EtcdTestBinaries.SUPPORTED.stream()
                .flatMap(version ->
                        (version.startsWith("3.6")
                                        ? Stream.of(Workload.YOUNG, Workload.AGED, Workload.DEFRAG)
                                        : Stream.of(Workload.AGED))
                                .flatMap(workload ->
                                        Stream.of(Damage.values())
                                                .map(kind -> arguments(workload, version, kind))));
    }

    @Tag("explore")
    @ParameterizedTest
    @MethodSource("cases")
    void recoversOnEachVersionAndWorkload(Workload workload, String version, Damage kind)
            throws Exception {
        expectRecovery(workload, version, kind);
    }

    private void expectRecovery(Workload workload, String version, Damage kind) throws Exception {
        var directory = DamagedDirectory.of(KilledCluster.of(workload, version), scratch, kind);
        var rescue = Rescue.of(directory);
        switch (kind) {
            case DB_LOST_WRITE, DB_META, DB_ROLLBACK, SNAP_EMPTY -> rescue.expect("exact");
            case WAL_CRC -> assertThat(rescue.expect("exact").findings()).contains("log-damaged");
            case DB_BITFLIP ->
                    rescue.expectTrueVerdict()
                            .expectKeys(List.copyOf(directory.cluster().truth().keys().keySet()));
            case WAL_TORN -> {
                assertThat(rescue.expect("exact-to-revision").findings()).contains("log-torn");
                // At most five entries are cut off, and an entry makes at most one revision.
                assertThat(directory.cluster().truth().revision() - rescue.served().revision())
                        .isBetween(0L, 5L);
            }
            case DB_BRANCH, DB_RESET, DB_ZERO_PAGES, DB_TRUNCATED, DB_MISSING -> {
                if (workload == Workload.YOUNG) {
                    rescue.expect("exact");
                } else {
                    expectSalvage(directory, kind, rescue);
                }
            }
        }
    }

    private static void expectSalvage(DamagedDirectory directory, Damage kind, Rescue cautious)
            throws Exception {
        var verdicts =
                switch (kind) {
                    case DB_BRANCH -> new String[] {"doubtful", "partial"};
                    case DB_RESET -> new String[] {"exact", "doubtful", "partial"};
                    default -> new String[] {"partial"};
                };
        var required =
                directory.keysOnPagesOrAfter(
                        switch (kind) {
                            case DB_BRANCH -> 0;
                            case DB_RESET, DB_ZERO_PAGES -> directory.firstLoggedRevision() - 1;
                            default -> directory.earliestAnchor();
                        });
        var doubtful = cautious.expect(verdicts).report().at("/doubtful/keyCount").asInt();
        var complete =
                doubtful == 0
                        ? cautious
                        : Rescue.of(directory, "--include-doubtful").expect(verdicts);
        complete.expectNoStaleKey().expectKeys(required);
        assertThat(complete.served().keys().size() - cautious.served().keys().size())
                .as("doubtful keys of %s", cautious)
                .isEqualTo(doubtful);

        var lost = complete.report().path("lost");
        var truth = directory.cluster().truth().keys();
        complete.expectNone(
                "lost outside the reported revisions",
                truth.values().stream()
                        .filter(pair ->
                                !complete.served().keys().containsKey(pair.getKey().toStringUtf8()))
                        .filter(pair ->
                                lost.path("revisions")
                                        .valueStream()
                                        .noneMatch(range ->
                                                range.path("from").asLong() <= pair.getModRevision()
                                                        && pair.getModRevision()
                                                                <= range.path("to").asLong()))
                        .map(pair -> pair.getKey().toStringUtf8())
                        .toList());
        for (var key : lost.path("keys")) {
            var name = key.path("key").asString();
            assertThat(complete.missing()).as("missing keys of %s", complete).contains(name);
            assertThat(key.path("object").asString())
                    .isEqualTo(
                            name.replaceAll("/registry/(.+)/(.+)/(.+)", "$1/$3 in namespace $2"));
        }
    }

    @Test
    void recoversMoreFromThreeMembersThanFromEachAlone() throws Exception {
        var cluster = KilledCluster.of(Workload.AGED, "3.6.18", 3);
        var kinds =
                List.of(
                        List.of(Damage.DB_ZERO_PAGES, Damage.WAL_TORN),
                        List.of(Damage.DB_ZERO_PAGES, Damage.DB_META),
                        List.of(Damage.DB_ZERO_PAGES, Damage.DB_TRUNCATED));
        var members = new ArrayList<DamagedDirectory>();
        for (var i = 0; i < kinds.size(); i++) {
            members.add(
                    DamagedDirectory.of(
                            cluster, i, scratch, new Random(TestTier.seed(0) + i), kinds.get(i)));
        }

        var together =
                Rescue.of(members, "--include-doubtful")
                        .expect("exact", "doubtful", "partial")
                        .expectNoStaleKey();

        assertThat(together.served().revision()).isEqualTo(cluster.truth().revision());
        for (var member : members) {
            var alone = Rescue.of(member, "--include-doubtful").expect("partial");
            assertThat(together.missing().size())
                    .as("missing keys of %s", together)
                    .isLessThan(alone.missing().size());
        }
    }
}

package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.local.gameday.GameDay;
import dev.quorate.tests.local.gameday.Scenario;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;

/// Plays seeds of [RecoveryDay]. `-Dsimulation.recoveries=N` sets their number, and
/// `-Dtests.seed=N` the first.
@Tag("sampled")
@Tag("simulation")
class RecoverySimulationTest {
    enum Kind {
        MANAGED,
        NODES,
        PODS;

        Deployment deploy(long seed) throws IOException {
            return switch (this) {
                case MANAGED -> new Deployment(seed);
                case NODES -> Deployment.installed(seed, InstallationKind.SYSTEMD);
                case PODS -> Deployment.installed(seed, InstallationKind.STATEFULSET);
            };
        }
    }

    @Test
    @Tag("seeds")
    void losesNoWriteThatASurvivorHasWhileFaultsBeginAndEnd() {

        assertThat(failures(TestTier.seeds("simulation.recoveries", 1, 2, 8, 200), Kind.MANAGED))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"NODES", "PODS"})
    @Tag("seeds")
    void adoptedClusterLosesNoWriteThatASurvivorHas(Kind kind) {
        assertThat(failures(TestTier.seeds("simulation.recoveries", 1, 2, 8, 200), kind)).isEmpty();
    }

    private static List<String> failures(List<Long> seeds, Kind kind) {
        return seeds.stream()
                .gather(
                        Gatherers.mapConcurrent(
                                Runtime.getRuntime().availableProcessors(),
                                (Long seed) -> failureOf(seed, kind)))
                .flatMap(Optional::stream)
                .toList();
    }

    /// `PlantedServiceBugsTest` relies on these seeds. In the first, members accept writes after
    /// the plan. In the second, they serve behind a blocked client port.
    @Test
    void seedsWithAHiddenQuorumPass() {
        assertThat(failureOf(28, Kind.MANAGED)).isEmpty();
        assertThat(failureOf(23, Kind.MANAGED)).isEmpty();
    }

    /// With this seed, the member that an interrupted `--from` names loses its disk.
    @Test
    void lossOfTheNamedSourceLeavesAWayForward() {
        assertThat(failureOf(306_695_592, Kind.MANAGED)).isEmpty();
    }

    /// With these seeds, two emptied members bootstrap again beside a survivor.
    @Test
    void logsOfARepeatedBootstrapAreNoMajority() {
        assertThat(failureOf(50_033, Kind.NODES)).isEmpty();
        assertThat(failureOf(50_018, Kind.PODS)).isEmpty();
    }

    /// With these seeds, all members bootstrap again, and pass the revision of the last backup.
    @Test
    void emptyClusterIsNotPreferredToTheBackups() {
        assertThat(failureOf(70_921, Kind.NODES)).isEmpty();
        assertThat(failureOf(70_102, Kind.PODS)).isEmpty();
    }

    /// With this seed, an emptied unit runs beside a stopped one that lacks the last write.
    @Test
    void emptiedUnitDoesNotElectAMemberThatIsBehind() {
        assertThat(failureOf(70_548, Kind.NODES)).isEmpty();
    }

    /// With this seed, the survivor refills two emptied members while the prompt waits.
    @Test
    void logsThatAppearAfterThePlanAreNoMajority() {
        assertThat(failureOf(80_423, Kind.NODES)).isEmpty();
    }

    /// With this seed, a survivor that is behind refills two emptied members between two commands.
    @Test
    void resultDoesNotDenyALossBeforeTheCommand() {
        assertThat(failureOf(80_610, Kind.NODES)).isEmpty();
    }

    /// With this seed, the manager loses its state after the swap, and the members then serve.
    @Test
    void restoreThatOnlyTheHostsKnowIsResumedInsteadOfUndone() {
        assertThat(failureOf(70_352, Kind.NODES)).isEmpty();
    }

    /// Returns the first line of the failure, and saves its transcript.
    private static Optional<String> failureOf(long seed, Kind kind) {
        try (Deployment deployment = kind.deploy(seed)) {
            Scenario setUp = Scenario.setUpOnly(seed % 2 == 0, seed % 3 == 0);
            try (GameDay day = deployment.create(setUp)) {
                new RecoveryDay(new Story(deployment, day), seed).play();
                return Optional.empty();
            } catch (Exception | AssertionError | Violation failed) {
                return Optional.of(
                        "%s, or replay with -Dtests.seed=%d -Dsimulation.recoveries=1"
                                .formatted(
                                        deployment.saveFailure(
                                                "recovery-%s-%d".formatted(kind, seed),
                                                setUp,
                                                failed),
                                        seed));
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}

package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.OpenFault.EXPIRED_PEER_CERTIFICATES;
import static dev.quorate.tests.simulation.OpenFault.FULL_DATABASE;
import static dev.quorate.tests.simulation.OpenFault.FULL_DISK;
import static dev.quorate.tests.simulation.OpenFault.LOST_MEMBER;
import static dev.quorate.tests.simulation.OpenFault.REJECTED_LOGIN;
import static dev.quorate.tests.simulation.OpenFault.STORE_DOWN;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import tools.jackson.databind.JsonNode;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Plays game days with two faults that both stay open. The operator runs the first step that
/// status prints, which must not be refused, and repeats that until neither fault is left.
@Tag("simulation")
class TwoFaultsSimulationTest {
    private static final int ROUNDS_MAX = 6;

    /// Longer than the daemon takes to notice that the store is down.
    private static final int STORE_PROBE_SECONDS = 15;

    /// The conditions of the faults. Others, such as an old backup, do not keep the operator busy.
    private static final Set<String> SYMPTOMS =
            Set.of(
                    "Alarm",
                    "MemberUnhealthy",
                    "MembersMissing",
                    "CertificateInvalid",
                    "DiskFull",
                    "StoreUnreachable",
                    "BackupsDenied");

    static List<Arguments> managedPairs() {
        if (TestTier.current().isThorough()) {
            return pairsOf(List.of(OpenFault.values()));
        }
        return List.of(
                arguments(FULL_DATABASE, LOST_MEMBER),
                arguments(FULL_DATABASE, REJECTED_LOGIN),
                arguments(EXPIRED_PEER_CERTIFICATES, FULL_DISK));
    }

    /// The owner restarts a crashed member. Status inspects no node, and the model's daemon does
    /// not probe the store of an adopted cluster.
    static List<Arguments> adoptedPairs() {
        if (TestTier.current().isThorough()) {
            return pairsOf(
                    List.of(FULL_DATABASE, LOST_MEMBER, EXPIRED_PEER_CERTIFICATES, REJECTED_LOGIN));
        }
        return List.of(arguments(LOST_MEMBER, EXPIRED_PEER_CERTIFICATES));
    }

    private static List<Arguments> pairsOf(List<OpenFault> faults) {
        var pairs = new ArrayList<Arguments>();
        for (int first = 0; first < faults.size(); first++) {
            for (OpenFault second : faults.subList(first + 1, faults.size())) {
                pairs.add(arguments(faults.get(first), second));
            }
        }
        return pairs;
    }

    @ParameterizedTest
    @MethodSource("managedPairs")
    void firstStepForAManagedClusterIsNeverRefused(OpenFault first, OpenFault second)
            throws IOException {
        Story.play(story -> {
            if (first == STORE_DOWN || second == STORE_DOWN) {
                // Only the daemon probes the store. It must leave the other fault open.
                story.run("cluster pause --reason test").expect(0);
                story.deployment.manager.startDaemon();
            }
            play(story.deployment, first, second);
            story.deployment.application.verify();
        });
    }

    @ParameterizedTest
    @MethodSource("adoptedPairs")
    void firstStepForAnAdoptedClusterIsNeverRefused(OpenFault first, OpenFault second)
            throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("backup now").expect(0);
                    play(story.deployment, first, second);
                });
    }

    private static void play(Deployment deployment, OpenFault first, OpenFault second)
            throws IOException, InterruptedException {
        Map<OpenFault, Closeable> cures = new EnumMap<>(OpenFault.class);
        cures.put(first, first.open(deployment));
        cures.put(second, second.open(deployment));

        for (int round = 0; round < ROUNDS_MAX; round++) {
            deployment.pass(STORE_PROBE_SECONDS);
            JsonNode status =
                    deployment.manager.run(AdoptedStory.words("cluster status -o json")).json();
            if (status.path("conditions").findValuesAsString("reason").stream()
                    .noneMatch(SYMPTOMS::contains)) {
                assertThat(round).as("rounds with a reported fault").isPositive();
                assertThat(deployment.serving()).hasSize(3);
                return;
            }
            follow(RemedyJson.text(status.path("next")), deployment, cures);
        }
        fail("a fault is left after %d rounds".formatted(ROUNDS_MAX));
    }

    /// Takes the first step that changes something. A step that only shows something may precede
    /// it.
    static void follow(String advice, Deployment deployment, Map<OpenFault, Closeable> cures)
            throws IOException, InterruptedException {
        for (String line : advice.lines().toList()) {
            deployment.manager.log("advice: " + line);
            Optional<OpenFault> cured =
                    cures.keySet().stream()
                            .filter(fault ->
                                    !fault.manualStep.isEmpty() && line.contains(fault.manualStep))
                            .findFirst();
            if (cured.isPresent()) {
                Objects.requireNonNull(cures.remove(cured.get())).close();
                return;
            }
            if (line.startsWith("quorate ") && applies(line)) {
                String command = line.replaceFirst("^quorate ", "").replaceFirst("  #.*", "");
                assertThat(deployment.manager.run(List.of(command.split(" "))).err())
                        .as(line)
                        .doesNotContain("error: ");
                return;
            }
        }
        fail("no step changes anything: " + advice);
    }

    /// The log tells the operator that an adopted member has lost its data, and is not only
    /// stopped. A copy of the spec only prepares the step after it.
    private static boolean applies(String line) {
        return !line.startsWith("quorate member logs")
                && !line.startsWith("quorate cluster spec")
                && !line.startsWith("quorate cluster top")
                && !line.endsWith("# if etcd is stopped");
    }
}

package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.wiring.Services;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Checks on the model that an adoption, `cluster take-over` and `dr recover-manager` make the same
/// checks.
@Tag("simulation")
class TakeoverScenariosTest {
    private static final String ANOTHER_MANAGER = "another manager changed cluster";
    private static final String STATE_CHANGED = "changed after this plan was made";

    private interface Action {
        void run() throws IOException;
    }

    /// An adopted cluster whose manager has claimed the nodes, and has taken a backup.
    private static void playAdopted(AdoptedStory.Script script) throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("cluster take-over").expect(0);
                    story.run("backup now").expect(0);
                    script.play(story);
                });
    }

    private static StoredClusterState state(ModelManager machine) {
        return new StoredClusterState(machine.stateRoot().resolve("clusters/prod"));
    }

    /// Returns the command that continues the backups of the manager's current key.
    private static String adoption(AdoptedStory story) throws IOException {
        return "cluster adopt --store file://%s --trust %s"
                .formatted(
                        story.deployment.store(),
                        state(story.manager).openPki().signer().verifyingKey().fingerprint());
    }

    private static void atPrompt(ModelManager machine, Action action) {
        machine.atEachStep((_, prompt) -> {
            if (prompt) {
                machine.atEachStep((_, _) -> {});
                action.run();
            }
        });
    }

    /// Signs a later token with the manager's key, as a copy of its state would.
    private static void publishLaterToken(Deployment deployment, StoredClusterState state)
            throws IOException {
        FencingToken own = new ClaimState(state).current().token();
        var settings =
                new SettingsVersion(9, "abcdef", own.settings().cas(), own.settings().recipients());
        var stored =
                new StoreClaims.Stored(
                        state.record().uid(),
                        new FencingToken(own.claim(), settings),
                        Files.readString(state.specFile()));
        ManagerDay.put(
                Map.of(
                        deployment.store().resolve("prod/claim.json"),
                        SignedJson.write(stored, state.openPki().signer())));
    }

    /// Gives the nodes settings that the store lacks, with the same recipients.
    private static void changeSettingsWithoutTheStore(AdoptedStory story) throws Exception {
        new ClaimState(state(story.manager)).advance();
        try (var _ = story.deployment.unmountStore()) {
            story.run("cluster take-over").expect(3);
        }
    }

    private static List<Runnable> cutNodes(AdoptedStory story) {
        return Stream.of(1, 2, 3).map(story.site::cutManagement).toList();
    }

    @Test
    void adoptionDeposesTheEarlierManagerAndNamesTheNodesThatItCannotCompare() throws IOException {
        playAdopted(story -> {
            String adopt = adoption(story);
            Claim earlier = story.site.token(2).orElseThrow().claim();
            story.manager.loseState();
            var _ = story.site.cutManagement(1);

            assertThat(story.run(adopt).expect(0).err()).contains("not compared with host h1");

            assertThat(story.site.token(2).orElseThrow().claim().replaces(earlier)).isTrue();
        });
    }

    @Test
    void adoptionRefusesNewerSettingsOnANodeEvenAfterItHasBecomeUnreachable() throws IOException {
        playAdopted(story -> {
            String adopt = adoption(story);
            changeSettingsWithoutTheStore(story);
            FencingToken earlier = story.site.token(1).orElseThrow();
            story.manager.loseState();

            assertThat(story.run(adopt).expect(6).err())
                    .contains(
                            "are outdated: host h",
                            "cluster take-over -c prod --override newer-settings");
            List<Runnable> repairs = cutNodes(story);
            assertThat(story.run(adopt).expect(6).err()).contains("are outdated: host h");
            repairs.forEach(Runnable::run);
            assertThat(story.site.token(1)).contains(earlier);

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);
            story.run("backup now").expect(0);
            assertThat(story.site.token(1).orElseThrow().claim().replaces(earlier.claim()))
                    .isTrue();
        });
    }

    @Test
    void adoptionRemembersTheTokensThatTheReplacedStateHasSeen() throws IOException {
        playAdopted(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.manager.copyState(copy);
            story.run("certs rotate-signing-key").expect(0);
            String adopt = adoption(story);
            changeSettingsWithoutTheStore(story);
            story.manager.rollBackState(copy);
            var _ =
                    new ClaimState(state(story.manager))
                            .compare(
                                    List.of(
                                            ObservedToken.onHost(
                                                    "h1", story.site.token(1).orElseThrow())));
            var _ = cutNodes(story);

            assertThat(story.run(adopt).expect(6).err()).contains("are outdated: host h1");
        });
    }

    @Test
    void outdatedStateWithARotatedKeyCannotTakeOverByAdoptingAgain() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("backup now").expect(0);
                    story.run("certs rotate-signing-key").expect(0);
                    publishLaterToken(story.deployment, state(story.manager));

                    assertThat(story.run(adoption(story)).expect(6).err())
                            .contains("are outdated: the backup store");

                    assertThat(story.site.token(1)).isEmpty();
                });
    }

    @Test
    void adoptionClaimsTheNodesOnlyUnderTheOperationLock() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("backup now").expect(0);
                    story.run("certs rotate-signing-key").expect(0);

                    var colleague =
                            new Services(
                                    Map.of("QUORATE_HOME", story.manager.stateRoot().toString()),
                                    new ModelPorts(story.deployment, "colleague").ports());
                    try (Cluster cluster = colleague.clusters().open(Deployment.CLUSTER);
                            var _ =
                                    cluster.lock(
                                            Role.OPERATION,
                                            "member restart",
                                            "colleague",
                                            Duration.ZERO)) {
                        assertThat(story.run(adoption(story)).err())
                                .contains("member restart", "has not taken it over");
                    }
                    assertThat(story.site.token(1)).isEmpty();

                    story.run(adoption(story)).expect(0);
                    assertThat(story.site.token(1)).isPresent();
                });
    }

    @Test
    void adoptionRefusesIfTheStoreOrTheStateChangesDuringThePrompt() throws IOException {
        playAdopted(story -> {
            ModelManager machine = story.manager;
            Path copy = story.deployment.root.resolve("copy");
            machine.copyState(copy);
            story.run("certs rotate-signing-key").expect(0);
            String adopt = adoption(story);
            machine.copyState(story.deployment.deposed.stateRoot());
            machine.rollBackState(copy);
            String uid = state(machine).record().uid();

            atPrompt(machine, () -> new ClaimState(state(machine)).advance());
            assertThat(story.run(adopt).err()).contains(STATE_CHANGED);
            atPrompt(
                    machine,
                    () -> publishLaterToken(story.deployment, state(story.deployment.deposed)));
            assertThat(story.run(adopt).err()).contains(ANOTHER_MANAGER);

            assertThat(state(machine).record().uid()).isEqualTo(uid);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void takeoverRefusesIfAnotherManagerActsDuringThePrompt(boolean fromEscrow) throws IOException {
        Story.play(story -> {
            Deployment deployment = story.deployment;
            deployment.manager.copyState(deployment.deposed.stateRoot());
            if (fromEscrow) {
                deployment.manager.loseState();
            }
            atPrompt(
                    deployment.manager,
                    () -> publishLaterToken(deployment, state(deployment.deposed)));

            assertThat(
                            story.run(fromEscrow ? story.day.recoverManager() : "cluster take-over")
                                    .err())
                    .contains(ANOTHER_MANAGER, "Nothing was changed");

            assertThat(deployment.site.token(1).orElseThrow().claim()).isEqualTo(Claim.FIRST);
        });
    }

    @Test
    void recoveryKeepsAStateThatChangesDuringThePrompt() throws IOException {
        Story.play(story -> {
            ModelManager machine = story.deployment.manager;
            Path copy = story.deployment.root.resolve("copy");
            machine.copyState(copy);
            story.run("certs rotate-signing-key").expect(0);
            story.day.saveFingerprint();
            machine.rollBackState(copy);
            atPrompt(machine, () -> new ClaimState(state(machine)).advance());

            assertThat(story.run(story.day.recoverManager()).err())
                    .contains(STATE_CHANGED)
                    .doesNotContain("Moved the outdated state");
        });
    }

    @Test
    void takeoverOnAMachineThatOnlyRestoresKeepsASpecThatChangesDuringThePrompt()
            throws IOException {
        playAdopted(story -> {
            StoredClusterState state = state(story.manager);
            new ClaimState(state).inheritNextToken(ClaimRecord.Role.RESTORE_ONLY);
            String changed = Files.readString(state.specFile()).replace("127.0.0.3", "127.0.0.4");
            atPrompt(story.manager, () -> Files.writeString(state.specFile(), changed));

            assertThat(story.run("cluster take-over" + ManagerDay.GO_BACK).err())
                    .contains(STATE_CHANGED);

            assertThat(state.specFile()).hasContent(changed);
        });
    }
}

package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.local.gameday.Site;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Checks on the model that one manager is in charge, and that no retired setting returns.
@Tag("simulation")
class ManagerScenariosTest {
    private static Optional<FencingToken> tokenOn(Story story, int host) {
        return story.deployment.site.token(host);
    }

    private static Path copyState(Story story) throws IOException {
        Path copy = story.deployment.root.resolve("copy");
        story.deployment.manager.copyState(copy);
        return copy;
    }

    @Test
    void returningManagerChangesNothingAddsBackupsAndCanBeRetired() throws IOException {
        Story.play(story -> {
            var day = new ManagerDay(story);
            day.replaceManager();
            story.run("member stop prod-2").expect(0);

            story.deployment.deposed.startDaemon();
            story.deployment.pass(60);

            assertThat(story.deployment.serving()).containsExactly(1, 3);
            assertThat(day.onOldMachine("cluster status").expect(4).toString())
                    .contains("the manager on ", "quorate cluster forget -c prod");
            day.onOldMachine("member start").expect(6);
            String id = day.onOldMachine("backup now --wait -o json").json().path("id").asString();
            story.run("backup hold " + id).expect(0);
            day.onOldMachine("backup release " + id).expect(6);
            story.deployment.deposed.killDaemon();
            story.run("cluster forget").expect(6);
            day.onOldMachine("cluster forget").expect(0);
            day.onOldMachine("cluster status").expect(5);
        });
    }

    @Test
    void replacedManagerTakesNoBackupForARetiredRecipient() throws IOException {
        Story.play(story -> {
            var day = new ManagerDay(story);
            day.replaceManager();
            day.change(ManagerDay.Change.RECIPIENTS);

            assertThat(day.onOldMachine("backup now").expect(6).err())
                    .contains("outdated recipients");
        });
    }

    @Test
    void takeoverNeedsNoMajorityAndNoStoreAndClaimsBothLater() throws IOException {
        Story.play(story -> {
            List<Runnable> powerOn = Stream.of(1, 2).map(story.deployment.site::powerOff).toList();
            Path stored = story.deployment.store().resolve("prod/claim.json");
            try (var _ = story.deployment.unmountStore()) {
                assertThat(story.run("cluster take-over").expect(3).err())
                        .contains(
                                "not compared with host h1", "not compared with the backup store");
            }
            Claim claim = tokenOn(story, 3).orElseThrow().claim();
            assertThat(tokenOn(story, 1).orElseThrow().claim()).isEqualTo(Claim.FIRST);

            story.run("cluster pause --reason test").expect(0);
            story.deployment.manager.startDaemon();
            powerOn.forEach(Runnable::run);
            story.deployment.pass(30);

            assertThat(claim.number()).isEqualTo(1);
            assertThat(tokenOn(story, 1).orElseThrow().claim()).isEqualTo(claim);
            assertThat(stored).content().contains(claim.id());
        });
    }

    @Test
    void dryRunsAndRestoresElsewhereNeitherMakeNorNeedAClaim() throws IOException {
        Story.play(story -> {
            var day = new ManagerDay(story);
            day.replaceManager();
            Optional<FencingToken> before = tokenOn(story, 1);

            day.onOldMachine("cluster take-over --dry-run").expect(0);
            day.onOldMachine(story.day.recoverManager() + " --dry-run").expect(0);
            day.onOldMachine(
                            "restore run --latest --to-file "
                                    + story.deployment.root.resolve("out.db")
                                    + story.day.identity())
                    .expect(0);

            assertThat(tokenOn(story, 1)).isEqualTo(before);
            story.run("member restart prod-1").expect(0);
        });
    }

    @Test
    void daemonReplacesAMemberOnlyIfAMajorityOfHostsConfirmsIt() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            List<Runnable> repairs =
                    Stream.of(1, 2).map(story.deployment.site::cutManagement).toList();
            story.deployment.wipe(3, false);
            story.deployment.pass(120);

            assertThat(story.run("cluster history").out()).contains("CLAIM_UNCONFIRMED");
            assertThat(story.deployment.serving()).containsExactly(1, 2);

            repairs.forEach(Runnable::run);
            story.deployment.pass(60);
            assertThat(story.deployment.serving()).hasSize(3);
        });
    }

    @Test
    void forgedSuccessorStopsDeletionsButNeitherBackupsNorRepairs() throws IOException {
        Story.play(story -> {
            VerifyingKey key =
                    ClusterPki.open(story.deployment.home().resolve("clusters/prod/pki"))
                            .signer()
                            .verifyingKey();
            Path forged =
                    story.deployment
                            .store()
                            .resolve(new RepositoryLayout("prod").succession(key).text());
            Files.createDirectories(forged.resolveSibling(""));
            Files.writeString(forged, "forged");

            String id = story.run("backup now -o json").json().path("id").asString();
            story.expect("critical", "UnknownSuccessor");
            story.run("backup hold " + id).expect(0);
            story.run("backup release " + id).expect(6);
            story.deployment.wipe(1, false);
            story.run("cluster apply").expect(0);

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);
            story.run("backup release " + id).expect(0);
            story.expect("healthy");
        });
    }

    @Test
    void stateFromBeforeAKeyRotationDoesNotRecoverOldDataAfterAllHostsAreLost() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            new ManagerDay(story).change(ManagerDay.Change.ROTATE_KEY);
            story.deployment.pass(5);
            Set<String> backedUp = Set.copyOf(story.keys());
            story.backUp();
            story.deployment.manager.rollBackState(copy);
            // A spare would still have its record of the newer settings.
            Deployment.HOSTS.forEach(story.deployment::lose);

            assertThat(story.run("dr recover-quorum").expect(6).err())
                    .containsIgnoringWhitespaces("with a new signing key")
                    .contains("dr recover-manager");
            assertThat(story.run("dr recover-quorum --from backup --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces("newer backups may have them")
                    .doesNotContain("not backed up");
            assertThat(story.deployment.serving()).isEmpty();

            story.run(story.day.recoverManager()).expect(0);
            story.run("dr recover-quorum").expect(0);
            assertThat(story.keys()).containsAll(backedUp);
        });
    }

    @Test
    void replacedManagerCannotRotateTheSigningKey() throws IOException {
        Story.play(story -> {
            var day = new ManagerDay(story);
            day.replaceManager();

            assertThat(day.onOldMachine("certs rotate-signing-key").expect(6).err())
                    .contains("has taken over");
        });
    }

    @Test
    void takeoverEndorsesNothingThatARetiredKeyHasSigned() throws IOException {
        Story.play(story -> {
            String earlier = story.run("backup now -o json").json().required("id").asString();
            Path copy = copyState(story);
            story.run("certs rotate-signing-key").expect(0);
            story.deployment.manager.rollBackState(copy);
            story.deployment.pass(3);
            String later = story.run("backup now -o json").json().required("id").asString();

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);

            assertThat(story.run("backup list").out()).contains(earlier).doesNotContain(later);
            story.run("backup now").expect(0);
        });
    }

    @Test
    void recoveryReplacesAnOutdatedStateThatWasNeverCompared() throws IOException {
        Story.play(story -> {
            Path copy = copyState(story);
            story.run("cluster scale 5").expect(0);
            story.deployment.manager.rollBackState(copy);

            assertThat(story.run(story.day.recoverManager()).expect(0).err())
                    .contains("Moved the outdated state");
        });
    }

    @Test
    void takeoverAfterALeakIgnoresTheForgedClaimAndSpec() throws IOException {
        Story.play(story -> {
            var state = new StoredClusterState(story.deployment.home().resolve("clusters/prod"));
            String spec = Files.readString(state.specFile());
            FencingToken token =
                    FencingToken.parse("7:abcdef:9:abcdef:abcdef:abcdef:forger").orElseThrow();
            String forgedSpec = Files.readString(story.spec(own -> own.withMembers(1)));
            byte[] forged =
                    SignedJson.write(
                            new StoreClaims.Stored(state.record().uid(), token, forgedSpec),
                            state.openPki().signer());
            ManagerDay.put(Map.of(story.deployment.store().resolve("prod/claim.json"), forged));
            String leak = " --leaked-since 2020-01-01T00:00:00Z";

            assertThat(story.run("certs rotate-signing-key" + leak).expect(6).err())
                    .contains("cluster take-over -c prod" + leak);
            assertThat(story.run("cluster take-over" + leak).expect(0).err())
                    .contains("dr recover-manager")
                    .doesNotContain("new CAs");

            assertThat(state.specFile()).hasContent(spec);
            story.backUp();
            story.expect("healthy");
        });
    }

    @Test
    void quorumRecoveryRefusesACopyFromBeforeARotation() throws IOException {
        Story.play(story -> {
            Path copy = copyState(story);
            story.day.take(Scenario.Step.ROTATE_CA);
            story.deployment.manager.rollBackState(copy);
            story.day.strike(
                    new Scenario.Disaster(Scenario.Kind.ALL_LOST, Scenario.Step.BACKUP, true));
            // The spare hosts have the token too.
            Site.HOSTS.forEach(story.deployment::lose);

            assertThat(story.run("dr recover-quorum").expect(6).err())
                    .contains("with other CAs", "dr recover-manager");
            story.day.recover();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void takeoverReplacesLostCas(int lostMembers) throws IOException {
        Story.play(story -> {
            Path copy = copyState(story);
            story.day.take(Scenario.Step.ROTATE_CA);
            story.deployment.manager.rollBackState(copy);
            if (lostMembers > 0) {
                story.day.strike(
                        new Scenario.Disaster(
                                Scenario.Kind.MAJORITY_LOST, Scenario.Step.BACKUP, true));
            }

            assertThat(story.run("cluster take-over").expect(6).err())
                    .contains("issues new self-signed CAs");
            assertThat(
                            story.run("cluster take-over" + ManagerDay.GO_BACK)
                                    .expect(lostMembers > 0 ? 3 : 0)
                                    .err())
                    .contains("the new CAs are self-signed", "--ca-dir DIR");

            story.day.recover();
            assertThat(story.deployment.tls.converged()).isTrue();
        });
    }

    @Test
    void newestBackupRevealsAReplayedEscrowWithoutAnyHost() throws IOException {
        Story.play(story -> {
            var day = new ManagerDay(story);
            Map<Path, byte[]> old = day.mutableObjects();
            day.change(ManagerDay.Change.RECIPIENTS);
            story.backUp();
            story.deployment.manager.loseState();
            Site.HOSTS.forEach(story.deployment::lose);
            ManagerDay.put(old);

            assertThat(story.run(story.day.recoverManager()).expect(6).err())
                    .contains("with other recipients");
            assertThat(story.deployment.home()).doesNotExist();

            story.deployment.storeAudit.allowOlderRecipients();
            assertThat(story.run(story.day.recoverManager() + ManagerDay.GO_BACK).expect(0).err())
                    .containsSubsequence(
                            "Backups    encrypted for age1",
                            "abandons newer settings",
                            "Type the cluster name");
            story.day.recover();
        });
    }

    @Test
    void rotationWaitsForTheEscrowUnlessOverriddenButARepairDoesNot() throws IOException {
        Story.play(story -> {
            try (var _ = story.deployment.unmountStore()) {
                assertThat(story.run("certs rotate-ca start").expect(6).err())
                        .contains("--override outdated-escrow");
                story.expect("healthy");

                story.run("certs rotate-ca start --override outdated-escrow --reason leak")
                        .expect(0);
                story.deployment.wipe(1, false);
                story.run("cluster apply").expect(0);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"start", "finish", "rollback"})
    void rotationSurvivesTheLossOfTheManagerAtEveryStep(String phase) throws IOException {
        int stride = TestTier.current().isThorough() ? 1 : 19;
        var killed = new AtomicBoolean(true);
        for (int effect = stride; killed.get(); effect += stride) {
            int killedAt = effect;
            Story.play(story -> {
                if (!phase.equals("start")) {
                    story.run("certs rotate-ca start").expect(0);
                }
                story.deployment.manager.plan(killedAt, ModelProgram::kill);
                killed.set(story.run("certs rotate-ca " + phase).exitCode() != 0);
                story.deployment.manager.loseState();

                story.run(story.day.recoverManager()).expect(0);
                story.day.recover();

                assertThat(story.deployment.tls.converged()).isTrue();
            });
        }
    }
}

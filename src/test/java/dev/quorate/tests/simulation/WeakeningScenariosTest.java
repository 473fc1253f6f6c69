package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;

/// Reaches weaker settings by the paths around `cluster apply`.
@Tag("simulation")
class WeakeningScenariosTest {
    private static final String WARNING =
            "this weakens the protection of cluster \"prod\": backup.retention.window 200d -> 14d";
    private static final String PRUNE = "backup prune --keep 1 --window 0s";

    @Test
    void editedSpecPrunesNothingAndStaysEncryptedUntilItIsConfirmed() throws IOException {
        Story.play(story -> {
            keepLonger(story);
            story.backUp();
            Files.writeString(
                    specFile(story),
                    withTwoWeeks(
                            SpecWriter.yaml(
                                    state(story).spec(cluster(story)).withRecipients(List.of()))));

            assertThat(isEncrypted(story.run("backup now -o json").expect(3))).isTrue();
            story.run(PRUNE).expectRefusal(6, "200d -> 14d", "quorate cluster apply -c prod");
            assertThat(story.run(PRUNE + " --dry-run").expect(6).toString()).contains("remove");
            assertThat(story.expect("degraded", "SettingsUnconfirmed").toString())
                    .contains("backups stay encrypted for age1");
            assertThat(claimFile(story)).content().contains("200d");

            story.deployment.site.kill(story.deployment.serving().getFirst());
            story.run("cluster apply --yes").expect(0);
            story.run(PRUNE).expectRefusal(6, "200d -> 14d");

            assertThat(story.run("cluster apply").expect(0).err())
                    .contains(
                            "this weakens the protection", "200d -> 14d", "Type the cluster name");

            assertThat(isEncrypted(story.run("backup now -o json").expect(0))).isFalse();
            story.run(PRUNE).expect(0);
            story.expect("healthy");
        });
    }

    @Test
    void takeoverDuringAnOutageDoesNotBringOldSettingsBack() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            keepLonger(story);
            story.deployment.manager.rollBackState(copy);

            try (Closeable _ = story.deployment.unmountStore()) {
                story.run("cluster take-over" + ManagerDay.GO_BACK).expect(3);
            }
            story.run("backup now").expect(3);

            story.run(PRUNE).expectRefusal(6, "200d -> 14d");
            assertThat(claimFile(story)).content().contains("200d");
            assertThat(story.run("cluster take-over --dry-run").err()).contains(WARNING);
        });
    }

    @Test
    void secondTakeoverLoadsTheRecipientsThatAnOutageHadHidden() throws IOException {
        Story.play(story -> {
            story.adopt();
            String first = AgeKeys.recipientOf(story.deployment.root.resolve("identity.txt"));
            String second = AgeKeys.recipientOf(story.deployment.root.resolve("recovery.txt"));
            story.run(
                            "cluster apply -f "
                                    + changedSpec(
                                            story,
                                            yaml ->
                                                    yaml.replace(
                                                            "  backup:\n",
                                                            "  backup:\n    encryption: {recipients: [%s]}\n"
                                                                    .formatted(first))))
                    .expect(0);
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster apply -f " + changedSpec(story, yaml -> yaml.replace(first, second)))
                    .expect(0);
            String newer = Files.readString(specFile(story));
            story.deployment.manager.rollBackState(copy);
            try (Closeable _ = story.deployment.unmountStore()) {
                story.run("cluster take-over").expect(3);
            }
            story.run("backup now").expectRefusal(6, "quorate cluster take-over -c prod");

            story.run("cluster take-over").expect(0);

            assertThat(specFile(story)).hasContent(newer);
            story.run("backup now").expect(0);
        });
    }

    @Test
    void outdatedStateWithoutRecipientsUsesTheSignedOnes() throws IOException {
        Story.play(story -> {
            Path encrypted =
                    Files.copy(specFile(story), story.deployment.root.resolve("encrypted.yaml"));
            story.run("cluster apply -f " + story.spec(spec -> spec.withRecipients(List.of())))
                    .expect(0);
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster apply -f " + encrypted).expect(0);
            story.deployment.manager.rollBackState(copy);

            assertThat(isEncrypted(story.run("backup now -o json").expect(3))).isTrue();
        });
    }

    @Test
    void restoreInPlaceAnnouncesAWeakerSpec() throws IOException {
        Story.play(story -> {
            keepLonger(story);
            String inPlace = story.backUp();
            Path weaker = changedSpec(story, WeakeningScenariosTest::withTwoWeeks);
            assertThat(story.run(inPlace + " --dry-run -f " + weaker).expect(0).err())
                    .contains(WARNING);
            assertThat(story.run(inPlace + " -f " + weaker).expect(0).err()).contains(WARNING);
            story.run(PRUNE).expect(0);
        });
    }

    @Test
    void damagedSettingsStopPruningUntilTheNextBackup() throws IOException {
        Story.play(story -> {
            story.backUp();
            Files.delete(claimFile(story));
            Files.writeString(claimFile(story), "{}");

            story.run(PRUNE).expectRefusal(6, "prunes nothing", "quorate backup now -c prod");
            story.run("backup now").expect(0);

            story.run(PRUNE).expect(0);
        });
    }

    @Test
    void settingsOfALeakedKeyEndWithItsRotation() throws IOException {
        Story.play(story -> {
            story.run("cluster apply -f " + story.spec(spec -> spec.withRecipients(List.of())))
                    .expect(0);
            story.backUp();
            Instant leak = SigningKeyScenariosTest.storeTime(story);
            forgeSettings(story);
            story.run(PRUNE).expectRefusal(6, "200d -> 14d");

            story.run("certs rotate-signing-key --leaked-since " + leak).expect(0);

            assertThat(isEncrypted(story.run("backup now -o json").expect(0))).isFalse();
            story.run(PRUNE).expect(0);
        });
    }

    @Test
    void confirmationReplacesForgedSettings() throws IOException {
        Story.play(story -> {
            story.backUp();
            forgeSettings(story);
            story.run(PRUNE).expectRefusal(6, "leaked-key.md");

            story.run("cluster apply").expect(0);
            story.backUp();

            story.run(PRUNE).expect(0);
        });
    }

    @Test
    void segmentInPlainTextDoesNotHoldUpTheEncryptedArchive() throws IOException {
        Story.play(story -> {
            story.run("cluster apply -f " + story.spec(spec -> spec.withRecipients(List.of())))
                    .expect(0);
            story.deployment.manager.startDaemon();
            story.deployment.pass(30);
            long archived = lastArchived(story);

            forgeSettings(story);
            story.deployment.pass(90);

            assertThat(lastArchived(story)).isGreaterThan(archived + 60);
        });
    }

    @Test
    void retentionThatGrowsDuringThePromptStopsThePrune() throws IOException {
        Story.play(story -> {
            story.backUp();
            story.deployment.manager.atEachStep((_, prompt) -> {
                if (prompt) {
                    Files.writeString(
                            specFile(story),
                            Files.readString(specFile(story))
                                    .replace("window: 14d", "window: 200d"));
                }
            });

            story.run(PRUNE).expectRefusal(9, "changed after the plan was made");

            assertThat(story.run("backup list -o json").json().path("items")).hasSize(2);
        });
    }

    private static long lastArchived(Story story) throws Exception {
        return story.run("backup status -o json")
                .json()
                .path("items")
                .valueStream()
                .mapToLong(range -> range.path("lastRevision").asLong())
                .max()
                .orElseThrow();
    }

    @Test
    void signingKeyIsNotRotatedWhileItsEscrowCannotBeReplaced() throws IOException {
        Story.play(story -> {
            keepLonger(story);
            String fingerprint = story.day.saveFingerprint();
            Files.writeString(specFile(story), withTwoWeeks(Files.readString(specFile(story))));

            story.run("certs rotate-signing-key")
                    .expectRefusal(
                            6, "cannot rotate the signing key", "200d -> 14d", "--leaked-since");

            assertThat(story.day.saveFingerprint()).isEqualTo(fingerprint);
        });
    }

    /// Signs a longer retention and another recipient under the manager's own token.
    private static void forgeSettings(Story story) throws IOException {
        Path identity = story.deployment.root.resolve("attacker.txt");
        AgeKeys.generate(identity);
        StoredClusterState cluster = cluster(story);
        String yaml =
                SpecWriter.yaml(
                        state(story)
                                .spec(cluster)
                                .withRecipients(List.of(AgeKeys.recipientOf(identity))));
        var forged =
                new StoreClaims.Stored(
                        cluster.record().uid(),
                        new ClaimState(cluster).current().token(),
                        yaml.replace("window: 14d", "window: 200d"));
        SigningKey leaked = ClusterPki.open(cluster.pki()).signer();
        Files.delete(claimFile(story));
        Files.write(claimFile(story), SignedJson.write(forged, leaked));
    }

    private static void keepLonger(Story story) throws Exception {
        story.run(
                        "cluster apply -f "
                                + changedSpec(
                                        story, yaml -> yaml.replace("window: 14d", "window: 200d")))
                .expect(0);
    }

    private static String withTwoWeeks(String yaml) {
        return yaml.replace("window: 200d", "window: 14d");
    }

    private static Path changedSpec(Story story, UnaryOperator<String> change) throws IOException {
        return Files.writeString(
                story.deployment.root.resolve("changed.yaml"),
                change.apply(Files.readString(specFile(story))));
    }

    private static boolean isEncrypted(CommandRun backup) {
        return backup.json().at("/encryption/recipients").size() > 0;
    }

    private static ManagerState state(Story story) throws IOException {
        return ManagerState.open(story.deployment.home());
    }

    private static StoredClusterState cluster(Story story) throws IOException {
        return state(story).clusterDirectory(Deployment.CLUSTER);
    }

    private static Path specFile(Story story) {
        return story.deployment.home().resolve("clusters/prod/cluster.yaml");
    }

    private static Path claimFile(Story story) {
        return story.deployment.store().resolve("prod/claim.json");
    }
}

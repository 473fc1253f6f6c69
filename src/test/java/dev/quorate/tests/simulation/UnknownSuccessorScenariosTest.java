package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.AgeKeys;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Checks what a manager does and reports after a key that it does not know has replaced its own.
@Tag("simulation")
class UnknownSuccessorScenariosTest {
    private static final String REFUSAL = "cannot weaken the protection or add readers";
    private static final String TAKE_OVER = "quorate cluster take-over -c prod";

    @Test
    void noSpecWeakensTheProtectionOrAddsAReaderUntilATakeover() throws IOException {
        Story.play(story -> {
            adoptOnTwoManagers(story);
            String plain =
                    "cluster apply -f " + file(story, spec -> spec.withRecipients(List.of()));

            story.run(plain).expectRefusal(6, REFUSAL, TAKE_OVER);
            story.run("cluster apply -f " + file(story, spec -> spec.withRecipients(both(story))))
                    .expectRefusal(6, REFUSAL);
            assertThat(backUp(story)).containsExactly(own(story));

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);
            story.run("cluster apply -f " + file(story, spec -> spec.withRecipients(List.of())))
                    .expect(0);
            assertThat(backUp(story)).isEmpty();
        });
    }

    @Test
    void editedSpecNeitherChangesTheRecipientsNorCanBeConfirmed() throws IOException {
        Story.play(story -> {
            adoptOnTwoManagers(story);

            edit(story, spec -> spec.withRecipients(both(story)));
            assertThat(backUp(story)).containsExactly(own(story));

            edit(story, spec -> spec.withRecipients(List.of()));
            story.run("cluster apply").expectRefusal(6, REFUSAL);
            assertThat(backUp(story)).containsExactly(own(story));

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);
            assertThat(backUp(story)).isEmpty();
        });
    }

    @Test
    void specFileOfTheDaemonDoesNotEndEncryption() throws IOException {
        Story.play(story -> {
            adoptOnTwoManagers(story);
            assertThat(backUp(story)).containsExactly(own(story));
            Path plain = file(story, spec -> spec.withRecipients(List.of()));
            Files.writeString(
                    plain,
                    Files.readString(plain)
                            .replace(
                                    "  backup:\n",
                                    "  backup:\n    encryption: {enabled: false}\n"));
            Path key = story.deployment.root.resolve("signing.key");
            state(story).openPki().signer().save(key);

            story.deployment.manager.register(plain, key).expect(0);

            assertThat(backUp(story)).containsExactly(own(story));
        });
    }

    @Test
    void repairContinuesWithAnEditedSpecAndDoesNotAcceptIt() throws IOException {
        Story.play(story -> {
            List<String> before = backUp(story);
            Path forged =
                    story.deployment
                            .store()
                            .resolve(
                                    new RepositoryLayout("prod")
                                            .succession(
                                                    state(story).openPki().signer().verifyingKey())
                                            .text());
            Files.createDirectories(forged.resolveSibling(""));
            Files.writeString(forged, "forged");
            edit(story, spec -> spec.withRecipients(both(story)));
            story.deployment.wipe(1, false);

            story.run("cluster apply").expect(0);

            assertThat(story.deployment.serving()).hasSize(3);
            assertThat(backUp(story)).isEqualTo(before);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup now", "cluster take-over --dry-run", "cluster adopt"})
    void statusShowsWhatACommandHasLearned(String command) throws IOException {
        Story.play(story -> {
            adoptOnTwoManagers(story);

            assertThat(story.run(command).err()).contains("an unknown key");

            story.expect("critical", "UnknownSuccessor");
        });
    }

    @Test
    void jobsThatRanWhileDeposedDoNotSuggestRetiringTheManagerAfterItsTakeover()
            throws IOException {
        Story.play(story -> {
            adoptOnTwoManagers(story);
            story.run("backup schedule run retention").expectRefusal(6, "an unknown key");
            story.run("backup schedule run snapshot").expect(0);

            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);

            assertThat(story.run("cluster status -o json").out())
                    .contains("quorate backup schedule run retention")
                    .doesNotContain("an unknown key", "cluster forget");
        });
    }

    private interface Change {
        ClusterSpec apply(ClusterSpec stored) throws IOException;
    }

    /// Adopts the cluster with encryption, and lets a second manager continue the backups.
    private static void adoptOnTwoManagers(Story story) throws Exception {
        story.adopt();
        story.run(
                        "cluster apply -f "
                                + file(story, spec -> spec.withRecipients(List.of(own(story)))))
                .expect(0);
        story.run("backup now").expect(0);

        ModelManager machine = story.deployment.manager;
        Path first = story.deployment.root.resolve("first");
        String adopt =
                "cluster adopt --store file://%s --trust %s"
                        .formatted(
                                story.deployment.store(),
                                state(story).openPki().signer().verifyingKey().fingerprint());
        machine.copyState(first);
        machine.loseState();
        story.run(adopt).expect(0);
        machine.rollBackState(first);
    }

    /// Takes a backup, and returns its recipients.
    private static List<String> backUp(Story story) throws Exception {
        var backup = story.run("backup now -o json").json();
        assertThat(backup.has("id")).as("%s", backup).isTrue();
        return backup.at("/encryption/recipients")
                .valueStream()
                .map(each -> each.asString())
                .toList();
    }

    private static String own(Story story) throws IOException {
        return AgeKeys.recipientOf(story.deployment.root.resolve("identity.txt"));
    }

    private static List<String> both(Story story) throws IOException {
        return List.of(
                own(story), AgeKeys.recipientOf(story.deployment.root.resolve("recovery.txt")));
    }

    private static Path file(Story story, Change change) throws IOException {
        ClusterSpec stored = ManagerState.open(story.deployment.home()).spec(state(story));
        return Files.writeString(
                story.deployment.root.resolve("changed.yaml"),
                SpecWriter.yaml(change.apply(stored)));
    }

    private static void edit(Story story, Change change) throws IOException {
        Files.writeString(state(story).specFile(), Files.readString(file(story, change)));
    }

    private static StoredClusterState state(Story story) {
        return new StoredClusterState(story.deployment.home().resolve("clusters/prod"));
    }
}

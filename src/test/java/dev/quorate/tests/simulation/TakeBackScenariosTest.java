package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.fs.DirectoryStore;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Checks on the model how a manager takes its backups back after another has adopted them.
@Tag("simulation")
class TakeBackScenariosTest {
    private static final String TAKE_BACK = "cluster take-over" + ManagerDay.GO_BACK;

    /// An adopted cluster without hosts, so that the store is the only evidence.
    private static void play(AdoptedStory.Script script) throws IOException {
        AdoptedStory.play(1, InstallationKind.SYSTEMD, 0, script);
    }

    private static StoredClusterState state(ModelManager machine) {
        return new StoredClusterState(machine.stateRoot().resolve("clusters/prod"));
    }

    private static String fingerprint(ModelManager machine) throws IOException {
        return state(machine).openPki().signer().verifyingKey().fingerprint();
    }

    private static CommandRun run(ModelManager machine, String command) throws Exception {
        return machine.run(AdoptedStory.words(command));
    }

    /// Takes a backup, and lets a second manager continue it under a new key.
    private static ModelManager adoptElsewhere(AdoptedStory story) throws Exception {
        story.run("backup now").expect(0);
        ModelManager other = story.deployment.deposed;
        story.deployment.storeAudit.allowEitherManager();
        run(
                        other,
                        "cluster adopt --store file://%s --trust %s"
                                .formatted(story.deployment.store(), fingerprint(story.manager)))
                .expect(0);
        return other;
    }

    private static BackupId backUp(AdoptedStory story, ModelManager machine) throws Exception {
        story.deployment.pass(3);
        String id = run(machine, "backup now -o json").json().path("id").asString();
        return BackupId.parse(id).orElseThrow();
    }

    private static void editSpec(ModelManager machine, String from, String to) throws Exception {
        String before = Files.readString(state(machine).specFile());
        assertThat(before).containsPattern(from);
        Path file = machine.stateRoot().resolveSibling("changed.yaml");
        Files.writeString(file, before.replaceFirst(from, to));
        run(machine, "cluster apply -f " + file).expect(0);
    }

    @Test
    void namesTheExcludedBackupsAndEndsWithAnotherBackup() throws IOException {
        play(story -> {
            ModelManager other = adoptElsewhere(story);
            BackupId theirs = backUp(story, other);
            BackupId own = backUp(story, story.manager);
            String ownOptions =
                    "--to-backup %s --trust %s".formatted(own, fingerprint(story.manager));

            assertThat(story.run(TAKE_BACK + " --dry-run").expect(0).err())
                    .contains(
                            "1 backup of this manager's old key, the newest at revision "
                                    + own.revision(),
                            "2 backups of another key, the newest at revision " + theirs.revision(),
                            ownOptions)
                    .doesNotContain(fingerprint(other), "weakens");
            assertThat(story.run(TAKE_BACK).expect(0).err())
                    .contains("endorses 1 backup, and excludes 3");

            var repository =
                    BackupRepository.open(
                            new DirectoryStore(story.deployment.store(), StoreSettings.DEFAULT),
                            "prod");
            VerifyingKey key = state(story.manager).openPki().signer().verifyingKey();
            assertThat(repository.trusting(key).catalog().latest().orElseThrow().id())
                    .isGreaterThan(own);
            story.run(
                            "restore plan --to-file %s --store file://%s %s"
                                    .formatted(
                                            story.deployment.root.resolve("own.db"),
                                            story.deployment.store(),
                                            ownOptions))
                    .expect(0);
        });
    }

    @Test
    void warnsThatTheLatestPointIsOldIfEtcdIsDown() throws IOException {
        play(story -> {
            adoptElsewhere(story);
            List<Runnable> repairs = Stream.of(1, 2, 3).map(story.site::cutFromManager).toList();

            assertThat(story.run(TAKE_BACK).expect(3).err())
                    .containsIgnoringWhitespaces(
                            "the first backup under the new key failed",
                            "--latest ignores the excluded backups",
                            "quorate backup now -c prod");
            repairs.forEach(Runnable::run);
        });
    }

    /// A refusal would let any writer of the store prevent the takeover.
    @Test
    void continuesIfTheUnknownKeyWritesDuringThePrompt() throws IOException {
        play(story -> {
            ModelManager other = adoptElsewhere(story);
            Path claim = story.deployment.store().resolve("prod/claim.json");
            byte[] earlier = Files.readAllBytes(claim);
            editSpec(other, "keep: 7", "keep: 20");
            byte[] later = Files.readAllBytes(claim);
            assertThat(later).isNotEqualTo(earlier);
            assertThat(story.run(TAKE_BACK + " --dry-run").err())
                    .containsIgnoringWhitespaces("keep 20 -> 7");
            Files.write(claim, earlier);
            story.manager.atEachStep((_, prompt) -> {
                if (prompt) {
                    Files.write(claim, later);
                }
            });

            story.run(TAKE_BACK).expect(0);
        });
    }

    @Test
    void suggestsTheAdoptionFirstAndItKeepsTheOtherManagersBackups() throws IOException {
        play(story -> {
            ModelManager other = adoptElsewhere(story);
            BackupId theirs = backUp(story, other);

            for (String command : List.of("cluster take-over", "cluster adopt")) {
                assertThat(story.run(command).expect(6).err())
                        .contains("next:  quorate cluster adopt -c prod --trust FINGERPRINT")
                        .contains("--override newer-settings --reason REASON")
                        .doesNotContain(fingerprint(other));
            }
            story.run("cluster adopt --trust " + fingerprint(other)).expect(0);

            story.run("backup hold " + theirs).expect(0);
        });
    }

    @Test
    void listsEncryptionThatTheReplacedManagerHasDropped() throws IOException {
        play(story -> {
            String recipient = "age10v8ufq9ynzcw53r0xkcf67k0qw7g4tvwy4v0kfg5s3mw9juh3fqq7rhkk3";
            story.run("cluster adopt --recipient " + recipient).expect(0);
            adoptElsewhere(story);
            StoredClusterState state = state(story.manager);
            ClusterSpec plain =
                    new SpecReader(story.deployment.store())
                            .readStored("spec", Files.readString(state.specFile()))
                            .orThrow()
                            .withRecipients(List.of());
            var fields = new TreeSet<String>();
            new SettingsGate(state).weakenings(plain).forEach(change -> fields.add(change.field()));
            new SettingsGate(state).store(plain, new SettingsConfirmation(fields));
            story.run("backup now");

            assertThat(story.run(TAKE_BACK + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces(
                            "weakens the protection", Text.withShortKeys(recipient))
                    .doesNotContain("unknown ->");
        });
    }
}

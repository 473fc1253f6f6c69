package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kit.KitRecord;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Checks on the model what commands take from a recovery kit.
@Tag("simulation")
class KitReadingScenariosTest {

    /// Gives the cluster a kit, and takes a backup for it.
    private static Path issue(Story story) throws Exception {
        Path kit = story.deployment.root.resolve("safe.kit");
        story.run("cluster apply --recovery-kit " + kit).expect(0);
        story.backUp();
        return kit;
    }

    /// Runs a command on the manager, without `-c` and `--identity`.
    private static CommandRun run(Story story, String command, Path kit) throws Exception {
        return story.day.run(List.of((command + " --recovery-kit " + kit).split(" ")));
    }

    private static CommandRun elsewhere(Story story, String command) {
        return new InProcessCli(
                        story.deployment.root.resolve("elsewhere"), story.deployment.site::now)
                .run(command.split(" "));
    }

    private static void assertNotStored(Story story, Path kit) throws IOException {
        List<String> lines = Files.readAllLines(kit);
        try (Stream<Path> files = Files.walk(story.deployment.home())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                        .as("%s", file)
                        .doesNotContain(kit.getFileName().toString())
                        .doesNotContain(
                                lines.stream().filter(line -> line.startsWith("AGE-")).toList());
            }
        }
    }

    @Test
    void kitAloneRecoversTheManagerAndTheQuorum() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            story.deployment.manager.loseState();
            story.deployment.serving().forEach(story.deployment::lose);

            CommandRun recovered = run(story, "dr recover-manager", kit).expect(0);

            assertThat(recovered.err().lines().toList().getLast())
                    .contains("quorate daemon install");
            assertThat(recovered.err())
                    .contains("--recovery-kit " + kit)
                    .doesNotContain("--identity", "outdated");
            assertThat(
                            KitRecord.read(
                                    new StoredClusterState(
                                            story.deployment.home().resolve("clusters/prod"))))
                    .isPresent();
            assertThat(story.run("cluster status").err())
                    .contains("--recovery-kit FILE")
                    .doesNotContain("--identity");

            run(story, "dr recover-quorum", kit).expect(0);
            story.expect("healthy");
            assertNotStored(story, kit);
        });
    }

    @Test
    void commandsUseTheSavedIdentityAndAskForNoKey() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            List<String> export =
                    List.of(
                            "restore",
                            "run",
                            "-c",
                            "prod",
                            "--latest",
                            "--to-file",
                            story.deployment.root.resolve("latest.db").toString());
            assertThat(story.day.run(export).err())
                    .contains("without an identity", "--recovery-kit FILE");

            story.deployment.manager.runInProcess(
                    (_, services) -> services.daemonIdentities().save(RecoveryKit.read(kit)));
            story.day.run(export).expect(0);

            story.deployment.serving().forEach(story.deployment::lose);
            assertThat(story.run("cluster status").err())
                    .contains("quorate dr recover-quorum -c prod")
                    .doesNotContain("--recovery-kit", "--identity");
            story.day.run(List.of("dr", "recover-quorum", "-c", "prod")).expect(0);
        });
    }

    @Test
    void savedIdentityOfAnotherClusterIsNotUsed() throws IOException {
        Story.play(story -> {
            Path saved = Files.createDirectory(story.deployment.home().resolve("identities"));
            Files.writeString(saved.resolve("other.txt"), AgeIdentities.generate());

            story.run("backup verify --all").expect(0);
            story.deployment.serving().forEach(story.deployment::lose);
            assertThat(story.run("cluster status").err()).contains("--identity FILE");
        });
    }

    @Test
    void recoveryThatReplacesTheSigningKeySaysThatTheKitIsOutdated() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            story.deployment.manager.loseState();

            CommandRun recovered =
                    run(story, "dr recover-manager --leaked-since 2000-01-01T00:00:00Z", kit);

            assertThat(recovered.expect(0).err())
                    .containsIgnoringWhitespaces(
                            "is outdated: the signing key is now", "is unsafe");
        });
    }

    @Test
    void interruptedRestoreIsResumedWithAPlaceholderForTheKit() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);

            story.killAtCommit("restore run --latest --in-place --recovery-kit=" + kit);

            assertNotStored(story, kit);
            assertThat(story.run("cluster status").err())
                    .contains("quorate restore run --latest --in-place --recovery-kit FILE");
            run(story, "restore run --latest --in-place", kit).expect(0);
            run(
                            story,
                            "restore keys --prefix key/ --changed-after 9999999999 --latest --into"
                                    + " prod",
                            kit)
                    .expect(0);
            assertNotStored(story, kit);
        });
    }

    @Test
    void suggestedCommandsRepeatTheKit() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            String store = " -c prod --store file://" + story.deployment.store();

            assertThat(
                            elsewhere(story, "restore plan --latest --recovery-kit " + kit)
                                    .expect(0)
                                    .err())
                    .contains("quorate restore run -c prod --latest --recovery-kit " + kit)
                    .doesNotContain("--store", "--trust", "--identity");
            assertThat(elsewhere(story, "restore plan --latest" + store).expect(12).err())
                    .containsSubsequence(
                            "next: ", "--recovery-kit FILE\n", "--trust FINGERPRINT  # or ");
            assertThat(
                            elsewhere(story, "backup verify --recovery-kit " + kit + store)
                                    .expect(0)
                                    .out())
                    .contains("structure");
            elsewhere(story, "backup list -c other --recovery-kit " + kit)
                    .expectRefusal(2, "is for cluster \"prod\"");
        });
    }

    @Test
    void stateWinsOverAKitWithAnOldStore() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            Path store = Files.createDirectory(story.deployment.root.resolve("new-store"));
            Path spec = story.spec(stored -> stored.withStore(new StoreAddress.Directory(store)));
            story.run("cluster apply -f " + spec).expect(0);
            String newest = story.run("backup now --wait -o json").json().path("id").asString();

            assertThat(run(story, "restore plan --latest", kit).expect(0).out()).contains(newest);
            run(story, "dr drill", kit).expectRefusal(12, "is outdated: the backup store is now");
        });
    }

    @Test
    void kitWithAnOldFingerprintRestoresOnTheManagerButFailsEveryDrill() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            String newest =
                    story.run("certs rotate-signing-key --wait -o json")
                            .json()
                            .path("backup")
                            .asString();

            assertThat(run(story, "restore plan --latest", kit).expect(0).out()).contains(newest);
            run(story, "dr drill", kit).expectRefusal(12, "is outdated: the signing key is now");
            elsewhere(story, "dr drill --recovery-kit " + kit)
                    .expectRefusal(12, "is outdated: a rotation or a takeover");
        });
    }

    @Test
    void drillRefusesAKitWithoutItsEscrow() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            Files.delete(story.deployment.store().resolve("prod/escrow.age"));

            assertThat(elsewhere(story, "dr drill --recovery-kit " + kit).err())
                    .contains("error: the recovery kit finds no escrow");
        });
    }

    @Test
    void refusesTheKitOfAnotherClusterWithTheSameName() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            String fingerprint = RecoveryKit.read(kit).fingerprint();
            Files.writeString(
                    kit, Files.readString(kit).replace(fingerprint, "SHA256:" + "a".repeat(43)));

            for (String command : List.of("restore plan --latest", "dr recover-quorum")) {
                assertThat(run(story, command, kit).err())
                        .contains("error: cluster \"prod\"", "never had the signing key");
            }
            new InProcessCli(story.deployment.home())
                    .run("daemon", "install", "--dry-run", "--recovery-kit", kit.toString())
                    .expectRefusal(6, "never had the signing key");
        });
    }

    @Test
    void drillWithoutIdentityIsReportedAtOnceUntilItIsPaused() throws IOException {
        Story.play(story -> {
            issue(story);
            Path spec = story.spec(stored -> stored);
            Files.writeString(spec, Files.readString(spec) + "  drills: {cron: \"0 2 * * 0\"}\n");

            assertThat(story.run("cluster apply -f " + spec).expect(0).err())
                    .containsIgnoringWhitespaces(
                            "scheduled drills of cluster \"prod\" cannot run",
                            "daemon install --recovery-kit FILE");
            story.deployment.manager.startDaemon();
            story.deployment.pass(20);
            CommandRun status = story.run("cluster status");
            assertThat(status.words()).contains("scheduled drills cannot run");
            assertThat(status.err()).contains("backup schedule pause drill");

            story.run("backup schedule pause drill --reason manual").expect(0);
            assertThat(story.run("cluster status").words()).doesNotContain("cannot run");
        });
    }
}

package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Checks on the model which commands write a recovery kit, and what they say about it.
@Tag("simulation")
class KitWritingScenariosTest {
    private static final String OUTDATED = "the recovery kit of cluster \"prod\" is outdated";
    private static final String ROTATE = "certs rotate-signing-key --wait";

    private static Path kit(Deployment deployment) {
        return deployment.root.resolve("safe.kit");
    }

    private static Path issue(Story story) throws Exception {
        story.run("cluster apply --recovery-kit " + kit(story.deployment)).expect(0);
        return kit(story.deployment);
    }

    private static StoredClusterState state(Deployment deployment) {
        return new StoredClusterState(deployment.home().resolve("clusters/prod"));
    }

    private static ClusterSpec spec(Deployment deployment) throws IOException {
        return ManagerState.open(deployment.home()).spec(state(deployment));
    }

    private static String fingerprint(Deployment deployment) throws IOException {
        return state(deployment).openPki().signer().verifyingKey().fingerprint();
    }

    private static List<String> secrets(Path kit) throws IOException {
        return Files.readAllLines(kit).stream()
                .filter(line -> line.startsWith("AGE-SECRET-KEY-"))
                .toList();
    }

    private static List<String> recipients(Path kit) throws IOException {
        return RecoveryKit.read(kit).identities().recipients().texts();
    }

    private static List<Path> filesWith(Path root, String text) throws IOException {
        var found = new ArrayList<Path>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    found.add(file);
                }
            }
        }
        return found;
    }

    private static Path specWithNewStore(Story story) throws IOException {
        Path store = Files.createDirectory(story.deployment.root.resolve("new-store"));
        return story.spec(stored -> stored.withStore(new StoreAddress.Directory(store)));
    }

    @Test
    void existingClusterKeepsItsRecipientsAndNeitherThePathNorASecret() throws IOException {
        Story.play(story -> {
            Deployment deployment = story.deployment;
            ClusterSpec before = spec(deployment);
            assertThat(
                            story.run("cluster apply --dry-run --recovery-kit " + kit(deployment))
                                    .expect(0)
                                    .err())
                    .contains("keep the earlier kit or identity too");
            assertThat(kit(deployment)).doesNotExist();

            Path kit = issue(story);
            story.backUp();

            ClusterSpec after = spec(deployment);
            assertThat(after.backup().recipients())
                    .containsAll(before.backup().recipients())
                    .endsWith(recipients(kit).getFirst());
            assertThat(after.backup().escrow())
                    .containsAll(before.backup().escrow())
                    .endsWith(recipients(kit).getLast());
            assertThat(Files.getPosixFilePermissions(kit))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
            assertThat(RecoveryKit.read(kit).fingerprint()).isEqualTo(fingerprint(deployment));
            assertThat(deployment.manager.transcript())
                    .contains("move it off this machine", "keep the earlier kit or identity too")
                    .doesNotContain(secrets(kit));
            for (String text :
                    Stream.concat(secrets(kit).stream(), Stream.of("safe.kit")).toList()) {
                assertThat(filesWith(deployment.home(), text)).isEmpty();
                assertThat(filesWith(deployment.store(), text)).isEmpty();
            }
        });
    }

    @Test
    void otherFilesAreNeverOverwritten() throws IOException {
        Story.play(story -> {
            String own = Files.readString(issue(story));
            ClusterSpec before = spec(story.deployment);
            List<String> others =
                    List.of(
                            "",
                            "notes\n",
                            secrets(kit(story.deployment)).getFirst() + "\n",
                            own.replace("# cluster: prod", "# cluster: test"),
                            own.replace(fingerprint(story.deployment), "SHA256:" + "A".repeat(43)),
                            own.replace(secrets(kit(story.deployment)).getLast(), ""));

            for (String content : others) {
                Path file = Files.writeString(story.deployment.root.resolve("other"), content);
                story.run("cluster apply --recovery-kit " + file).expect(2);
                story.run(ROTATE + " --recovery-kit " + file).expect(2);
                assertThat(file).hasContent(content);
            }
            story.run(ROTATE + " --recovery-kit " + story.deployment.root.resolve("mistyped"))
                    .expect(2);
            story.run("cluster apply --recovery-kit " + story.deployment.store().resolve("a.kit"))
                    .expect(2);
            story.run("cluster apply --recovery-kit " + story.deployment.home().resolve("a.kit"))
                    .expect(2);

            assertThat(spec(story.deployment)).isEqualTo(before);
            assertThat(kit(story.deployment)).hasContent(own);
        });
    }

    @Test
    void missingKitOfAClusterIsReplacedOnlyWithTheOverride() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            String newest = story.run("backup now --wait -o json").json().path("id").asString();
            ClusterSpec before = spec(story.deployment);
            Files.delete(kit);
            String apply = "cluster apply --recovery-kit " + kit;

            for (String command : List.of(apply, apply + " --dry-run")) {
                story.run(command)
                        .expectRefusal(
                                2,
                                "safe.kit does not exist",
                                "already has a kit",
                                "--override lost-kit --reason REASON");
            }

            assertThat(kit).doesNotExist();
            assertThat(spec(story.deployment)).isEqualTo(before);
            assertThat(story.run(apply + " --override lost-kit --reason shredded").expect(0).err())
                    .containsSubsequence("has new keys, and cannot open", newest);
            assertThat(spec(story.deployment).backup().escrow())
                    .contains(recipients(kit).getLast());
            assertThat(filesWith(story.deployment.home(), "lost-kit: shredded")).hasSize(1);
        });
    }

    @Test
    void missingKitOfARepositoryIsAnErrorWithoutTheState() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path saved = loseManager(story);
                    Path kit = kit(story.deployment);
                    Files.delete(kit);
                    String adopt =
                            "cluster adopt --endpoints https://192.0.2.1:"
                                    + story.deployment.endpoint(1).port();
                    String store = " --store file://" + story.deployment.store();
                    String trust = " --trust " + RecoveryKit.read(saved).fingerprint();
                    String withKit = " --recovery-kit " + kit;

                    story.run(adopt + withKit)
                            .expectRefusal(2, "safe.kit does not exist", "--store URL");
                    for (String command :
                            List.of(
                                    adopt + store,
                                    adopt + store + trust,
                                    "certs signing-key --to-file "
                                            + kit.resolveSibling("key")
                                            + store)) {
                        story.run(command + withKit)
                                .expectRefusal(2, "already have a kit", "--override lost-kit");
                    }
                    assertThat(story.deployment.home().resolve("clusters/prod")).doesNotExist();
                    assertThat(kit.resolveSibling("key")).doesNotExist();

                    story.run(adopt + store + trust).expect(0);

                    story.run("cluster apply" + withKit).expectRefusal(2, "--override lost-kit");
                    assertThat(kit).doesNotExist();
                    story.run("cluster apply --recovery-kit " + saved).expect(0);
                });
    }

    @Test
    void newKitNeedsAStoreOutsideTheStateDirectory() throws IOException {
        Story.play(story -> {
            Path inside = Files.createDirectory(story.deployment.home().resolve("backups"));
            Path spec = story.spec(stored -> stored.withStore(new StoreAddress.Directory(inside)));
            String withKit = " --recovery-kit " + kit(story.deployment);

            story.run("cluster apply --dry-run -f " + spec + withKit)
                    .expectRefusal(2, "outside the state directory", "backup.store");
            story.run("cluster apply -f " + spec).expect(0);
            story.run("cluster apply" + withKit).expectRefusal(2, "outside the state directory");

            assertThat(kit(story.deployment)).doesNotExist();
            story.run("cluster apply -f " + specWithNewStore(story) + withKit).expect(0);
        });
    }

    /// Runs a command whose kit comes through a named pipe, which can be read once.
    private static CommandRun withPipe(AdoptedStory story, String command, Path kit)
            throws Exception {
        Path pipe = kit.resolveSibling("pipe");
        Files.deleteIfExists(pipe);
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        Process writer = new ProcessBuilder("cp", kit.toString(), pipe.toString()).start();
        try {
            return story.run(command + " --recovery-kit " + pipe);
        } finally {
            writer.destroy();
        }
    }

    @Test
    void kitComesThroughAPipeUnlessTheCommandMustChangeIt() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path kit = loseManager(story);

                    assertThat(withPipe(story, "restore plan --latest", kit).expect(0).err())
                            .contains("--recovery-kit FILE")
                            .doesNotContain("/pipe");
                    assertThat(withPipe(story, "cluster adopt --no-input", kit).expect(7).err())
                            .contains("--recovery-kit FILE");
                    assertThat(withPipe(story, "cluster adopt", kit).expect(0).err())
                            .contains("daemon install --recovery-kit FILE")
                            .doesNotContain("outdated");
                    withPipe(story, ROTATE, kit).expectRefusal(2, "it is a pipe");
                    assertThat(fingerprint(story.deployment))
                            .isEqualTo(RecoveryKit.read(kit).fingerprint());

                    story.run(ROTATE).expect(0);

                    assertThat(withPipe(story, "cluster apply", kit).err())
                            .contains("cannot be updated through a pipe");
                });
    }

    @Test
    void fileThatAppearsDuringThePromptStopsTheCommandBeforeAnythingIsEncryptedForIt()
            throws IOException {
        Story.play(story -> {
            ClusterSpec before = spec(story.deployment);
            story.deployment.manager.atEachStep((_, prompt) -> {
                if (prompt) {
                    Files.writeString(kit(story.deployment), "notes");
                }
            });

            story.run("cluster apply --recovery-kit " + kit(story.deployment)).expect(2);

            assertThat(kit(story.deployment)).hasContent("notes");
            assertThat(spec(story.deployment)).isEqualTo(before);
        });
    }

    @Test
    void updatesAKitOnOneLineButNeverAFileWithOtherText() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            String clean = Files.readString(kit);
            String mail = "Hi Kim,\n" + clean + "Thanks\n";
            Files.writeString(kit, mail);

            assertThat(story.run("cluster apply --recovery-kit " + kit).expect(2).err())
                    .contains("the file also has other text");
            assertThat(Files.readString(kit)).isEqualTo(mail);

            Files.writeString(kit, clean.replace("\n", " "));
            story.run("cluster apply --recovery-kit " + kit).expect(0);

            assertThat(Files.readString(kit)).isEqualTo(clean);
        });
    }

    @Test
    void neverLosesANoteAmongTheInstructions() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            Path saved = kit.resolveSibling("safe.kit.old-instructions");
            String update = "cluster apply --recovery-kit " + kit;
            String clean = Files.readString(kit);
            String noted = clean.replace("# Test this", "# Ask Kim.\n# Test this");
            Files.writeString(kit, noted);

            assertThat(story.run(update).expect(2).err()).contains("\"# kit-format:\"");
            assertThat(kit).hasContent(noted);

            // The remedy, and the kit of an earlier release.
            String checksums = "# Checksums: .*\n";
            for (String text :
                    List.of(
                            noted.substring(noted.indexOf("# kit-format:")),
                            clean.replaceFirst(checksums, ""))) {
                Files.writeString(kit, text);
                story.run(update).expect(0);

                assertThat(kit).hasContent(clean);
                assertThat(saved).doesNotExist();
            }

            Files.writeString(saved, "another file");
            Files.writeString(kit, noted.replaceFirst(checksums, ""));
            CommandRun run = story.run(update).expect(0);

            assertThat(run.out() + run.err()).contains(saved + ".2");
            assertThat(kit).hasContent(clean);
            assertThat(saved).hasContent("another file");
            assertThat(Files.readString(Path.of(saved + ".2")))
                    .contains("# Ask Kim.")
                    .doesNotContain("AGE-SECRET-KEY");
        });
    }

    @Test
    void killedCreationLeavesACompleteKitAndResumesWithIt() throws IOException {
        Story.play(story -> {
            Deployment deployment = story.deployment;
            Path destroyed = issue(story);
            String create =
                    "cluster create -f %s --recovery-kit ".formatted(specWithNewStore(story));
            story.run("cluster destroy --confirm prod").expect(0);
            assertThat(story.run(create + destroyed).expect(2).err())
                    .contains("another cluster named \"prod\"");
            // Unlike a real host, the model keeps the destroyed cluster's fencing token.
            IntStream.rangeClosed(1, spec(deployment).hosts().size())
                    .forEach(host -> deployment.wipe(host, true));
            Path kit = deployment.root.resolve("second.kit");
            var synced = new ArrayList<String>();
            deployment.manager.atEachStep((program, _) -> {
                if (state(deployment).journal().hasSteps()
                        && spec(deployment).backup().escrow().size() == 3) {
                    synced.addAll(secrets(kit));
                    program.kill();
                }
            });
            story.run(create + kit).expect(Manager.KILLED);
            deployment.manager.atEachStep((_, _) -> {});

            assertThat(RecoveryKit.read(kit).fingerprint()).isEqualTo(fingerprint(deployment));

            story.run(create + kit).expect(0);

            assertThat(secrets(kit)).hasSize(2).isEqualTo(synced);
            assertThat(RecoveryKit.read(kit).fingerprint()).isEqualTo(fingerprint(deployment));
            assertThat(spec(deployment).backup().escrow()).contains(recipients(kit).getLast());
        });
    }

    @Test
    void rotationWritesTheNewFingerprintWithTheOldIdentities() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            List<String> secrets = secrets(kit);
            String old = fingerprint(story.deployment);

            assertThat(story.run(ROTATE + " --recovery-kit " + kit).expect(0).err())
                    .contains("Earlier copies of the kit are outdated")
                    .doesNotContain(OUTDATED, "unsafe");

            assertThat(secrets(kit)).isEqualTo(secrets);
            assertThat(RecoveryKit.read(kit).fingerprint())
                    .isEqualTo(fingerprint(story.deployment))
                    .isNotEqualTo(old);
        });
    }

    @Test
    void eachCommandThatOutdatesTheKitSaysSoOnce() throws IOException {
        Story.play(story -> {
            Path withoutKit =
                    Files.move(
                            story.spec(stored -> stored),
                            story.deployment.root.resolve("git.yaml"));
            Path kit = issue(story);
            List<String> secrets = secrets(kit);

            assertThat(story.run(ROTATE).expect(0).err())
                    .contains(OUTDATED + ": the signing key is now");
            assertThat(story.run("cluster apply").expect(0).err()).doesNotContain(OUTDATED);
            assertThat(story.run("cluster apply --confirm prod -f " + withoutKit).expect(0).err())
                    .contains(OUTDATED, "new backups are not encrypted for it");
            issue(story);
            assertThat(
                            story.run("cluster apply --confirm prod -f " + specWithNewStore(story))
                                    .expect(0)
                                    .err())
                    .contains(
                            OUTDATED + ": the backup store is now",
                            "quorate cluster apply -c prod --recovery-kit");
            issue(story);

            assertThat(secrets(kit)).isEqualTo(secrets);
            assertThat(RecoveryKit.read(kit).store().toString()).endsWith("/new-store");
            assertThat(RecoveryKit.read(kit).fingerprint())
                    .isEqualTo(fingerprint(story.deployment));
        });
    }

    @Test
    void recoveredManagerKnowsOfTheKitAndCallsItUnsafeAfterALeak() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            story.backUp();
            String recover =
                    "dr recover-manager --store file://%s --identity %s --trust %s"
                            .formatted(
                                    story.deployment.store(), kit, fingerprint(story.deployment));
            story.deployment.manager.loseState();
            story.run(recover).expect(0);

            assertThat(story.run(ROTATE + " --leaked-since now-1s").err())
                    .containsIgnoringWhitespaces(
                            "every earlier recovery kit of this cluster is unsafe")
                    .contains(OUTDATED);
        });
    }

    @Test
    void kitIsUpdatedWhileTheClusterHasNoQuorum() throws IOException {
        Story.play(story -> {
            Path kit = issue(story);
            story.run(ROTATE).expect(0);
            story.deployment.site.powerOff(1);
            story.deployment.site.powerOff(2);

            assertThat(story.run("cluster apply --recovery-kit " + kit).err())
                    .contains("safe.kit updated");

            assertThat(RecoveryKit.read(kit).fingerprint())
                    .isEqualTo(fingerprint(story.deployment));
        });
    }

    @Test
    void machineThatOnlyRestoresWritesNoKit() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path spec =
                            Files.copy(
                                    state(story.deployment).specFile(),
                                    story.deployment.root.resolve("pod.yaml"));
                    Path key = story.deployment.root.resolve("signing.key");
                    state(story.deployment).openPki().signer().save(key);
                    story.manager.loseState();
                    story.manager
                            .run(
                                    List.of(
                                            "cluster",
                                            "adopt",
                                            "-f",
                                            spec.toString(),
                                            "--signing-key",
                                            key.toString()))
                            .expect(0);

                    for (String command : List.of("cluster apply", "cluster adopt")) {
                        assertThat(
                                        story.run(
                                                        command
                                                                + " --recovery-kit "
                                                                + kit(story.deployment))
                                                .err())
                                .contains("cannot write a recovery kit");
                    }

                    assertThat(kit(story.deployment)).doesNotExist();
                });
    }

    /// Gives an adopted cluster a kit and a backup, and loses its manager.
    ///
    /// @return the kit as it was saved on the first day
    private static Path loseManager(AdoptedStory story) throws Exception {
        Path kit = kit(story.deployment);
        story.run("cluster take-over").expect(0);
        story.run("cluster apply --recovery-kit " + kit).expect(0);
        story.run("backup now").expect(0);
        story.manager.loseState();
        return Files.copy(kit, kit.resolveSibling("saved.kit"));
    }

    @Test
    void adoptionWithTheKitKeepsTheSigningKeySoThatTheSavedKitStaysValid() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path saved = loseManager(story);
                    String adopt = "cluster adopt --recovery-kit " + kit(story.deployment);
                    story.run(adopt + " --dry-run").expect(0);
                    story.run(adopt + " --yes --no-input").expectRefusal(7, "--confirm prod");
                    assertThat(story.deployment.home().resolve("clusters/prod")).doesNotExist();

                    assertThat(story.run(adopt + " --confirm prod").expect(0).err())
                            .contains("Takeover   from any other manager", "is unchanged")
                            .doesNotContain("Endorse", "outdated", "warning");

                    assertThat(fingerprint(story.deployment))
                            .isEqualTo(RecoveryKit.read(saved).fingerprint());
                    assertThat(kit(story.deployment)).hasSameTextualContentAs(saved);
                    assertThat(new ClaimState(state(story.deployment)).recorded().claim().number())
                            .as("the claim after two takeovers")
                            .isEqualTo(2);
                    assertThat(story.run(adopt).expect(0).err()).doesNotContain("Takeover");
                    for (String command :
                            List.of(
                                    "restore plan --latest",
                                    "cluster adopt",
                                    "dr recover-manager")) {
                        story.manager.loseState();
                        story.run(command + " --recovery-kit " + saved).expect(0);
                    }
                });
    }

    @Test
    void adoptionWithTheKitReplacesARegistrationWithAnotherKey() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path saved = loseManager(story);
                    story.adopt(story.manager, InstallationKind.SYSTEMD, 3);

                    story.run("cluster adopt --confirm prod --recovery-kit " + saved).expect(0);

                    assertThat(fingerprint(story.deployment))
                            .isEqualTo(RecoveryKit.read(kit(story.deployment)).fingerprint());
                });
    }

    @Test
    void adoptionWithoutAnEscrowChangesNothingAndPrintsTheCommandWithTrust() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path saved = loseManager(story);
                    Path kit = kit(story.deployment);
                    String first = RecoveryKit.read(saved).fingerprint();
                    Files.delete(story.deployment.store().resolve("prod/escrow.age"));
                    String adopt = "cluster adopt --recovery-kit " + kit;

                    story.run(adopt + " --confirm prod")
                            .expectRefusal(
                                    5, "there is no escrow", adopt + " -c prod --trust " + first);

                    assertThat(kit).hasSameTextualContentAs(saved);
                    assertThat(story.deployment.home().resolve("clusters/prod")).doesNotExist();
                    assertThat(story.run(adopt + " --trust " + first).expect(0).err())
                            .contains("Endorse", "Earlier copies of the kit are outdated");
                    assertThat(secrets(kit)).isEqualTo(secrets(saved));
                    assertThat(RecoveryKit.read(kit).fingerprint())
                            .isEqualTo(fingerprint(story.deployment))
                            .isNotEqualTo(first);
                });
    }

    @Test
    void adoptionWithTheKitAfterALeakReplacesTheSigningKey() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path saved = loseManager(story);
                    Path kit = kit(story.deployment);
                    String endpoint = "https://192.0.2.1:" + story.deployment.endpoint(1).port();

                    story.run(
                                    "cluster adopt --leaked-since now-1s --endpoints %s --recovery-kit %s"
                                            .formatted(endpoint, kit))
                            .expect(0);

                    assertThat(RecoveryKit.read(kit).fingerprint())
                            .isEqualTo(fingerprint(story.deployment))
                            .isNotEqualTo(RecoveryKit.read(saved).fingerprint());
                });
    }
}

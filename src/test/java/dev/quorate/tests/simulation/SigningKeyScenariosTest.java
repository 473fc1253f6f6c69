package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.wiring.Services;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.CurrentSigner;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Rotates the signing key of a model cluster. A copy of the state plays the holder of the old key.
@Tag("simulation")
class SigningKeyScenariosTest {
    private static final String ROTATE = "certs rotate-signing-key --wait";

    @Test
    void dryRunChangesNothing() throws IOException {
        Story.play(story -> {
            String key = fingerprint(story);
            List<Path> before = files(story.deployment.store());

            assertThat(story.run(ROTATE + " --dry-run").expect(0).err())
                    .contains(key, "including 1 backup");

            assertThat(fingerprint(story)).isEqualTo(key);
            assertThat(files(story.deployment.store())).isEqualTo(before);
        });
    }

    @Test
    void printedCommandRecoversTheManagerWithItsEarlierBackups() throws IOException {
        Story.play(story -> {
            String oldKey = fingerprint(story);
            assertThat(story.deployment.manager.transcript())
                    .contains("quorate dr recover-manager -c prod", "--trust " + oldKey);
            String restore = story.backUp();

            String printed =
                    story.run(ROTATE + " -o json")
                            .expect(0)
                            .json()
                            .path("recoveryCommand")
                            .asString();
            String recover =
                    printed.replace("quorate ", "")
                            .replace(" -c prod", "")
                            .replace(" FILE", " " + story.deployment.root.resolve("recovery.txt"));
            String newKey = fingerprint(story);
            story.deployment.manager.loseState();

            story.run(recover.replace(newKey, oldKey)).expect(12);
            story.run(recover).expect(0);
            verify(story, "");
            story.run(restore).expect(0);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void laterObjectsOfTheOldKeyAreIgnored(boolean adopted) throws IOException {
        Story.play(story -> {
            if (adopted) {
                story.adopt();
            }
            String earlier = backUp(story);
            Path stolen = saveState(story, "stolen");
            String first =
                    story.run(ROTATE + " -o json").expect(0).json().path("backup").asString();

            String forged = forge(story, stolen);

            assertThat(elsewhere(story, "--latest", fingerprint(story)).expect(0).out())
                    .contains(first)
                    .doesNotContain(forged);
            elsewhere(story, "--to-backup " + earlier, fingerprint(story)).expect(0);
            assertThat(elsewhere(story, "--to-backup " + forged, fingerprint(story)).exitCode())
                    .isNotZero();
            backUp(story);
            story.run("backup prune --keep 1 --window 0s").expect(0);
            assertThat(backups(story)).doesNotContain(earlier, forged);
            verify(story, "");
        });
    }

    @Test
    void excludesBackdatedObjectsSinceTheLeak() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(30);
            String earlier = backUp(story);
            String oldKey = fingerprint(story);
            Instant leak = storeTime(story);
            story.deployment.pass(30);
            String suspect = backUp(story);
            for (Path file : files(story.deployment.store())) {
                if (!Files.getLastModifiedTime(file).toInstant().isBefore(leak)) {
                    Files.setLastModifiedTime(file, FileTime.from(leak.minusSeconds(3600)));
                }
            }

            assertThat(story.run(ROTATE + " --leaked-since " + leak).expect(0).err())
                    .contains(suspect);
            story.deployment.pass(40);

            assertThat(backups(story)).contains(earlier).doesNotContain(suspect);
            story.expect("healthy");
            verify(story, "");
            elsewhere(story, "--latest", fingerprint(story)).expect(0);
            elsewhere(story, "--to-backup " + suspect, oldKey).expect(0);
        });
    }

    @Test
    void continuesInBothStoresIfEverythingIsExcluded() throws IOException {
        Story.play(story -> {
            Path secondary = addSecondary(story);

            story.run(ROTATE + " --leaked-since 2000-01-01T00:00:00Z").expect(0);
            story.run("backup copy").expect(0);

            assertThat(backups(story)).hasSize(1);
            verify(story, "");
            verify(story, " --store file://" + secondary);
            for (Path lineage : files(secondary.resolve("prod/lineages"))) {
                assertThat(lineage).content().contains(fingerprint(story));
            }
        });
    }

    @Test
    void endorsesBackupsThatOnlyTheSecondaryStoreHas() throws IOException {
        Story.play(story -> {
            String earlier = backUp(story);
            Path secondary = addSecondary(story);
            backUp(story);
            story.run("backup prune --keep 1 --window 0s").expect(0);
            assertThat(backups(story)).doesNotContain(earlier);
            Path offline = Files.move(secondary, secondary.resolveSibling("offline"));
            story.run(ROTATE).expectRefusal(6, "secondary store", "--omit-unreadable");
            story.run(ROTATE + " --omit-unreadable --dry-run").expect(0);
            Files.move(offline, secondary);

            story.run(ROTATE).expect(0);
            story.run("backup copy").expect(0);

            String key = fingerprint(story);
            story.deployment.manager.loseState();
            story.run(
                            "restore plan --to-backup %s --store file://%s --trust %s"
                                    .formatted(earlier, secondary, key))
                    .expect(0);
        });
    }

    @Test
    void uploadsSpooledSegmentsOfTheOldKeyAfterTheClusterIsLost() throws IOException {
        Story.play(story -> {
            Deployment deployment = story.deployment;
            deployment.manager.startDaemon();
            deployment.pass(20);
            try (var _ = deployment.unmountStore()) {
                deployment.pass(40);
                deployment.manager.killDaemon();
            }
            long spooled =
                    files(deployment.home().resolve("clusters/prod/spool")).stream()
                            .flatMap(file ->
                                    SegmentName.parse(file.getFileName().toString()).stream())
                            .mapToLong(SegmentName::last)
                            .max()
                            .orElseThrow();
            deployment.serving().forEach(deployment::lose);

            assertThat(story.run(ROTATE).expect(3).err())
                    .contains("the first backup under the new key failed");
            deployment.manager.startDaemon();
            deployment.pass(30);

            elsewhere(story, "--to-revision " + spooled, fingerprint(story)).expect(0);
            verify(story, "");
        });
    }

    @Test
    void survivesAKillAtEveryStepBesideTheDaemon() throws IOException {
        Story.play(story -> {
            ModelManager manager = story.deployment.manager;
            manager.startDaemon();
            story.deployment.pass(20);
            String earlier = backUp(story);
            story.run(ROTATE).expect(0);
            int effects = manager.effects();
            assertThat(effects).isGreaterThan(8);

            int stride = TestTier.current().isThorough() ? 1 : 7;
            for (int effect = 1; effect <= effects; effect += stride) {
                manager.plan(effect, ModelProgram::kill);
                story.run(ROTATE).expect(Manager.KILLED);
                story.deployment.pass(12);
                story.run("restore plan --latest").expect(0);
                story.run(ROTATE).expect(0);
            }
            story.deployment.pass(30);

            story.expect("healthy");
            verify(story, "");
            assertThat(story.run("backup status -o json").json().required("gaps")).isEmpty();
            elsewhere(story, "--to-backup " + earlier, fingerprint(story)).expect(0);
            elsewhere(story, "--latest", fingerprint(story)).expect(0);
        });
    }

    @Test
    void archiverUploadsNothingWhileARotationListsTheStore() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(20);
            Path log = story.deployment.store().resolve("prod/log");
            var during = new ArrayList<List<Path>>();

            inProcess(
                    story,
                    (_, cluster) -> {
                        try (var _ =
                                CurrentSigner.lockForRotation(cluster, "test", Duration.ZERO)) {
                            during.add(files(log));
                            cluster.clock().pause(Duration.ofSeconds(30));
                            during.add(files(log));
                        }
                    });
            story.deployment.pass(5);

            assertThat(during.getLast()).isEqualTo(during.getFirst());
            assertThat(files(log)).hasSizeGreaterThan(during.getLast().size());
        });
    }

    /// @param killAt the side effect before which a first attempt is killed, or 0
    @ParameterizedTest
    @ValueSource(ints = {0, 2, 4, 6, 8, 10, 12, 14, 16, 18})
    void takeoverDeposesTheSuccessorWhoseBackupsStayRestorable(int killAt) throws IOException {
        Story.play(story -> {
            String shared = backUp(story);
            Path own = saveState(story, "own");
            story.run(ROTATE).expect(0);
            String theirs =
                    story.run(ROTATE + " -o json").expect(0).json().path("backup").asString();
            VerifyingKey rival = key(story);
            story.deployment.manager.rollBackState(own);
            story.run(ROTATE).expectRefusal(6, "cluster take-over");

            if (takeOver(story, killAt).exitCode() != 0) {
                takeOver(story, 0).expect(0);
            }

            assertThat(isReplaced(story, key(story))).isFalse();
            assertThat(isReplaced(story, rival)).isTrue();
            assertThat(backups(story)).contains(shared).doesNotContain(theirs);
            elsewhere(story, "--latest", fingerprint(story)).expect(0);
            elsewhere(story, "--to-backup " + theirs, rival.fingerprint()).expect(0);
            elsewhere(story, "--to-backup " + shared, rival.fingerprint()).expect(0);
            backUp(story);
            verify(story, "");
        });
    }

    @Test
    void takeoverOverwritesAForgedRecord() throws IOException {
        Story.play(story -> {
            Path record =
                    story.deployment
                            .store()
                            .resolve(
                                    new RepositoryLayout(Deployment.CLUSTER)
                                            .succession(key(story))
                                            .text());
            Files.createDirectories(record.resolveSibling(""));
            Files.writeString(record, "forged");

            takeOver(story, 0);

            assertThat(isReplaced(story, key(story))).isFalse();
            assertThat(backups(story)).hasSize(2);
            backUp(story);
            assertThat(backups(story)).hasSize(3);
        });
    }

    @Test
    void refusesAKeyThatIsKeptOutsideTheState() throws IOException {
        Story.play(story -> {
            story.adopt();
            Path state = saveState(story, "adopted").resolve("clusters/prod");
            story.deployment.manager.loseState();
            story.day
                    .run(
                            List.of(
                                    "cluster",
                                    "adopt",
                                    "-f",
                                    state.resolve("cluster.yaml").toString(),
                                    "--signing-key",
                                    state.resolve("pki/signer/key.pem").toString()))
                    .expect(0);

            story.run(ROTATE)
                    .expectRefusal(6, "--signing-key", "quorate certs signing-key --to-file");
        });
    }

    private interface Work {
        void run(Services services, Cluster cluster) throws IOException, InterruptedException;
    }

    /// Calls services in a model process.
    private static void inProcess(Story story, Work work) {
        var model = new ModelPorts(story.deployment, "command");

        model.program.start(() -> {
            var services =
                    new Services(
                            Map.of("QUORATE_HOME", story.deployment.home().toString()),
                            model.ports());
            try (Cluster cluster = services.clusters().open(Deployment.CLUSTER)) {
                work.run(services, cluster);
            }
        });
        while (!model.program.exited()) {
            story.deployment.pass(1);
        }
    }

    private static CommandRun takeOver(Story story, int killAt)
            throws IOException, InterruptedException {
        story.deployment.manager.plan(killAt, ModelProgram::kill);
        return story.run("cluster take-over" + ManagerDay.GO_BACK);
    }

    private static boolean isReplaced(Story story, VerifyingKey key) throws IOException {
        try (BackupStore store =
                Stores.open(
                        new StoreAddress.Directory(story.deployment.store()),
                        StoreSettings.DEFAULT)) {
            return BackupRepository.open(store, Deployment.CLUSTER)
                    .successions()
                    .replacement(key)
                    .isPresent();
        }
    }

    /// Adds segments and a backup with a stolen state, and returns the backup. A forger obeys no
    /// succession record.
    private static String forge(Story story, Path stolen) throws Exception {
        Deployment deployment = story.deployment;
        Path own = saveState(story, "own");
        Path records = deployment.store().resolve("prod/successions");
        Path hidden = Files.move(records, deployment.root.resolve("hidden"));
        deployment.manager.rollBackState(stolen);
        deployment.manager.startDaemon();
        deployment.pass(30);
        String id = backUp(story);
        assertThat(files(deployment.store().resolve("prod/log"))).isNotEmpty();
        deployment.manager.rollBackState(own);
        Files.move(hidden, records);
        return id;
    }

    private static Path addSecondary(Story story) throws Exception {
        Path secondary = Files.createDirectory(story.deployment.root.resolve("secondary"));
        Path spec = story.spec(UnaryOperator.identity());
        Files.writeString(
                spec,
                Files.readString(spec)
                        .replace(
                                "  backup:\n",
                                "  backup:\n    secondary: {store: 'file://%s'}\n"
                                        .formatted(secondary)));
        story.run("cluster apply -f " + spec).expect(0);
        story.run("backup copy").expect(0);
        return secondary;
    }

    /// Returns a time of the file system that is later than all its files. The model has its own
    /// clock.
    static Instant storeTime(Story story) throws IOException {
        Instant start = Instant.now();
        Instant written;
        do {
            written =
                    Files.getLastModifiedTime(
                                    Files.writeString(
                                            story.deployment.root.resolve("clock"), "tick"))
                            .toInstant();
        } while (!written.isAfter(start));
        return written;
    }

    /// Plans a restore on a machine that has only the store.
    private static CommandRun elsewhere(Story story, String target, String fingerprint) {
        String command =
                "restore plan -c prod %s --store file://%s --trust %s%s"
                        .formatted(
                                target,
                                story.deployment.store(),
                                fingerprint,
                                story.day.identity());
        return new InProcessCli(
                        story.deployment.root.resolve("elsewhere"), story.deployment.site::now)
                .run(command.split(" "));
    }

    private static void verify(Story story, String options) throws Exception {
        story.run("backup verify --all" + options + story.day.identity()).expect(0);
    }

    private static String backUp(Story story) throws Exception {
        story.deployment.pass(2);
        CommandRun run = story.run("backup now --wait -o json");
        assertThat(run.exitCode()).as("success, with or without warnings").isIn(0, 3);
        return run.json().required("id").asString();
    }

    private static List<String> backups(Story story) throws Exception {
        return story.run("backup list -o json")
                .json()
                .required("items")
                .valueStream()
                .map(backup -> backup.path("id").asString())
                .toList();
    }

    private static Path saveState(Story story, String name) throws IOException {
        Path copy = story.deployment.root.resolve(name);
        story.deployment.manager.copyState(copy);
        return copy;
    }

    private static VerifyingKey key(Story story) throws IOException {
        return ClusterPki.open(story.deployment.home().resolve("clusters/prod/pki"))
                .signer()
                .verifyingKey();
    }

    private static String fingerprint(Story story) throws IOException {
        return key(story).fingerprint();
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }
}

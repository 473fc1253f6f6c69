package dev.quorate.backup.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.FaultyObjectStore;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.HourlyHistory;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

class RecordIndexTest {
    private static final int HOURS = 10;
    private static final int RECORDS = 3 * HOURS;

    private final List<String> opened = new CopyOnWriteArrayList<>();
    @TempDir private Path root;
    private StoredCluster stored;
    private HourlyHistory history;

    @BeforeEach
    void createRepository() throws Exception {
        stored = new StoredCluster(root);
        history =
                new HourlyHistory(
                        stored.store,
                        GoldenBackup.CLUSTER,
                        stored.key,
                        Files.createDirectory(root.resolve("work")),
                        GoldenBackup.NOON);
        history.pass(HOURS);
        read(owner());
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private BackupRepository owner() {
        return open(Optional.of(root.resolve("index")));
    }

    private BackupRepository newMachine() {
        return open(Optional.empty());
    }

    private BackupRepository open(Optional<Path> file) {
        var counting =
                new ForwardingStore(stored.store) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        opened.add(key.text());
                        return super.open(key, offset);
                    }
                };
        var key = stored.key.verifyingKey();
        var repository = BackupRepository.open(counting, GoldenBackup.CLUSTER).trusting(key);
        return file.isPresent() ? repository.indexed(key, file.get()) : repository.indexed(key);
    }

    /// Asserts that the catalogs equal those of the store, and returns the objects that were read.
    private List<String> read(BackupRepository repository) throws IOException {
        opened.clear();
        Catalog catalog = repository.catalog();
        LogCatalog log = repository.log(stored.key.verifyingKey()).catalog();
        assertThat(catalog).isEqualTo(stored.catalog());
        assertThat(log).isEqualTo(stored.log.catalog());
        return List.copyOf(opened);
    }

    @Test
    void readsOnlyNewRecords() throws Exception {
        assertThat(read(owner())).isEmpty();
        history.pass(1);
        assertThat(read(owner())).hasSize(3);
        assertThat(read(owner())).isEmpty();
    }

    @Test
    void readsEachDrillOnceAndOnlyBackToTheLastThatPassed() throws Exception {
        recordDrill(1, Optional.empty(), stored.key);
        DrillRecord passed = recordDrill(2, Optional.empty(), stored.key);
        DrillRecord failed = recordDrill(3, Optional.of("a key differs"), stored.key);

        opened.clear();
        assertThat(owner().catalog().drills()).containsExactly(failed, passed);
        assertThat(opened).hasSize(2);

        opened.clear();
        assertThat(owner().catalog().drills()).containsExactly(failed, passed);
        assertThat(opened).isEmpty();
    }

    @Test
    void forgedDrillDoesNotHideAFailure() throws Exception {
        DrillRecord failed = recordDrill(1, Optional.of("a key differs"), stored.key);
        recordDrill(2, Optional.empty(), SigningKey.create());

        assertThat(owner().catalog().drills()).containsExactly(failed);
    }

    @Test
    void unreadableDrillLeavesTheCatalogComplete() throws Exception {
        recordDrill(1, Optional.empty(), stored.key);
        var cold =
                FaultyObjectStore.unreadable(stored.store, "drills/20260102T130000.000Z.json", 0);

        Catalog catalog =
                BackupRepository.open(cold, GoldenBackup.CLUSTER)
                        .trusting(stored.key.verifyingKey())
                        .catalog();

        assertThat(catalog.drills()).isEmpty();
        assertThat(catalog.unread().any()).isFalse();
    }

    @Test
    void branchLacksTheDrillsOfOtherBranches() throws Exception {
        DrillRecord drill = recordDrill(1, Optional.empty(), stored.key);
        Catalog catalog = owner().catalog();

        assertThat(catalog.keeping(catalog.backups().subList(0, 1)).drills())
                .containsExactly(drill);
        assertThat(catalog.keeping(catalog.backups().subList(1, HOURS)).drills()).isEmpty();
    }

    private DrillRecord recordDrill(int hour, Optional<String> problem, SigningKey signer)
            throws Exception {
        Manifest base = history.snapshots.getFirst();
        var second = Duration.ofSeconds(1);
        var timing =
                new DrillRecord.Timing(
                        new DrillRecord.Phases(second, second, second, second, second), second);
        var drill =
                new DrillRecord(
                        GoldenBackup.CLUSTER,
                        base.lineage(),
                        base.id(),
                        base.revision(),
                        "latest",
                        "3.6.16",
                        1,
                        9,
                        0,
                        problem.map(Problem::new),
                        Optional.empty(),
                        timing,
                        100,
                        "test",
                        GoldenBackup.NOON.plus(Duration.ofHours(hour)));
        DrillRecords.open(stored.store, GoldenBackup.CLUSTER).record(drill, signer);
        return drill;
    }

    @Test
    void newMachineReadsStoredIndexAndLaterRecords() throws Exception {
        owner().index().publish(stored.key);
        history.pass(1);

        assertThat(read(newMachine())).hasSize(4).contains("prod/index");
    }

    @Test
    void noticesDeletedAndReplacedObjects() throws Exception {
        owner().index().publish(stored.key);
        Files.delete(stored.file(history.snapshots.get(0), "manifest.json"));
        Files.delete(stored.file(history.snapshots.get(1), "data.zst"));
        Files.delete(stored.file(history.segments.get(2)));
        overwrite(stored.file(history.snapshots.get(3), "manifest.json"), 1000);
        overwrite(stored.file(history.segments.get(4)), 1000);

        read(newMachine());
        read(owner());

        assertThat(owner().catalog().backups()).hasSize(HOURS - 2);
    }

    @Test
    void verificationReadsTheManifestThatTheListingShowsUnchanged() throws Exception {
        var manifest = history.snapshots.getFirst();
        overwrite(stored.file(manifest, "manifest.json"), 0);

        var damage =
                owner().reader()
                        .inspect(
                                manifest,
                                VerificationLevel.CHECKSUM,
                                ScratchDirectory.at(root.resolve("scratch")),
                                TransferListener.none());

        assertThat(damage.orElseThrow().text()).contains("manifest.json");
        assertThat(owner().catalog().backups()).hasSize(HOURS - 1);
    }

    @Test
    void verificationRequiresTheTrustedKeyBehindTheIndex() throws Exception {
        var manifest = history.snapshots.getFirst();
        var file = stored.file(manifest, "manifest.json");
        var modified = Files.getLastModifiedTime(file);
        StoredCluster.replace(file, SignedJson.write(manifest, SigningKey.create()));
        Files.setLastModifiedTime(file, modified);

        var damage =
                owner().reader()
                        .inspect(
                                manifest,
                                VerificationLevel.CHECKSUM,
                                ScratchDirectory.at(root.resolve("scratch")),
                                TransferListener.none());

        assertThat(damage.orElseThrow().text()).contains("manifest.json");
    }

    @Test
    void ignoresACopyThatAnotherKeyHasSigned() throws Exception {
        var manifest = history.snapshots.getFirst();
        var key =
                new RepositoryLayout(GoldenBackup.CLUSTER)
                        .manifest(manifest.lineage(), manifest.id());
        var pass = owner().index().read();
        pass.keep(
                stored.store.find(key).orElseThrow(),
                SignedJson.write(manifest, SigningKey.create()));
        pass.save();

        assertThat(read(owner())).containsExactly(key.text());
    }

    @Test
    void ignoresIndexOfAnotherKey() throws Exception {
        owner().index().publish(SigningKey.create());

        assertThat(root.resolve("store/prod/index")).exists();
        assertThat(read(newMachine())).hasSizeGreaterThan(RECORDS);
    }

    @Test
    void damagedOrUnwritableFileOnlyCostsRequests() throws Exception {
        var file = root.resolve("index");
        var intact = Files.readAllBytes(file);
        for (int at = 0; at < intact.length; at += intact.length / 12) {
            var damaged = Arrays.copyOf(intact, intact.length - 5);
            damaged[at % damaged.length] ^= 1;
            Files.write(file, damaged);

            assertThat(read(owner())).isNotEmpty();
            assertThat(read(owner())).isEmpty();
        }
        Files.delete(file);
        Files.createDirectories(file.resolve("occupied"));
        assertThat(read(owner())).hasSizeGreaterThan(RECORDS);
    }

    /// Replaces a file with as many zeros.
    private static void overwrite(Path file, long millisLater) throws IOException {
        long modified = Files.getLastModifiedTime(file).toMillis();
        StoredCluster.replace(file, new byte[(int) Files.size(file)]);
        Files.setLastModifiedTime(file, FileTime.fromMillis(modified + millisLater));
    }
}

package dev.quorate.restore.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.TestRepository;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tests fallback chains. A middle segment has a corrupt body and a valid footer, so the planned
/// chain to every later revision includes it.
class StagedChangesTest {
    @TempDir private Path root;
    private final List<String> notes = new ArrayList<>();
    private TestRepository shelf;
    private BackupStore store;

    @BeforeEach
    void rot() throws Exception {
        shelf = new TestRepository(root);
        store = Stores.open(new StoreAddress.Directory(shelf.directory()));
        shelf.verifiedBase(400);
        shelf.segment(401, 499);
        shelf.segment(500, 510);
        shelf.segment(511, 1000);
        shelf.corruptSegment(500);
    }

    @AfterEach
    void close() {
        store.close();
        shelf.close();
    }

    private RestoreRepository archive() throws Exception {
        var holdings = shelf.restorableCatalog();
        return new RestoreRepository(
                BackupRepository.open(store, "dev"),
                shelf.log(),
                holdings.log(),
                Optional.of(holdings));
    }

    /// @return the chain that was used
    private RestoreChain fetch(RestoreRepository archive, long revision) throws Exception {
        var chosen =
                shelf.restorableCatalog().chain(TestRepository.LINEAGE, revision).orElseThrow();
        assertThat(chosen.base().manifest().revision()).isEqualTo(400);
        var changes =
                StagedChanges.fetch(
                        archive, chosen, root.resolve("spool"), shelf.scratch(), listener());
        changes.spool().ifPresent(EventSpool::close);
        return changes.chain();
    }

    private TransferListener listener() {
        return new TransferListener() {
            @Override
            public void started(String what, long bytes) {}

            @Override
            public void transferred(long bytes) {}

            @Override
            public void report(Kind kind, String line) {
                notes.add(line);
            }
        };
    }

    @Test
    void fallsBackToLaterSnapshotAfterCorruptSegment() throws Exception {
        var later = shelf.base(800);

        var taken = fetch(archive(), 900);

        assertThat(taken.base()).isEqualTo(later);
        assertThat(taken.revision()).isEqualTo(900);
        assertThat(notes)
                .singleElement()
                .satisfies(note ->
                        assertThat(note)
                                .contains("is corrupt", "falling back", later.id().toString()));
    }

    @Test
    void truncatesLaterSnapshotForRevisionAfterCorruptSegment() throws Exception {
        shelf.verifiedBase(800);

        assertThat(fetch(archive(), 700).truncates()).isTrue();
        assertThat(fetch(archive(), 505).truncates()).isTrue();
    }

    @Test
    void suggestsLastReadableRevisionWithoutFallback() throws Exception {
        refuses(archive());
    }

    /// The fixture stores manifests without their data.
    @Test
    void fallsBackToAnotherSnapshotWhenFirstIsCorrupt() throws Exception {
        shelf.base(450);
        var chosen = shelf.restorableCatalog().chain(TestRepository.LINEAGE, 460).orElseThrow();
        assertThat(chosen.base().manifest().revision()).isEqualTo(400);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        StagedInputs.fetch(archive(), chosen, shelf.scratch(), listener()).close())
                .satisfies(refusal -> assertThat(refusal.problem()).contains("-450"));
        assertThat(notes)
                .singleElement()
                .satisfies(note -> assertThat(note).contains("-400", "falling back", "-450"));
    }

    @Test
    void failsWhenFallbackIsAlsoCorrupt() throws Exception {
        shelf.verifiedBase(800);
        var chosen = shelf.restorableCatalog().chain(TestRepository.LINEAGE, 900).orElseThrow();

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        StagedInputs.fetch(archive(), chosen, shelf.scratch(), listener()).close())
                .satisfies(refusal ->
                        assertThat(refusal.remedy().text())
                                .endsWith("--to-revision " + TestRepository.LINEAGE + "@499"));
    }

    private RestoreRepository archiveWithUnreadable(String object) throws Exception {
        var shown =
                new ForwardingStore(store) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        if (key.text().contains(object)) {
                            throw ErrorCode.OBJECT_IN_COLD_STORAGE.error(
                                    "cold", Remedy.check("thaw it"));
                        }
                        return super.open(key, offset);
                    }
                };
        var holdings = shelf.restorableCatalog();
        return new RestoreRepository(
                BackupRepository.open(shown, "dev"),
                ChangeLog.open(shown, "dev", shelf.key.verifyingKey()),
                holdings.log(),
                Optional.of(holdings));
    }

    @Test
    void unreadableSegmentFailsWithTheErrorOfTheStoreUnlessASnapshotReplacesIt() throws Exception {
        assertThatExceptionOfType(UnreadableException.class)
                .isThrownBy(() -> fetch(archiveWithUnreadable("0401-"), 900));
        Files.delete(root.resolve("spool"));
        var later = shelf.base(800);

        assertThat(fetch(archiveWithUnreadable("0401-"), 900).base()).isEqualTo(later);
    }

    @Test
    void fallsBackToAnotherSnapshotWhenFirstIsUnreadable() throws Exception {
        shelf.base(450);
        var chosen = shelf.restorableCatalog().chain(TestRepository.LINEAGE, 460).orElseThrow();
        var source = archiveWithUnreadable("/data.zst");

        assertThatExceptionOfType(UnreadableException.class)
                .isThrownBy(() ->
                        StagedInputs.fetch(source, chosen, shelf.scratch(), listener()).close())
                .withMessageContaining("0450-");
    }

    /// This applies once a member has its data.
    @Test
    void doesNotFallBackWhenChainIsFixed() throws Exception {
        shelf.base(800);

        refuses(archive().withoutFallback());
    }

    /// Members restored before and after an interruption must get the same leases.
    @Test
    void resumesWithLeasesFromCheckpoint() throws Exception {
        var found = Optional.of(new ArchivedLeases(Map.of(7L, 60L), Set.of(7L)));
        var chosen = shelf.restorableCatalog().chain(TestRepository.LINEAGE, 450).orElseThrow();

        var changes =
                StagedChanges.fetch(
                        found.isPresent() ? archive().resuming(found.get()) : archive().resuming(),
                        chosen,
                        root.resolve("spool"),
                        shelf.scratch(),
                        listener());
        changes.spool().ifPresent(EventSpool::close);

        assertThat(changes.leases()).isEqualTo(found.get());
    }

    private void refuses(RestoreRepository archive) {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> fetch(archive, 900))
                .satisfies(refusal ->
                        assertThat(refusal.remedy().text())
                                .endsWith("--to-revision " + TestRepository.LINEAGE + "@499"));
    }
}

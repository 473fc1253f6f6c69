package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchClient.StoreRevision;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/// Tests rollback detection. A corrupt member still serves linearizable reads and may have fewer
/// revisions than the cluster.
@Timeout(60)
class RollbackDetectionTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey KEY = SigningKey.create();
    private static final Endpoint FIRST = new Endpoint("10.0.0.1", 1);
    private static final Endpoint SECOND = new Endpoint("10.0.0.2", 2);
    private static final Endpoint THIRD = new Endpoint("10.0.0.3", 3);

    private static final WatchStream SILENT =
            new WatchStream() {
                @Override
                public Optional<Message> next(Duration wait) {
                    return Optional.empty();
                }

                @Override
                public void close() {}
            };

    @TempDir private Path root;
    private final SmallEtcd cluster = new SmallEtcd(new Random(1));
    private final List<Endpoint> followed = new ArrayList<>();
    private List<Endpoint> serving = List.of(FIRST, SECOND);
    private long first;
    private long second;
    private Set<Endpoint> diverged = Set.of();
    private MemberId source = new MemberId(3);
    private long nextBase = 10;
    private BackupStore store;
    private BackupRepository backups;
    private SteppedArchiver archiver;

    @BeforeEach
    void open() throws IOException {
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        backups = BackupRepository.open(store, "test");
        archiver =
                new SteppedArchiver(
                        new ArchiverSetup(
                                "uid",
                                LINEAGE,
                                "",
                                members(
                                        WatchClient.class,
                                        (_, method, asked) -> tell(method.getName(), asked)),
                                members(Etcd.class, (_, _, asked) -> hash((Endpoint) asked[0])),
                                () -> serving,
                                _ -> base(),
                                backups,
                                ChangeLog.open(store, "test", KEY.verifyingKey()),
                                "store",
                                KEY,
                                new ChainKeys(new StoredClusterState(root), AgeRecipients.NONE),
                                new StoredClusterState(root),
                                () -> {},
                                ArchiveSettings.DEFAULT,
                                InstantSource.system()));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static <T> T members(Class<T> asked, InvocationHandler answers) {
        return asked.cast(
                Proxy.newProxyInstance(asked.getClassLoader(), new Class<?>[] {asked}, answers));
    }

    /// Stops the archiver as soon as it opens a watch.
    private Object tell(String question, Object[] asked) {
        var member = (Endpoint) asked[0];
        long revision = member.equals(FIRST) ? first : second;
        return switch (question) {
            case "revision" -> new StoreRevision(0xc1, revision);
            case "readable" -> (long) asked[1] <= revision;
            case "watch" -> {
                followed.add(member);
                archiver.stop();
                yield SILENT;
            }
            default -> throw new AssertionError("unexpected call: " + question);
        };
    }

    private MemberHash hash(Endpoint member) {
        var correct = cluster.hash(cluster.revision(), cluster.compactRevision()).value();
        return new MemberHash(
                new MemberId(member.port()),
                cluster.revision(),
                cluster.compactRevision(),
                diverged.contains(member) ? correct + 1 : correct);
    }

    /// Returns a snapshot of revision 10 first, and of revision 5 afterward.
    private Base base() throws IOException {
        var revision = nextBase;
        nextBase = 5;
        return new Base(
                backups.lineages(KEY.verifyingKey()).current(LINEAGE), revision, -1, Instant.EPOCH);
    }

    private void storeSnapshot() throws Exception {
        for (int i = 0; i < 20; i++) {
            cluster.write(Instant.EPOCH, "value " + i);
        }
        var file = Files.write(root.resolve("snapshot.db"), cluster.snapshot());
        try (var snapshot = SnapshotFile.open(file)) {
            var report = ((SnapshotVerdict.Intact) snapshot.verify(TrailerRule.REQUIRED)).report();
            backups.publish(
                    file,
                    new Draft(
                            "uid",
                            LINEAGE,
                            LINEAGE.clusterId(),
                            "3.6.16",
                            new Source("c", source, 1),
                            report.revision(),
                            "test",
                            Instant.EPOCH,
                            AgeRecipients.NONE,
                            () -> new Checked(report, List.of())),
                    KEY,
                    new Context(() -> {}, InstantSource.system(), TransferListener.none()));
        }
    }

    @Test
    void skipsSingleMemberBehindArchive() throws Exception {
        first = 5;
        second = 20;

        archiver.archive();

        assertThat(followed).containsExactly(SECOND);
        assertThat(archiver.status().forks()).isZero();
    }

    @Test
    void skipsSingleMemberBehindNewestSnapshot() throws Exception {
        storeSnapshot();
        first = cluster.revision() - 1;
        second = cluster.revision();

        archiver.archive();

        assertThat(followed).containsExactly(SECOND);
        assertThat(archiver.status().forks()).isZero();
    }

    private void storeSnapshotThatAllReach() throws Exception {
        storeSnapshot();
        first = cluster.revision();
        second = cluster.revision();
    }

    @Test
    void skipsSingleMemberThatDiffersFromNewestSnapshot() throws Exception {
        diverged = Set.of(FIRST);
        storeSnapshotThatAllReach();

        archiver.archive();

        assertThat(followed).as("the diverged member is not watched").containsExactly(SECOND);
        assertThat(archiver.status().forks()).isZero();
        assertThat(nextBase).as("no other snapshot was taken").isEqualTo(10);
    }

    @Test
    void thirdMemberDecidesWhenSourceMemberIsContradicted() throws Exception {
        serving = List.of(FIRST, SECOND, THIRD);
        diverged = Set.of(FIRST);
        source = new MemberId(SECOND.port());
        storeSnapshotThatAllReach();

        archiver.archive();

        assertThat(followed).containsExactly(SECOND);
        assertThat(archiver.status().forks()).isZero();
        assertThat(nextBase).as("no other snapshot was taken").isEqualTo(10);
    }

    @Test
    void sourceMemberCannotConfirmSnapshotAgainstAnotherMember() throws Exception {
        diverged = Set.of(FIRST);
        source = new MemberId(SECOND.port());
        storeSnapshotThatAllReach();

        archiver.archive();

        assertThat(archiver.status().forks()).isZero();
        assertThat(nextBase).as("another snapshot was taken").isEqualTo(5);
    }

    @Test
    void startsNewLineageWhenClusterDiffersFromNewestSnapshot() throws Exception {
        diverged = Set.of(FIRST, SECOND);
        storeSnapshotThatAllReach();

        archiver.archive();

        assertThat(archiver.status().forks()).isOne();
    }

    @Test
    void startsNewLineageAfterRollback() throws Exception {
        first = 5;
        second = 5;

        archiver.archive();

        assertThat(followed).containsExactly(FIRST);
        assertThat(archiver.status().forks()).isOne();
    }
}

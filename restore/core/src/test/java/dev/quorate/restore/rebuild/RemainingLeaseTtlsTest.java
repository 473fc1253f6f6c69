package dev.quorate.restore.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.TransferListener;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.TestRepository;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/// The target is revision 11. Each later revision is one segment.
class RemainingLeaseTtlsTest {
    private static final long TARGET = 11;

    @TempDir private Path root;
    private final Set<Long> downloaded = new TreeSet<>();
    private final List<String> warnings = new ArrayList<>();
    private TestRepository repository;
    private LogPosition end = LogPosition.start(TestRepository.LINEAGE, TARGET);
    private String archiver = "0000000a";

    @BeforeEach
    void open() throws Exception {
        repository = new TestRepository(root);
    }

    @AfterEach
    void close() {
        repository.close();
    }

    /// Archives the next revision. A lease's TTL is 100 times its ID.
    private void segment(int second, long... leases) throws Exception {
        Instant at = TestRepository.NOON.plusSeconds(second);
        long revision = end.revision() + 1;
        try (var active = ActiveSegment.open(root.resolve("active"), end)) {
            active.begin(revision);
            active.event(false, SnapshotBuilder.keyValue("key", 1, revision, 1, "", 0));
            active.end(at, at);
            for (long lease : leases) {
                active.lease(new LeaseGrant(lease, OptionalLong.of(100 * lease), at));
            }
            var footer =
                    new ActiveSegment.FooterData(
                            AuthState.UNKNOWN, List.of(), new WriterId(archiver, "ops1"));
            repository.log().publish(active.finish(root, footer, repository.key));
            end = active.position();
        }
    }

    private Map<Long, Long> search(Long... leases) throws Exception {
        var catalog = repository.log().catalog();
        try (var store = Stores.open(new StoreAddress.Directory(repository.directory()))) {
            var recording =
                    (BackupStore)
                            Proxy.newProxyInstance(
                                    BackupStore.class.getClassLoader(),
                                    new Class<?>[] {BackupStore.class},
                                    (_, method, arguments) -> {
                                        if (arguments != null
                                                && arguments[0] instanceof ObjectKey key) {
                                            catalog.segments().stream()
                                                    .filter(entry -> entry.key().equals(key))
                                                    .forEach(
                                                            entry -> downloaded.add(entry.first()));
                                        }
                                        return method.invoke(store, arguments);
                                    });
            var log = ChangeLog.open(recording, "dev", repository.key.verifyingKey());
            return new RemainingLeaseTtls(
                            new RestoreRepository(repository.backups(), log, catalog),
                            new RestoreChain(repository.base(TARGET), TARGET, List.of()),
                            Set.of(leases),
                            repository.scratch())
                    .search(
                            TARGET,
                            new TransferListener() {
                                @Override
                                public void started(String what, long bytes) {}

                                @Override
                                public void transferred(long bytes) {}

                                @Override
                                public void report(Kind kind, String line) {
                                    warnings.add(line);
                                }
                            });
        }
    }

    @Test
    void downloadsOnlySegmentsWithLeasesUntilAllAreFound() throws Exception {
        segment(5, 1);
        segment(10);
        segment(15, 2, 9);
        segment(20, 8);

        assertThat(search(1L, 2L)).isEqualTo(Map.of(1L, 100L, 2L, 200L));
        assertThat(downloaded).containsExactly(12L, 14L);
    }

    @Test
    void givesUpALeaseThatTheArchiverDoesNotFind() throws Exception {
        for (int minute = 0; minute < 10; minute++) {
            segment(60 * minute, 9);
        }

        assertThat(search(1L)).isEmpty();
        assertThat(downloaded).containsExactly(12L, 13L, 14L, 15L);
    }

    /// A listing queries only 1,000 leases each minute.
    @Test
    void continuesWhileTtlsArriveAndAcrossAnOutage() throws Exception {
        segment(0, 9);
        segment(100, 1);
        segment(200, 9);
        archiver = "0000000b";
        segment(9000, 9);
        segment(9005, 2);

        assertThat(search(1L, 2L)).containsOnlyKeys(1L, 2L);
    }

    @Test
    void warnsOfACorruptSegmentAndReadsTheNext() throws Exception {
        segment(5, 1);
        segment(10, 2);
        repository.corruptSegment(12);

        assertThat(search(1L, 2L)).containsOnlyKeys(2L);
        assertThat(warnings)
                .containsExactly("cannot read 1 archive segment that may have the TTL of 1 lease");
    }
}

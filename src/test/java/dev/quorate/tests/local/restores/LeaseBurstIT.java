package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.snapshot.SnapshotFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The archiver receives a burst of leased keys faster than it can query their TTLs.
@Timeout(300)
class LeaseBurstIT {
    private static final int LEASES = 20_000;
    private static final long TEN_HOURS = 36_000;

    @Test
    void restoresTtlsThatOnlyLaterSegmentsHave(@TempDir Path root) throws Exception {
        try (var bench = RestoreFixture.start(root.resolve("home"), "3.6.18")) {
            bench.stopArchiver();
            bench.grantWithKeys(LEASES, TEN_HOURS);
            long target = bench.change("put", "marker", "target");
            bench.startArchiver(ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(100), 4 << 20));
            bench.awaitArchived(target);
            await("the last TTL is archived")
                    .atMost(RestoreFixture.DEADLINE)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> {
                        bench.awaitArchived(bench.change("put", "marker", "later"));
                        return bench.archived()
                                        .catalog()
                                        .runs()
                                        .getFirst()
                                        .segments()
                                        .getLast()
                                        .segment()
                                        .leases()
                                == 0;
                    });
            assertThat(leaseRecords(bench.chain(target).segments())).isLessThan(LEASES);
            Path file = root.resolve("restored.db");

            bench.manager.succeed(
                    "restore run -c dev --yes --to-revision %d --to-file %s"
                            .formatted(target, file)
                            .split(" "));

            var ttls = new ArrayList<Long>();
            try (var snapshot = SnapshotFile.open(file)) {
                snapshot.forEachLease(lease -> ttls.add(lease.ttlSeconds()));
            }
            assertThat(ttls.stream().filter(ttl -> ttl == TEN_HOURS).count()).isEqualTo(LEASES);
        }
    }

    private static long leaseRecords(List<Entry> segments) {
        return segments.stream().mapToLong(entry -> entry.segment().leases()).sum();
    }
}

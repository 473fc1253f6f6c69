package dev.quorate.tests.local.restores;

import static org.awaitility.Awaitility.await;

import dev.quorate.backup.snapshot.SnapshotFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Tests lease restores. Watch events do not report grants, revocations or TTLs.
class LeaseIT {
    @TempDir private Path root;

    @Test
    void restoresLeaseWithoutKeysUntilItIsRevoked() throws Exception {
        try (var bench = RestoreFixture.start(root.resolve("home"), "3.6.18")) {
            var retained = grant(bench, 1800);
            var revoked = grant(bench, 900);
            awaitRestored(bench, Map.of(retained, 1800L, revoked, 900L));

            bench.etcdctl("lease", "revoke", Long.toHexString(revoked));

            awaitRestored(bench, Map.of(retained, 1800L));
        }
    }

    @Test
    void restoresRegrantedLeaseWithNewTtl() throws Exception {
        try (var bench = RestoreFixture.start(root.resolve("home"), "3.6.18")) {
            bench.grant(7, 900);
            bench.change("put", "leader", "one", "--lease", "7");
            bench.manager.succeed("backup", "now", "-c", "dev");
            awaitRestored(bench, Map.of(7L, 900L));

            bench.etcdctl("lease", "revoke", "7");
            bench.grant(7, 1800);
            bench.change("put", "leader", "another", "--lease", "7");

            awaitRestored(bench, Map.of(7L, 1800L));
        }
    }

    private static long grant(RestoreFixture bench, int seconds) throws Exception {
        var output = bench.etcdctl("lease", "grant", "" + seconds);
        return Long.parseUnsignedLong(output.split(" ", -1)[1], 16);
    }

    /// Retries, because the archiver polls leases periodically and uploads them with the next
    /// change.
    private void awaitRestored(RestoreFixture bench, Map<Long, Long> leases) {
        await(leases.toString())
                .atMost(RestoreFixture.DEADLINE)
                .until(() -> restored(bench), leases::equals);
    }

    private Map<Long, Long> restored(RestoreFixture bench) throws Exception {
        var revision = bench.change("put", "any", "1");
        bench.awaitArchived(revision);
        var file = root.resolve(revision + ".db");
        bench.manager.succeed(
                "restore",
                "run",
                "-c",
                "dev",
                "--to-revision",
                "" + revision,
                "--to-file",
                file.toString(),
                "--yes");
        var seconds = new HashMap<Long, Long>();
        try (var snapshot = SnapshotFile.open(file)) {
            snapshot.forEachLease(lease -> seconds.put(lease.id(), lease.ttlSeconds()));
        }
        Files.delete(file);
        return seconds;
    }
}

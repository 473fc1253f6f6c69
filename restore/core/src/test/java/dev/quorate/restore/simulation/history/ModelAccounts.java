package dev.quorate.restore.simulation.history;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.mvcc.RandomHistory;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.etcd.WatchClient;

import java.io.ByteArrayOutputStream;

/// The users and the leases of a [ModelCluster], which etcd stores beside the keys.
final class ModelAccounts {
    /// etcd's auth revision. Each change replaces the only user.
    private long revision = 1;

    long revision() {
        return revision;
    }

    void replaceUser() {
        revision++;
    }

    static String userAt(long authRevision) {
        return "user" + authRevision;
    }

    /// Returns a TTL that differs from that of all other leases, and from the default.
    static long ttl(long lease) {
        return 10 * lease;
    }

    WatchClient.AuthState status() {
        return new WatchClient.AuthState(false, revision);
    }

    /// Returns a file with the user, and with the leases that were granted for some data.
    SnapshotBuilder records(SmallEtcd data) {
        String name = userAt(revision);
        var user = new ByteArrayOutputStream();
        user.write(0x0a);
        user.write(name.length());
        user.writeBytes(SnapshotBuilder.utf8(name));
        SnapshotBuilder file =
                SnapshotBuilder.empty()
                        .record("auth", "authRevision", SnapshotBuilder.bigEndian(revision))
                        .record("authUsers", name, user.toByteArray());
        for (RandomHistory.Change change : data.changes()) {
            if (change.lease() != 0) {
                file.record(
                        "lease",
                        SnapshotBuilder.bigEndian(change.lease()),
                        lease(change.lease()),
                        0);
            }
        }
        return file;
    }

    private static byte[] lease(long id) {
        var record = new ByteArrayOutputStream();
        record.write(0x08);
        SnapshotBuilder.varint(record, id);
        record.write(0x10);
        SnapshotBuilder.varint(record, ttl(id));
        return record.toByteArray();
    }
}

package dev.quorate.tests.local.snapshots;

import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Snapshot files of a real etcd.
///
/// @param saved the output of `etcdctl snapshot save`
/// @param copied a copy of `member/snap/db`, made while the member was running
/// @param withAuth a snapshot with the same keys and authentication enabled
record SnapshotFiles(Path saved, Path copied, Path withAuth) {
    static final int KEYS = 3;
    static final long REVISION = 4;
    static final String VALUE = "value-from-the-file";
    static final String PASSWORD = "secret";

    static SnapshotFiles of(String version, Path directory)
            throws IOException, InterruptedException {
        var files =
                new SnapshotFiles(
                        directory.resolve("saved"),
                        directory.resolve("copied"),
                        directory.resolve("auth"));
        try (var etcd =
                EtcdProcesses.start(
                        EtcdTestBinaries.of(version), Files.createDirectories(directory), 1)) {
            var member = etcd.member(1);
            for (int i = 0; i < KEYS; i++) {
                etcd.etcdctl(member, "put", "/app/" + i, VALUE);
            }
            // Taking a snapshot also commits the writes to the database file.
            etcd.etcdctl(member, "snapshot", "save", files.saved.toString());
            Files.copy(member.dataDirectory().resolve("member/snap/db"), files.copied);
            etcd.etcdctl(member, "user", "add", "root:" + PASSWORD);
            etcd.etcdctl(member, "user", "grant-role", "root", "root");
            etcd.etcdctl(member, "auth", "enable");
            etcd.etcdctl(
                    member,
                    "--user",
                    "root:" + PASSWORD,
                    "snapshot",
                    "save",
                    files.withAuth.toString());
        }
        return files;
    }
}

package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Checks that the fixture performs the owner's actions that other tests rely on.
class UnmanagedEtcdIT {
    @Test
    void performsTheActionsOfAnOwner(@TempDir Path directory) throws Exception {
        try (var etcd = UnmanagedEtcd.start("3.5.37", directory, 1, Transport.MUTUAL_TLS)) {
            var snapshot = directory.resolve("snapshot.db");
            etcd.etcdctl("put", "key", "saved");
            etcd.etcdctl("snapshot", "save", snapshot.toString());
            etcd.enableAuth().recreate();
            assertThat(etcd.etcdctl("get", "key")).isEmpty();

            etcd.restore(snapshot);
            etcd.replaceCa();
            etcd.restart(etcd.member(1), "3.6.18");
            etcd.advertise(etcd.member(1), "https://127.0.0.1:1");
            assertThat(etcd.etcdctl("endpoint", "status")).contains("3.6.18");
            assertThat(etcd.etcdctl("member", "list")).contains("https://127.0.0.1:1,");

            etcd.addMember();
            etcd.removeMember(etcd.member(1));
            assertThat(etcd.etcdctl("member", "list")).hasLineCount(1).contains("m2");
            assertThat(etcd.etcdctl("get", "key")).contains("saved");
        }
    }
}

package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Creates, backs up and restores a cluster of the oldest supported etcd.
class OldestEtcdIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void createsBacksUpAndRestoresACluster() throws Exception {
        var old = quorate.create("old", 3, "3.4.23");
        quorate.succeed("cluster", "status", "old");
        old.etcdctl(old.endpoints().getFirst(), "put", "greeting", "hello");
        quorate.succeed("backup", "now", "-c", "old");
        quorate.succeed("cluster", "destroy", "old", "--confirm", "old");

        quorate.succeed(
                "restore", "run", "-c", "old", "--latest", "--as", "new", "--local", "1", "--yes");

        var restored = quorate.cluster("new", "3.4.23");
        assertThat(restored.etcdctl(restored.endpoints().getFirst(), "get", "greeting"))
                .contains("hello");
    }
}

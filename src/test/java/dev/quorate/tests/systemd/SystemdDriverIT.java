package dev.quorate.tests.systemd;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.restore.node.NodeDriver;
import dev.quorate.restore.node.Nodes;
import dev.quorate.tests.fixture.AdoptedRelease;
import dev.quorate.tests.hosts.SystemdEtcd;
import dev.quorate.tests.restores.InPlaceDriverContract;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

import java.time.InstantSource;
import java.util.Optional;

/// Runs the contract on systemd units with a configuration file and a separate log directory.
class SystemdDriverIT extends InPlaceDriverContract {
    private @Nullable SystemdEtcd etcd;

    @Override
    protected void start() throws Exception {
        etcd = SystemdEtcd.start(SystemdEtcd.Style.YAML, AdoptedRelease.VERSION);
        etcd.adopt(quorate);
    }

    @AfterEach
    void stop() throws Exception {
        if (etcd != null) {
            etcd.close();
        }
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws Exception {
        return new NodeDriver(
                Nodes.read(cluster, Optional.empty()),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE);
    }
}

package dev.quorate.tests.hosts.systemd;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.nodes.NodeDriver;
import dev.quorate.nodes.Nodes;
import dev.quorate.tests.local.restores.InPlaceDriverContract;
import dev.quorate.tests.local.restores.Obstacle;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

import java.time.InstantSource;
import java.util.List;

/// Runs the contract on systemd units with a configuration file and a separate log directory.
class SystemdDriverIT extends InPlaceDriverContract {
    @AutoClose private static SystemdEtcd etcd;

    @BeforeAll
    static void startNodes() throws Exception {
        etcd = SystemdEtcd.start(SystemdEtcd.Style.YAML_TLS, AdoptedRelease.VERSION);
    }

    @Override
    protected void start() throws Exception {
        // A method that has failed may have left etcd stopped.
        etcd.hosts().concurrently(node -> node.succeed("systemctl start " + etcd.style().unit));
        etcd.nodes().forEach(etcd::awaitHealthy);
        etcd.adopt(quorate);
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws Exception {
        return new NodeDriver(
                Nodes.read((AdoptedCluster) cluster),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE);
    }

    @Override
    protected List<Obstacle> obstacles() {
        TestHost node = etcd.hosts().host(2);

        return List.of(
                Obstacle.withoutSudo(node),
                Obstacle.unwritable(node, etcd.style().data),
                Obstacle.unwritable(node, "/srv/log"),
                Obstacle.unwritable(node, "/etc/systemd/system"),
                Obstacle.missing(node, "/usr/bin/gzip", "gzip is not installed"),
                Obstacle.missing(node, "/usr/local/bin/etcd", "is not an executable file"),
                Obstacle.missing(node, "/etc/ssl/etcd/ssl/ca.pem", "etcd would not start again"),
                Obstacle.on(
                        node,
                        "user store cannot run",
                        "chmod 700 /usr/local/bin/etcd",
                        "chmod 755 /usr/local/bin/etcd"),
                withSetting(node, "RefuseManualStop=yes", "RefuseManualStop"),
                withSetting(node, "Requires=gone.service", "requires gone.service"),
                withSetting(node, "ConditionPathExists=/gone", "no longer holds"));
    }

    private static Obstacle withSetting(TestHost node, String setting, String cause) {
        String dropIns = "/etc/systemd/system/store@.service.d";
        return Obstacle.on(
                node,
                cause,
                "mkdir %1$s; printf '[Unit]\\n%2$s\\n' >%1$s/extra.conf; systemctl daemon-reload"
                        .formatted(dropIns, setting),
                "rm -r %s; systemctl daemon-reload".formatted(dropIns));
    }

    @Override
    protected List<Obstacle> stopEtcd() {
        etcd.hosts().concurrently(node -> node.succeed("systemctl stop " + etcd.style().unit));
        TestHost node = etcd.hosts().host(3);
        return List.of(
                Obstacle.nearlyFull(node, etcd.style().data),
                Obstacle.nearlyFull(node, "/srv/log"));
    }
}

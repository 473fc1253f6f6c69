package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.restore.node.NodeDriver;
import dev.quorate.restore.node.Nodes;
import dev.quorate.tests.local.restores.InPlaceDriverContract;
import dev.quorate.tests.local.restores.Obstacle;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Runs the contract on systemd units with a configuration file and a separate log directory.
class SystemdDriverIT extends InPlaceDriverContract {
    private @Nullable SystemdEtcd etcd;

    @Override
    protected void start() throws Exception {
        etcd = SystemdEtcd.start(SystemdEtcd.Style.YAML_TLS, AdoptedRelease.VERSION);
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

    @Override
    protected List<Obstacle> obstacles() {
        TestHost node = etcd().hosts().host(2);

        return List.of(
                Obstacle.withoutSudo(node),
                Obstacle.unwritable(node, etcd().style().data),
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
        etcd().hosts().concurrently(node -> node.succeed("systemctl stop " + etcd().style().unit));
        TestHost node = etcd().hosts().host(3);
        return List.of(
                Obstacle.nearlyFull(node, etcd().style().data),
                Obstacle.nearlyFull(node, "/srv/log"));
    }

    @Test
    void adoptionOfOneNodeNamesTheCommandThatAddsTheOthers() throws Exception {
        etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION);
        List<String> logins =
                etcd.nodes().stream().map(node -> TestHosts.USER + "@" + node.address()).toList();
        quorate.succeed("host", "trust", "--yes", "--ssh", String.join(",", logins));

        CommandRun adopted =
                quorate.succeed(
                        "cluster",
                        "adopt",
                        "-c",
                        "prod",
                        "--yes",
                        "--ssh",
                        logins.getFirst(),
                        "--ssh-key",
                        etcd.hosts().identityFile().toString());

        assertThat(adopted.err())
                .contains("Restore in place: not ready", "no host in the spec runs member h2");
        assertThat(quorate.run("cluster", "status", "-c", "prod").out())
                .contains("HEALTHY", "restore in place: not ready (checked ");
        String suggested =
                adopted.err().replaceFirst("(?s).*quorate (cluster adopt [^#]*?) +#.*", "$1");
        assertThat(quorate.succeed((suggested + " --yes").split(" ")).err())
                .contains("Restore in place: ready");
    }

    private SystemdEtcd etcd() {
        return Objects.requireNonNull(etcd);
    }
}

package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.manager.spec.codec.SpecReader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests the runbook's repair of one member of an adopted cluster.
class MemberRepairRunbookTest {
    /// Only the leader's heartbeats keep an emptied first kubeadm node from serving an empty
    /// cluster, and they end when its member is removed.
    @ParameterizedTest
    @EnumSource
    void stopsEtcdBeforeItRemovesTheMember(InstallationKind installation) {
        var stop =
                switch (installation) {
                    case KUBEADM -> "mv /etc/kubernetes/manifests/etcd.yaml";
                    case STATEFULSET -> "delete pod \"$POD\" --wait=false";
                    case K3S -> "systemctl disable --now k3s";
                    case RKE2 ->
                            "systemctl disable --now rke2-server\n"
                                    + "RKE2_DATA_DIR=/var/lib/rancher/rke2 rke2-killall.sh";
                    case KUBESPRAY, DEBIAN, SYSTEMD -> "systemctl disable --now etcd";
                    case OTHER -> "STOP_ETCD";
                };
        var removal =
                switch (installation) {
                    case K3S, RKE2 -> "Node object";
                    case KUBESPRAY -> "`recover-control-plane.yml` with `--become`";
                    case KUBEADM, STATEFULSET, DEBIAN, SYSTEMD, OTHER -> "member remove";
                };

        var runbook = runbook(installation);

        assertThat(runbook).contains(removal);
        assertThat(runbook.substring(0, runbook.indexOf(removal))).contains(stop);
    }

    @Test
    void quarantinesTheDataDirectoryOfTheManifestBeforeAReset(@TempDir Path node) throws Exception {
        var data = node.resolve("fast-disk");
        Files.createDirectories(data.resolve("member"));
        Files.writeString(node.resolve("etcd.yaml"), "    - --data-dir=" + data + "\n");
        var commands =
                runbook(InstallationKind.KUBEADM)
                        .replaceFirst("(?s).*```sh\n([^`]*)kubeadm reset\n```.*", "$1")
                        .replace("/etc/kubernetes", node.toString());
        assertThat(commands).startsWith("DATA=").doesNotContain("/var/lib");

        var shell = new ProcessBuilder("sh", "-c", commands + "test -d $OLD/member").start();

        assertThat(shell.waitFor()).isZero();
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void usesTheDiscoveredUnitAndTheDirectoriesOfEachMember() {
        NodeLayout layout =
                NodeLayout.of(
                                Optional.of("k0scontroller.service"),
                                Optional.of(Path.of("/var/lib/k0s/etcd")),
                                Optional.empty())
                        .with(
                                "m2",
                                NodeLayout.of(
                                        Optional.empty(),
                                        Optional.of(Path.of("/fast disk")),
                                        Optional.empty()));

        assertThat(runbook(InstallationKind.OTHER, layout))
                .contains(
                        "systemctl stop k0scontroller",
                        "journalctl -u k0scontroller",
                        "DATA=/var/lib/k0s/etcd\n")
                .doesNotContain("/var/lib/etcd");
        assertThat(layout.data().ofMember("m2")).contains(Path.of("/fast disk"));
        assertThat(layout.data().ofMember("m3")).contains(Path.of("/var/lib/k0s/etcd"));
    }

    @Test
    void inventsNoUnitOrDirectory() {
        assertThat(runbook(InstallationKind.OTHER))
                .contains("DATA=DATA_DIR")
                .doesNotContain("systemctl", "journalctl", "/var/lib/etcd");
    }

    @Test
    void unblocksTheUnitUnderItsFullName() {
        assertThat(runbook(InstallationKind.DEBIAN))
                .contains("/etcd.service.d/zz-quorate-restore.conf");
    }

    private static String runbook(InstallationKind installation) {
        return runbook(installation, NodeLayout.UNKNOWN);
    }

    private static String runbook(InstallationKind installation, NodeLayout layout) {
        var statefulSet = Optional.<StatefulSetSpec>empty();
        if (installation == InstallationKind.STATEFULSET) {
            statefulSet =
                    Optional.of(
                            new StatefulSetSpec(
                                    "shop",
                                    "etcd",
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty()));
        }
        var external =
                new AdoptedAccess(
                        List.of(URI.create("http://192.0.2.1:2379")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        installation,
                        List.of(),
                        statefulSet,
                        Optional.empty(),
                        layout);
        var noBackups =
                new RunbookFacts.Backups(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        var facts =
                new RunbookFacts(
                        new AdoptedSpec(
                                "prod",
                                external,
                                SpecReader.defaults().policies(),
                                ClusterSpec.ReplacementSettings.OFF),
                        List.of(),
                        KnownMembers.NONE,
                        Path.of("/var/lib/quorate"),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        "SHA256:key",
                        /* hasKit= */ false,
                        noBackups,
                        "0.1.0",
                        Instant.EPOCH);
        return String.join("\n", Runbook.lines(facts));
    }
}

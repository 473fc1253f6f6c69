package dev.quorate.app.restore;

import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.ExternalSpec.Installation;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The steps that the owner of an external cluster takes to repair it or to put a snapshot file in
/// place. They depend on the software that installed etcd. No step deletes data.
///
/// @param members the members as last observed
/// @param unique part of the cluster token, which must be the same on all nodes
record OwnerProcedure(Installation installation, List<KnownMembers.Member> members, String unique) {
    /// The location of the snapshot file on the manager and on each node.
    static final String SNAPSHOT = "/root/etcd-restore.db";

    private static final String MANIFESTS = "/etc/kubernetes/manifests";
    private static final String STOPPED = "/etc/kubernetes/manifests-stopped";
    private static final String STATIC_PODS =
            "etcd.yaml kube-apiserver.yaml kube-controller-manager.yaml kube-scheduler.yaml";

    /// An instruction and its shell commands.
    record Step(String text, List<String> commands) {
        Step(String text, String... commands) {
            this(text, List.of(commands));
        }
    }

    /// Returns how to find out why a member is down, and how to replace it.
    Step repair() {
        return switch (installation) {
            case KUBEADM ->
                    new Step(
                            "Read etcd's log on the failed node. If the member's data is lost,"
                                + " remove the member with `etcdctl member remove`, run `kubeadm"
                                + " reset` on that node, and join it again with `kubeadm join"
                                + " --control-plane`. Never start the first control plane node with"
                                + " an empty data directory: it may create a cluster of its own.",
                            "tail -n 50 /var/log/pods/kube-system_etcd-*/etcd/*.log");
            case K3S, RKE2 ->
                    new Step(
                            "Read the log on the failed node. If the member's data is lost, delete"
                                + " its Node object, which removes the member, and join the server"
                                + " again.",
                            "journalctl -u %s -n 50".formatted(unit()));
            case KUBESPRAY ->
                    new Step(
                            "Read the log on the failed node. If the member's data is lost, run"
                                    + " Kubespray's `recover-control-plane.yml`.",
                            "journalctl -u etcd -n 50");
            case DEBIAN, OTHER ->
                    new Step(
                            "Read the log on the failed node. If the member's data is lost, use"
                                + " `etcdctl member remove` and `etcdctl member add`, then start it"
                                + " with an empty data directory and"
                                + " `--initial-cluster-state=existing`.",
                            "journalctl -u etcd -n 50");
        };
    }

    /// Returns the files that a restore needs besides the snapshot.
    String alsoNeeded() {
        return switch (installation) {
            case KUBEADM ->
                    "`/etc/kubernetes/pki`, the kubeadm configuration, and the file named by the"
                            + " API server's `--encryption-provider-config`";
            case KUBESPRAY ->
                    "the Kubespray inventory with its credentials, `/etc/ssl/etcd` and"
                            + " `/etc/kubernetes/ssl`";
            case K3S, RKE2 -> "`/var/lib/rancher/%s/server/token`".formatted(installation.label());
            case DEBIAN, OTHER -> "etcd's configuration and certificates";
        };
    }

    /// Returns the steps that replace the cluster's data with [#SNAPSHOT].
    List<Step> restore() {
        return switch (installation) {
            case K3S, RKE2 -> clusterReset();
            case KUBEADM -> staticPods();
            case KUBESPRAY, DEBIAN, OTHER -> systemdUnits();
        };
    }

    private String unit() {
        return installation == Installation.K3S ? "k3s" : "rke2-server";
    }

    private List<Step> clusterReset() {
        var product = installation.label();
        return List.of(
                new Step("On every server:", "systemctl stop " + unit()),
                new Step(
                        "On one server only. On a new machine, add `--token` with the old server"
                                + " token:",
                        "%s server --cluster-reset --cluster-reset-restore-path=%s --etcd-s3=false"
                                .formatted(product, SNAPSHOT),
                        "systemctl start " + unit()),
                new Step(
                        "On each of the other servers, but not on the restored one:",
                        "mv -T /var/lib/rancher/%1$s/server/db /var/lib/rancher/%1$s/server/db.before-$(date +%%s)"
                                .formatted(product),
                        "systemctl start " + unit()));
    }

    private List<Step> staticPods() {
        var steps = new ArrayList<Step>();
        steps.add(
                new Step(
                        "On every control plane node, copy `%1$s` out of the running etcd container. If etcd is not running, take `%1$s` from an etcd release of the same minor version instead:"
                                .formatted(tool()),
                        "for fd in /proc/[0-9]*/fd/*; do",
                        "    if [ \"$fd\" -ef /var/lib/etcd/member/snap/db ]; then cp \"${fd%%/fd/*}/root/usr/local/bin/%s\" /usr/local/bin/; fi"
                                .formatted(tool()),
                        "done"));
        steps.add(
                new Step(
                        "On every node, stop the control plane. Leave no copy of a manifest in `%s`, because the kubelet would run it:"
                                .formatted(MANIFESTS),
                        "mkdir -p " + STOPPED,
                        "(cd %s && mv %s %s/)".formatted(MANIFESTS, STATIC_PODS, STOPPED),
                        "while pidof kube-apiserver kube-controller-manager kube-scheduler"
                                + " >/dev/null; do sleep 1; done"));
        steps.addAll(installData());
        steps.add(
                new Step(
                        "When all nodes have their data, start the control plane on every node:",
                        "mv %s/*.yaml %s/".formatted(STOPPED, MANIFESTS)));
        steps.add(
                new Step(
                        "Wait for the API server:",
                        "until kubectl --kubeconfig /etc/kubernetes/admin.conf get --raw /readyz;"
                                + " do sleep 5; done"));
        return steps;
    }

    private List<Step> systemdUnits() {
        var steps = new ArrayList<Step>();
        steps.add(
                new Step(
                        "Stop the clients, including any Kubernetes API servers. Then, on every"
                                + " node:",
                        "systemctl stop etcd"));
        steps.addAll(installData());
        steps.add(
                new Step(
                        "When all nodes have their data, start etcd on every node, and then the"
                                + " clients:",
                        "systemctl start --no-block etcd"));
        return steps;
    }

    private List<Step> installData() {
        var started = members.stream().filter(member -> !member.name().isEmpty()).toList();
        if (started.isEmpty()) {
            return List.of(
                    new Step(
                            "The members are unknown, because the cluster has not responded. On"
                                    + " every node, follow"
                                    + " https://etcd.io/docs/latest/op-guide/recovery/ with:",
                            "%s snapshot restore --help".formatted(tool())));
        }
        var all =
                started.stream()
                        .flatMap(member ->
                                member.peerUrls().stream().map(url -> member.name() + "=" + url))
                        .collect(Collectors.joining(","));
        var dataDir =
                installation == Installation.DEBIAN ? "/var/lib/etcd/default" : "/var/lib/etcd";
        return started.stream()
                .map(member ->
                        new Step(
                                "On the node of member %s. Change `DATA` if its `--data-dir` differs:"
                                        .formatted(member.name()),
                                "DATA=%s NOW=$(date +%%s)".formatted(dataDir),
                                "{ [ ! -e \"$DATA/member/snap/db\" ] || flock -w 60"
                                        + " \"$DATA/member/snap/db\" true || { echo etcd is still"
                                        + " running; false; }; } &&",
                                "%s snapshot restore %s --data-dir \"$DATA/restored-$NOW\" \\"
                                        .formatted(tool(), SNAPSHOT),
                                "    --name %s --initial-advertise-peer-urls %s \\"
                                        .formatted(
                                                ShellText.quoted(member.name()),
                                                ShellText.quoted(
                                                        String.join(",", member.peerUrls()))),
                                "    --initial-cluster %s \\".formatted(ShellText.quoted(all)),
                                "    --initial-cluster-token restore-%s &&".formatted(unique),
                                "chown -R --reference=\"$DATA\" \"$DATA/restored-$NOW\" &&",
                                "{ [ ! -e \"$DATA/member\" ] || mv -T \"$DATA/member\""
                                        + " \"$DATA/member.before-$NOW\"; } &&",
                                "mv -T \"$DATA/restored-$NOW/member\" \"$DATA/member\""))
                .toList();
    }

    private String tool() {
        var old =
                members.stream()
                        .flatMap(member -> member.version().stream())
                        .anyMatch(version -> version.startsWith("3.4."));
        return old ? "etcdctl" : "etcdutl";
    }
}

package dev.quorate.nodes;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.plan.OutageAdvice;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.net.Urls;
import dev.quorate.nodes.kubeadm.KubeadmNode;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.EtcdNode;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The commands for the parts of a restore that are left to the cluster's owner.
record OwnerCommands(Nodes nodes) {
    private static final String MOVE =
            "sudo mv /etc/kubernetes/%skube-{apiserver,controller-manager,scheduler}.yaml"
                    + " /etc/kubernetes/%s";
    private static final String EVERY_NODE =
            "on each control plane node, if Kubernetes uses this etcd";

    /// Returns a note for the plan, if API servers may use the cluster and Quorate cannot stop
    /// them.
    Optional<String> stopApi() throws IOException, InterruptedException {
        return apiElsewhere()
                ? Optional.of(
                        "Stop the Kubernetes API servers first, because their caches would keep the"
                                + " newer objects: "
                                + MOVE.formatted("manifests/", "")
                                + "  # "
                                + EVERY_NODE)
                : Optional.empty();
    }

    private boolean apiElsewhere() throws IOException, InterruptedException {
        if (nodes.usable().stream().anyMatch(EtcdNode::runsApi)) {
            return false;
        }
        var found = new HashSet<Boolean>();
        for (var node : nodes.usable()) {
            node.shell().hasKubernetesData().ifPresent(found::add);
        }
        return !found.equals(Set.of(false));
    }

    /// @param left the hosts that are no longer members
    /// @param placed the names of the hosts that have the restored data
    /// @param before the members before the restore, as far as they are known
    Remedy afterRestore(List<HostSpec> left, List<String> placed, List<KnownMembers.Member> before)
            throws IOException, InterruptedException {
        var external = nodes.cluster().spec().access();
        var commands = new ArrayList<Remedy>();
        if (apiElsewhere()) {
            commands.add(
                    Remedy.shell(
                                    MOVE.formatted("", "manifests/")
                                            + " && sudo systemctl restart kubelet")
                            .comment(EVERY_NODE));
        }
        for (var host : external.hosts()) {
            if (placed.contains(host.name()) && nodes.lost().containsKey(host.name())) {
                var start =
                        external.systemdUnit()
                                .map(SystemdNode::unblockCommand)
                                .orElse(
                                        "sh -c 'mv %s/*.yaml %s/'"
                                                .formatted(
                                                        KubeadmNode.STOPPED,
                                                        KubeadmNode.MANIFESTS));
                commands.add(
                        Remedy.shell("sudo " + start)
                                .comment(
                                        "on node %s, if it returns and stays stopped; it has the restored data"
                                                .formatted(host.name())));
            }
        }
        if (!left.isEmpty()) {
            commands.add(
                    OutageAdvice.stopNode(external)
                            .comment(
                                    "at once on %s, if they return with their old data"
                                            .formatted(
                                                    left.stream()
                                                            .map(HostSpec::name)
                                                            .collect(Collectors.joining(", ")))));
            commands.add(
                    OutageAdvice.saveReturnedWrites(
                            nodes.cluster().name(),
                            nodes.cluster().record().inPlace().orElseThrow().revision()));
            commands.add(
                    addBack(
                            external.installation(),
                            left.stream().map(host -> peer(host, before)).toList()));
            var targets = left.stream().flatMap(host -> host.ssh().stream()).toList();
            var name = nodes.cluster().name();
            var all =
                    Stream.concat(
                                    nodes.usable().getFirst().shell().host().ssh().stream(),
                                    targets.stream())
                            .toList();
            var key =
                    all.stream()
                            .flatMap(target -> target.identityFile().stream())
                            .findFirst()
                            .map(file -> List.of("--ssh-key", file.toString()))
                            .orElse(List.of());
            commands.add(
                    Subcommand.CLUSTER_ADOPT
                            .on(name)
                            .with("--ssh", SshTarget.list(all))
                            .withAll(key)
                            .comment("when they have joined, adds them to the spec again"));
        }
        return commands.stream().collect(Remedy.inOrder());
    }

    /// Returns the member that a host had, or else one like the others at the host's address.
    private Peer peer(HostSpec host, List<KnownMembers.Member> before) {
        var url = URI.create(nodes.usable().getFirst().member().peerUrl());
        return before.stream()
                .filter(member ->
                        member.name().matches("[\\w.-]+")
                                && member.peerUrls().getFirst().matches("[\\w.:/\\[\\]-]+"))
                .filter(member ->
                        Stream.concat(member.endpoint().stream(), member.peerUrls().stream())
                                .anyMatch(at -> nodes.hostAt(at).equals(Optional.of(host.name()))))
                .findFirst()
                .map(member -> new Peer(member.name(), member.peerUrls().getFirst()))
                .orElse(
                        new Peer(
                                host.name(),
                                url.getScheme()
                                        + "://"
                                        + new Endpoint(host.address(), Urls.port(url))));
    }

    private Remedy addBack(InstallationKind installation, List<Peer> left) {
        EtcdNode first = nodes.usable().getFirst();
        HostSpec host = first.shell().host();
        if (first.runsApi()) {
            return AdoptedNode.on(
                            host, "kubectl --kubeconfig /etc/kubernetes/admin.conf delete node")
                    .withAll(left.stream().map(Peer::member).toList())
                    .then(
                            Remedy.shell("sudo " + KubeadmNode.PRINT_JOIN_COMMAND)
                                    .comment(
                                            "on node %s; run the printed command on one new node at a time"
                                                    .formatted(host.name())));
        }
        if (installation == InstallationKind.KUBESPRAY) {
            return addWithKubespray();
        }
        return left.stream().map(this::addAsLearner).collect(Remedy.inOrder());
    }

    /// Follows "Adding an etcd node" in `docs/operations/nodes.md` of Kubespray.
    static Remedy addWithKubespray() {
        String options = " --limit=etcd,kube_control_plane -e ignore_assert_errors=yes";
        Remedy join =
                Remedy.shell(
                                "ansible-playbook --become -i INVENTORY cluster.yml"
                                        + options
                                        + " -e etcd_retries=10")
                        .comment(
                                "in Kubespray, once the new nodes are in the inventory and have"
                                        + " no etcd data");
        return join.then(
                Remedy.shell("ansible-playbook --become -i INVENTORY upgrade-cluster.yml" + options)
                        .comment("updates etcd's configuration on all nodes"));
    }

    private Remedy addAsLearner(Peer node) {
        Remedy member = Subcommand.ETCDCTL.on(nodes.cluster().name()).with("--", "member");
        Remedy add =
                member.with("add", node.member(), "--learner", "--peer-urls=" + node.peerUrl());
        AdoptedNode usual = nodes.usable().getFirst().shell();
        String old =
                usual.layout().data()
                        + "/member"
                        + (usual.layout().wal().isEmpty() ? "" : " and " + usual.layout().wal());
        add =
                add.then(
                        Remedy.check(
                                "on %s, move the old data out of the way (%s on the other nodes), and give etcd the printed settings"
                                        .formatted(node.member(), Text.printable(old))));
        // An interrupted restore may have left the unit blocked.
        Remedy start =
                usual.unit()
                        .map(unit ->
                                Remedy.shell(
                                                "sudo systemctl enable %s && sudo %s"
                                                        .formatted(
                                                                unit,
                                                                SystemdNode.unblockCommand(unit)))
                                        .comment("on " + node.member()))
                        .orElse(Remedy.check("start etcd on " + node.member()));
        return add.then(start)
                .then(
                        member.with("promote", "ID")
                                .comment(
                                        "with the printed ID, once %s runs"
                                                .formatted(node.member())));
    }
}

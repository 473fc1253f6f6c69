package dev.quorate.restore.node;

import dev.quorate.ShellText;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.host.ssh.ExternalNode;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.restore.external.EtcdNode;
import dev.quorate.restore.kubeadm.KubeadmNode;
import dev.quorate.restore.systemd.SystemdNode;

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
            "  # on each control plane node, if Kubernetes uses this etcd";

    /// Returns a note for the plan, if API servers may use the cluster and Quorate cannot stop
    /// them.
    Optional<String> stopApi() throws IOException, InterruptedException {
        return apiElsewhere()
                ? Optional.of(
                        "Stop the Kubernetes API servers first, because their caches would keep the"
                                + " newer objects: "
                                + MOVE.formatted("manifests/", "")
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
    List<String> afterRestore(
            List<HostSpec> left, List<String> placed, List<KnownMembers.Member> before)
            throws IOException, InterruptedException {
        var external = nodes.cluster().spec().requireExternal();
        var commands = new ArrayList<String>();
        if (apiElsewhere()) {
            commands.add(
                    MOVE.formatted("", "manifests/")
                            + " && sudo systemctl restart kubelet"
                            + EVERY_NODE);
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
                        ExternalNode.on(host, start)
                                + ", if it returns and stays stopped; it has the restored data");
            }
        }
        if (!left.isEmpty()) {
            commands.add(
                    "sudo %s  # at once on %s, if they return with their old data"
                            .formatted(
                                    external.stopCommand(),
                                    left.stream()
                                            .map(HostSpec::name)
                                            .collect(Collectors.joining(", "))));
            commands.addAll(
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
                            .map(file -> " --ssh-key " + ShellText.quoted(file.toString()))
                            .orElse("");
            commands.add(
                    "quorate cluster adopt %s --ssh %s  # when they have joined, adds them to the spec again"
                            .formatted(
                                    name, SshTarget.option(all).replaceFirst("^--ssh ", "") + key));
        }
        return commands;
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
                                        + new Endpoint(host.address(), url.getPort())));
    }

    private List<String> addBack(Installation installation, List<Peer> left) {
        var first = nodes.usable().getFirst();
        var host = first.shell().host();
        if (first.runsApi()) {
            return List.of(
                    ExternalNode.on(
                            host,
                            "kubectl --kubeconfig /etc/kubernetes/admin.conf delete node "
                                    + left.stream()
                                            .map(Peer::member)
                                            .collect(Collectors.joining(" "))),
                    ExternalNode.on(
                                    host,
                                    "sh -c 'kubeadm token create --print-join-command"
                                            + " --certificate-key $(kubeadm init phase upload-certs"
                                            + " --upload-certs | tail -n 1)'")
                            + "; run the printed command on one new node at a time");
        }
        if (installation == Installation.KUBESPRAY) {
            return List.of(
                    "ansible-playbook -i INVENTORY cluster.yml --limit=etcd,kube_control_plane -e"
                        + " ignore_assert_errors=yes -e etcd_retries=10  # in Kubespray, once the"
                        + " new nodes are in the inventory and have no etcd data");
        }

        return left.stream()
                .map(node ->
                        "quorate etcdctl -c %s -- member add %s --learner --peer-urls=%s  # then enable and start etcd on %2$s with an empty data directory and the printed settings\nquorate etcdctl -c %1$s -- member promote ID  # with the printed ID, once %2$s runs"
                                .formatted(nodes.cluster().name(), node.member(), node.peerUrl()))
                .flatMap(String::lines)
                .toList();
    }
}

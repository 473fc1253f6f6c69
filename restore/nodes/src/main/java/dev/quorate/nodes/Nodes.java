package dev.quorate.nodes;

import static dev.quorate.restore.adopted.AdoptedSteps.wrongHosts;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.app.recovery.MemberRestarts;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.node.NodeIdentity;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberUrls;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.net.Urls;
import dev.quorate.nodes.kubeadm.ControlPlaneRebuild;
import dev.quorate.nodes.kubeadm.KubeadmNode;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.MarkedData;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/// The nodes in the spec of an adopted cluster. Reading them does not need etcd.
///
/// @param lost the error of each node that is silent or no longer has etcd, by name
/// @param rebuild supplies the files of empty kubeadm nodes
public record Nodes(
        AdoptedCluster cluster,
        List<HostSpec> hosts,
        List<EtcdNode> usable,
        NavigableMap<String, OperatorException> lost,
        Optional<ControlPlaneRebuild> rebuild)
        implements MemberRestarts {
    /// Reads every node in the spec.
    ///
    /// @throws OperatorException if Quorate cannot restore this installation, the spec has no
    ///   hosts, or none is usable
    public static Nodes read(AdoptedCluster cluster) throws IOException, InterruptedException {
        return readUsable(cluster, KubeadmNode.SavedFiles.NONE);
    }

    /// Like [#read(AdoptedCluster)], but an empty kubeadm node is usable if its files were saved.
    public static Nodes read(AdoptedCluster cluster, ControlPlaneRebuild rebuild)
            throws IOException, InterruptedException {
        Nodes found = readUsable(cluster, rebuild::saved);
        return new Nodes(cluster, found.hosts, found.usable, found.lost, Optional.of(rebuild));
    }

    Nodes readAgain() throws IOException, InterruptedException {
        return rebuild.isPresent() ? read(cluster, rebuild.get()) : read(cluster);
    }

    private static Nodes readUsable(AdoptedCluster cluster, KubeadmNode.SavedFiles saved)
            throws IOException, InterruptedException {
        var external = cluster.spec().access();
        if (!external.restorableOnHosts()) {
            cluster.require(Capability.REPLACE_DATA);
        }
        if (external.hosts().isEmpty()) {
            throw wrongHosts(cluster, "the spec lists no hosts");
        }
        var nodes = inspect(cluster, saved);
        nodes.requireUsable();
        return nodes;
    }

    /// Requires one usable node, and that each of the others is silent or empty.
    void requireUsable() {
        for (var failed : lost.values()) {
            if (failed.code() != ErrorCode.HOST_UNREACHABLE
                    && failed.code() != ErrorCode.NODE_EMPTY) {
                throw failed.failure() == Failure.HOST_ACCESS && !usable.isEmpty()
                        ? failed.withRemedy(
                                failed.remedy()
                                        .then(
                                                Remedy.changeSpec(
                                                        cluster.name(),
                                                        "if that node is lost for good, remove it"
                                                                + " from `hosts`")))
                        : failed;
            }
        }
        if (usable.isEmpty()) {
            throw lost.firstEntry().getValue();
        }
    }

    private static Nodes inspect(AdoptedCluster cluster, KubeadmNode.SavedFiles saved)
            throws IOException, InterruptedException {
        var external = cluster.spec().access();
        var found = new ConcurrentHashMap<HostSpec, EtcdNode>();
        var failures = new ConcurrentSkipListMap<String, OperatorException>();
        FanOut.onAll(
                external.hosts(),
                host -> {
                    try {
                        found.put(
                                host,
                                external.systemdUnit().isPresent()
                                        ? SystemdNode.read(
                                                cluster.node(host), external.systemdUnit().get())
                                        : KubeadmNode.read(cluster, host, saved));
                    } catch (OperatorException failed) {
                        failures.put(host.name(), failed);
                    }
                });
        var usable =
                external.hosts().stream()
                        .flatMap(host -> Stream.ofNullable(found.get(host)))
                        .toList();
        return new Nodes(cluster, external.hosts(), usable, failures, Optional.empty());
    }

    /// Ends a restore that the record calls unfinished if the nodes show that it has finished.
    /// Nodes that cannot be inspected show nothing.
    public static void catchUp(AdoptedCluster cluster) throws IOException, InterruptedException {
        var record = cluster.record();
        if (cluster.spec().access().restoresOnHosts()
                && record.state() == State.RESTORING
                && !cluster.state().awaitsVerification(record.incarnation())
                && cluster.state().writable()) {
            var nodes = inspect(cluster, KubeadmNode.SavedFiles.NONE);
            var _ =
                    DataReplacement.catchUp(
                            cluster.state(), nodes.report(), nodes::report, Set.of());
        }
    }

    /// Reports which data the nodes have. A mark from before the adoption is ignored.
    DataReport report() throws IOException, InterruptedException {
        Map<EtcdNode, AdoptedNode.Facts> facts = facts();
        DataReport data = report(facts, false);
        // Only the quorum of the record's own members decides a phase.
        if (!data.runs(cluster.record().incarnation())) {
            return data;
        }
        return report(facts, hasQuorum(cluster.observe(AdoptedSteps.PROBE_TIMEOUT)));
    }

    DataReport report(ClusterView seen) throws IOException, InterruptedException {
        return report(facts(), hasQuorum(seen));
    }

    private static boolean hasQuorum(ClusterView view) {
        return view.voters().stream().anyMatch(MemberView::healthy);
    }

    /// Reports the data without waiting for etcd, so no member counts as serving.
    DataReport reportData() throws IOException, InterruptedException {
        return report(facts(), false);
    }

    private Map<EtcdNode, AdoptedNode.Facts> facts() throws IOException, InterruptedException {
        var found = new ConcurrentHashMap<EtcdNode, AdoptedNode.Facts>();
        FanOut.onAll(usable, node -> found.put(node, node.shell().facts(node.etcd())));
        return found;
    }

    private DataReport report(Map<EtcdNode, AdoptedNode.Facts> found, boolean quorum)
            throws IOException {
        var members = new ArrayList<MarkedData>();
        for (EtcdNode node : usable) {
            AdoptedNode.Facts facts = Objects.requireNonNull(found.get(node));
            var activity = Activity.of(facts.etcdEnabled() && quorum, facts.running());
            members.add(new MarkedData(placement(node), activity, facts.directories()));
        }
        var record = cluster.record();
        return MarkedData.report(members, record, record.createdAt());
    }

    static Placement placement(EtcdNode node) {
        return new Placement(node.name(), node.member().name());
    }

    EtcdNode node(String name) {
        return usable.stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
    }

    /// Returns the lowest version, whose data every member can read.
    EtcdVersion version() {
        return usable.stream()
                .map(node -> node.member().version())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /// Requires that the nodes are the members of the cluster: an omitted voter would keep its old
    /// data, and any other node may belong to another cluster.
    ///
    /// A first node that lost its data bootstraps a cluster of its own, with the same cluster ID.
    /// The other nodes then are no longer members, but their settings name the first.
    ///
    /// @return the nodes and members that a restore leaves out
    /// @throws OperatorException if there are any, unless they are silent and the operator has
    ///   confirmed that they are lost
    List<String> requireMembers(ClusterView view, Matches matches, boolean skipUnreachable)
            throws IOException, InterruptedException {
        List<Member> members = matches.list().members();
        for (var node : usable) {
            Optional<Member> own = matches.memberOf(node);
            var url = node.member().peerUrl();
            if (own.isEmpty()
                    && members.stream().noneMatch(member -> hasJoined(node, member))
                    && !node.blocked()) {
                throw wrongHosts(
                        cluster,
                        "etcd on node %s (%s) is not a known member of the cluster"
                                .formatted(node.name(), url));
            }
            if (node instanceof SystemdNode unit
                    && !NodeIdentity.maySpellTheSame(url, matches.restoredUrl(node))) {
                throw unit.refusal(
                        "its --initial-advertise-peer-urls is %s, but its member has %s"
                                .formatted(url, matches.restoredUrl(node)));
            }
            if (node instanceof SystemdNode unit
                    && own.filter(member -> member.peerUrls().size() > 1).isPresent()) {
                throw unit.refusal(
                        "its member has more than one peer URL: "
                                + String.join(",", own.get().peerUrls()));
            }
        }
        if (usable.stream().map(node -> node.member().name()).distinct().count() < usable.size()
                || usable.stream().map(node -> node.member().peerUrl()).distinct().count()
                        < usable.size()) {
            throw wrongHosts(
                    cluster, "two hosts in the spec have the same etcd member name or peer URL");
        }
        var omitted = new TreeMap<>(lost);
        for (var member : members) {
            if (!member.learner() && !matches.hasNode(member)) {
                var label =
                        "member %s (%s)"
                                .formatted(member.name(), String.join(", ", member.peerUrls()));
                // A host's SSH address and name can both differ from its member's.
                var host =
                        hostAt(member.peerUrls().getFirst())
                                .filter(lost::containsKey)
                                .orElse(member.name());
                var doubt =
                        lost.isEmpty()
                                ? ""
                                : ", unless it is one that Quorate cannot inspect: "
                                        + String.join(", ", lost.keySet());
                var refusal =
                        lost.getOrDefault(
                                host,
                                wrongHosts(cluster, "no host in the spec runs " + label + doubt));
                if (view.answers().stream()
                        .anyMatch(answer -> answer.member().equals(member.id()))) {
                    throw refusal.withProblem(
                            "%s; etcd still responds there, and would keep serving the old data"
                                    .formatted(refusal.problem()));
                }
                omitted.put(host, refusal);
            }
        }
        for (var endpoint : vanished()) {
            omitted.put(
                    endpoint,
                    wrongHosts(
                            cluster,
                            "no host in the spec runs the member at %s, which vanished from the member list and may still have its data"
                                    .formatted(endpoint)));
        }
        if (!omitted.isEmpty() && !skipUnreachable) {
            var first = omitted.firstEntry().getValue();
            throw first.withRemedy(
                    first.remedy()
                            .then(
                                    Remedy.check(
                                            "if these are lost for good: %s. To avoid a split brain, check that they are off and cannot return with their data, and only then run:"
                                                    .formatted(
                                                            Text.printable(
                                                                    String.join(
                                                                            ", ",
                                                                            omitted.keySet())))))
                            .then(Remedy.repeat().overriding(SafetyCheck.UNREACHABLE_HOSTS)));
        }
        return List.copyOf(omitted.keySet());
    }

    /// Returns the endpoints of vanished members that are on none of the hosts. A restore changes
    /// the member IDs, so an endpoint at which a present member responds has not vanished.
    List<String> vanished() throws IOException {
        KnownMembers known = cluster.knownMembers();
        List<String> inUse =
                known.members().stream().flatMap(member -> member.endpoint().stream()).toList();
        return known.former(false)
                .filter(url -> !inUse.contains(url) && hostAt(url).isEmpty())
                .toList();
    }

    /// Returns the name of the host that a URL leads to. A loopback address leads to this machine.
    Optional<String> hostAt(String url) {
        URI uri = URI.create(url);
        String address = Urls.host(uri);
        for (EtcdNode node : usable) {
            if (node.member().peerUrl().contains("//" + address + ":")) {
                return Optional.of(node.name());
            }
        }
        for (HostSpec host : hosts) {
            if (address.equalsIgnoreCase(host.address())
                    || address.equals("[" + host.address() + "]")) {
                return Optional.of(host.name());
            }
        }
        if (MemberUrls.isLoopback(uri)) {
            return hosts.stream().filter(HostSpec::local).map(HostSpec::name).findFirst();
        }
        return Optional.empty();
    }

    /// Finds the member of each node. This reads the IDs in the nodes' data.
    Matches match(Membership list) throws IOException, InterruptedException {
        var writers = new ConcurrentHashMap<EtcdNode, HostFacts.Writer>();
        FanOut.onAll(
                usable, node -> node.shell().writer().ifPresent(ids -> writers.put(node, ids)));
        return Matches.of(list, usable, writers);
    }

    /// Returns the best available member list.
    Membership memberList(ClusterView view) throws IOException {
        boolean noneKnown = cluster.knownMembers().members().isEmpty();
        if (view.membership().filter(list -> list.confirmed() || noneKnown).isPresent()) {
            return view.membership().get();
        }
        return lastMemberList();
    }

    /// Returns the last known member list. A recovered manager has not seen any, and takes it from
    /// the nodes' settings.
    Membership lastMemberList() throws IOException {
        KnownMembers known = cluster.knownMembers();
        Stream<Member> members =
                known.members().stream()
                        .map(at -> voter(MemberId.parse(at.id()), at.name(), at.peerUrls()));
        if (known.members().isEmpty()) {
            members =
                    usable.stream()
                            .flatMap(node -> node.member().initialCluster().stream())
                            .distinct()
                            .map(entry -> entry.split("=", 2))
                            .map(entry ->
                                    voter(
                                            MemberId.NONE,
                                            entry[0],
                                            List.of(entry[entry.length - 1])));
        }
        return new Membership(known.clusterId(), 0, false, members.toList());
    }

    private static Member voter(MemberId id, String name, List<String> peerUrls) {
        return new Member(id, name, peerUrls, List.of(), false);
    }

    private static boolean hasJoined(EtcdNode node, Member member) {
        return member.peerUrls().stream()
                .anyMatch(
                        url -> node.member().initialCluster().contains(member.name() + "=" + url));
    }

    /// Returns the owner's cluster token if it is safe for a restore on these nodes (ADR 8): they
    /// are all members, and the cluster still has IDs from that token.
    Optional<String> ownersClusterToken(List<EtcdNode> restored, Matches matches)
            throws IOException {
        var known = cluster.knownMembers();
        var complete = restored.size() == hosts.size() && vanished().isEmpty();
        var urls = restored.stream().map(matches::restoredUrl).toList();
        var clusterTokens =
                restored.stream().map(node -> node.member().clusterToken()).distinct().toList();
        var ids = known.members().stream().map(member -> MemberId.parse(member.id())).toList();
        boolean sameMembers =
                known.members().stream().allMatch(member -> urls.containsAll(member.peerUrls()));
        if (clusterTokens.size() != 1 || !complete || !sameMembers) {
            return Optional.empty();
        }
        return clusterTokens
                .getFirst()
                .filter(clusterToken ->
                        urls.stream()
                                .anyMatch(url ->
                                        ids.contains(MemberId.ofBootstrap(url, clusterToken))));
    }

    /// Returns the nodes on which etcd is running with its data.
    List<EtcdNode> running() throws IOException, InterruptedException {
        Set<EtcdNode> inUse = ConcurrentHashMap.newKeySet();
        FanOut.onAll(
                usable,
                node -> {
                    if (node.shell().inUse()) {
                        inUse.add(node);
                    }
                });
        return usable.stream().filter(inUse::contains).toList();
    }

    /// Returns the stopped units that have their data, if a majority of the nodes have theirs. The
    /// kubelet restarts a static pod in any case.
    @Override
    public List<Stopped> restartable() throws IOException, InterruptedException {
        var stopped = new ArrayList<Stopped>();
        var intact = 0;
        for (var node : usable) {
            if (node instanceof SystemdNode unit && node.shell().memberId().isPresent()) {
                intact++;
                var facts = node.shell().facts(node.etcd());
                if (facts.running() && !facts.etcdEnabled()) {
                    stopped.add(new StoppedUnit(unit));
                }
            }
        }
        return 2 * intact > hosts.size() ? stopped : List.of();
    }

    private record StoppedUnit(SystemdNode node) implements Stopped {
        @Override
        public String member() {
            return node.member().name();
        }

        @Override
        public String restart() throws IOException, InterruptedException {
            node.restart();
            return "Started %s on node %s".formatted(node.etcd(), node.name());
        }
    }
}

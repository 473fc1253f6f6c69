package dev.quorate.manager.node;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.node.NodeInspections.Inspection;
import dev.quorate.manager.node.NodeRecords.Served;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberUrls;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Adds the nodes to what etcd's API shows of an adopted cluster, so that the planner can use the
/// view.
///
/// A node has no member record. Its settings say which member it should run, its log says whose
/// data it has, and [NodeRecords] says what it had before.
public final class NodeObserver {
    private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);

    private final StoredClusterState state;
    private final Etcd etcd;
    private final NodeHosts nodes;
    private final UpcomingStops stops;
    private final DataDiagnosis diagnosis;
    private final FanOut fanOut;
    private final Clock clock;
    private final NodeInspections inspections;

    public NodeObserver(
            StoredClusterState state,
            Etcd etcd,
            NodeHosts nodes,
            UpcomingStops stops,
            DataDiagnosis diagnosis,
            FanOut fanOut,
            Clock clock) {
        this.state = state;
        this.etcd = etcd;
        this.nodes = nodes;
        this.stops = stops;
        this.diagnosis = diagnosis;
        this.fanOut = fanOut;
        this.clock = clock;
        this.inspections = new NodeInspections(clock);
    }

    /// Makes the next observation inspect every node, because another process has changed
    /// something.
    public void expireInspections() {
        inspections.expire();
    }

    /// @param api the view of [dev.quorate.manager.observe.AdoptedObserver], just taken
    public ClusterView addNodes(ClusterView api, AdoptedAccess access, Observer.Purpose purpose)
            throws IOException, InterruptedException {

        NodeRecords records = NodeRecords.read(state);
        NodeHosts.Survey survey = nodes.survey(access, api, purpose, stops.hosts());
        List<HostSpec> targets = survey.hosts();
        boolean listIsCertain = api.speaksFor(targets.size());
        var obsolete = new HashMap<>(records.obsolete());
        List<Inspection> inspected =
                fanOut.map(
                        targets,
                        host -> inspections.of(host, survey.inspector(), api, records, purpose));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Map<HostSpec, String> peerUrls = peerUrls(targets, inspected, api, records);
        var spellings = new HashMap<>(records.spellings().orElse(Map.of()));
        var hosts = new ArrayList<HostView>();
        var serving = new HashMap<String, Served>();
        for (int i = 0; i < inspected.size(); i++) {
            HostSpec host = targets.get(i);
            Inspection inspection = inspected.get(i);
            if (inspection.facts().isEmpty()) {
                hosts.add(uninspected(host, inspection.problem().orElseThrow(), api, records));
                continue;
            }
            String advertised = inspection.facts().get().settings().peerUrl();
            String listed = peerUrls.getOrDefault(host, advertised);
            if (!NodeIdentity.maySpellTheSame(listed, advertised)) {
                listed = advertised;
            }
            if (listed.equals(advertised)) {
                spellings.remove(host.name());
            } else {
                spellings.put(host.name(), new NodeRecords.Spelling(advertised, listed));
            }
            NodeFacts facts = inspection.facts().get().withPeerUrl(listed);
            Optional<URI> clientUrl = clientUrl(host, facts.settings(), access);
            var node =
                    new InspectedNode(
                            host,
                            facts,
                            api,
                            records.of(host.name()),
                            separateCluster(facts, clientUrl, api));
            Optional<NodeProblem> join =
                    new JoinRequirements(state.name(), host, facts, api)
                            .firstUnmet(clientUrl.isPresent());
            var obstacles =
                    new NodeView.Obstacles(
                            Optional.empty(),
                            otherOwner(host, facts),
                            join,
                            facts.changing(),
                            facts.runsKubeadm(),
                            facts.token().isPresent());
            if (listIsCertain) {
                obsolete.compute(host.name(), (_, _) -> node.obsoleteLog().orElse(null));
            }
            hosts.add(
                    diagnosis.mark(
                            node.view(
                                    inspection.failure(),
                                    obstacles,
                                    Optional.ofNullable(obsolete.get(host.name())),
                                    clock.instant())));
            node.served().ifPresent(served -> serving.put(host.name(), served));
        }
        if (listIsCertain) {
            write(records.updated(serving, obsolete, spellings, clock.instant()));
        }
        return api.withNodes(hosts);
    }

    /// Returns the peer URL of each node in the member list, or none without such a list. A node
    /// that cannot be inspected takes part, so that no other node gets its member.
    private static Map<HostSpec, String> peerUrls(
            List<HostSpec> targets,
            List<Inspection> inspected,
            ClusterView api,
            NodeRecords records) {
        if (api.membership().isEmpty()) {
            return Map.of();
        }
        var identities = new HashMap<HostSpec, NodeIdentity>();
        for (int i = 0; i < inspected.size(); i++) {
            HostSpec host = targets.get(i);
            Optional<NodeFacts> facts = inspected.get(i).facts();
            if (facts.isPresent()) {
                identities.put(host, identity(host, facts.get(), records));
            } else {
                presumedMember(host, api, records)
                        .map(seen -> NodeIdentity.at(seen.member().peerUrls().getFirst()))
                        .ifPresent(identity -> identities.put(host, identity));
            }
        }
        return NodeIdentity.peerUrls(identities, api.membership().get());
    }

    private static NodeIdentity identity(HostSpec host, NodeFacts facts, NodeRecords records) {
        String advertised = facts.settings().peerUrl();
        return new NodeIdentity(
                advertised,
                facts.log().writer(),
                facts.settings().initialPeerUrl(),
                records.listedUrl(host.name(), advertised));
    }

    private void write(Optional<NodeRecords> updated) throws IOException {
        if (updated.isPresent() && state.writable()) {
            NodeRecords.file(state).write(updated.get(), StateStore.Durability.DEFERRED);
        }
    }

    private Optional<NodeProblem> otherOwner(HostSpec host, NodeFacts facts) throws IOException {
        Optional<String> owner = facts.settings().membershipOwner();
        if (owner.isPresent()) {
            return Optional.of(
                    new NodeProblem(
                            ErrorCode.NOT_APPLICABLE,
                            "%s manages the members of cluster \"%s\", according to %s %s"
                                    .formatted(
                                            owner.get(),
                                            state.name(),
                                            facts.pod().isPresent() ? "pod" : "node",
                                            host.name()),
                            Remedy.check(
                                    "replace the %s with %s"
                                            .formatted(
                                                    facts.pod().isPresent() ? "member" : "machine",
                                                    owner.get()))));
        }
        try {
            new ClaimState(state)
                    .requireAdmitted(
                            facts
                                    .token()
                                    .map(token -> ObservedToken.onHost(host.name(), token))
                                    .stream()
                                    .toList());
            return Optional.empty();
        } catch (OperatorException refused) {
            return Optional.of(NodeProblem.of(refused));
        }
    }

    /// Returns a client URL at which this machine can probe the node's member. Credentials for TLS
    /// are never sent in plain text, and another node's loopback address leads to this machine.
    private static Optional<URI> clientUrl(
            HostSpec host, NodeFacts.Settings settings, AdoptedAccess access) {
        String scheme = access.endpoints().getFirst().getScheme();
        Stream<URI> configured =
                access.endpoints().stream()
                        .filter(url -> Endpoint.of(url).address().equals(host.address()));
        return Stream.concat(MemberUrls.parse(settings.clientUrls()), configured)
                .filter(url ->
                        url.getScheme().equals(scheme)
                                && (host.local() || !MemberUrls.isLoopback(url)))
                .findFirst();
    }

    /// Asks a running etcd that does not respond as a member of the cluster for its own member
    /// list.
    private Optional<NodeView.Separate> separateCluster(
            NodeFacts facts, Optional<URI> clientUrl, ClusterView api) throws InterruptedException {
        boolean responds =
                api.memberAt(facts.settings().peerUrl()).flatMap(MemberView::answered).isPresent();
        if (responds
                || facts.service().processAge().isEmpty()
                || clientUrl.isEmpty()
                || api.membership().isEmpty()) {
            return Optional.empty();
        }
        Endpoint endpoint = Endpoint.of(clientUrl.get());
        EndpointProbe probe = etcd.probe(endpoint, PROBE_DEADLINE);
        if (probe.status().isEmpty() || !probe.linearizable()) {
            return Optional.empty();
        }
        EndpointProbe.Status status = probe.status().get();
        try {
            MemberList own = etcd.members(endpoint, true, PROBE_DEADLINE);
            long shared =
                    own.members().stream()
                            .filter(member -> api.member(member.id()).isPresent())
                            .count();
            if (own.clusterId() == api.membership().get().clusterId()
                    && 2 * shared > api.voters().size()) {
                // The member has only just become healthy.
                return Optional.empty();
            }
            return Optional.of(
                    new NodeView.Separate(
                            own.members().size(), status.appliedIndex(), status.revision()));
        } catch (EtcdException _) {
            return Optional.empty();
        }
    }

    private static HostView uninspected(
            HostSpec host, NodeProblem problem, ClusterView api, NodeRecords records) {
        Optional<MemberView> member = presumedMember(host, api, records);
        var node =
                new NodeView(
                        member.map(seen -> seen.member().label()).orElse(host.name()),
                        member.map(seen -> seen.member().peerUrls().getFirst()).orElse(""),
                        Optional.empty(),
                        NodeView.Activity.UNKNOWN,
                        NodeView.Contents.NONE,
                        new NodeView.Obstacles(
                                Optional.of(problem),
                                Optional.empty(),
                                Optional.empty(),
                                false,
                                false,
                                false),
                        Optional.empty());
        return new HostView(
                        host,
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        HostView.Data.NONE,
                        Optional.of(new HostView.ExitCause(false, false, problem.text())),
                        InspectedNode.probeOf(member))
                .withNode(node);
    }

    /// Returns the member of a node that cannot be inspected.
    private static Optional<MemberView> presumedMember(
            HostSpec host, ClusterView api, NodeRecords records) {
        return records.of(host.name())
                .flatMap(served -> api.memberAt(served.peerUrl()))
                .or(() ->
                        api.members().stream()
                                .filter(seen -> resembles(host, seen.member()))
                                .findFirst());
    }

    private static boolean resembles(HostSpec host, Membership.Member member) {
        String authority = "//" + Text.host(host.address()) + ":";
        return member.name().equals(host.name())
                || member.peerUrls().stream().anyMatch(url -> url.contains(authority));
    }
}

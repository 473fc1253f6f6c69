package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// An immutable observation of a cluster.
///
/// @param at the time at which the observation finished
/// @param membership empty if no member returned a member list
/// @param hosts the hosts in the order of the spec
/// @param members the members with their hosts, in the order of the member list; derived from the
///   other components and cached
/// @param endpoints the probed URLs of an adopted cluster, which has hosts only after [#withNodes]
/// @param version observed only for an upgrade; empty unless every responding voter reported it
public record ClusterView(
        Instant at,
        Optional<Membership> membership,
        List<HostView> hosts,
        List<MemberView> members,
        List<EndpointView> endpoints,
        Optional<ClusterVersion> version) {
    public ClusterView {
        hosts = List.copyOf(hosts);
        members = List.copyOf(members);
        endpoints = List.copyOf(endpoints);
    }

    public ClusterView(Instant at, Optional<Membership> membership, List<HostView> hosts) {
        this(at, membership, hosts, members(membership, hosts), List.of());
    }

    public ClusterView(
            Instant at,
            Optional<Membership> membership,
            List<HostView> hosts,
            List<MemberView> members,
            List<EndpointView> endpoints) {
        this(at, membership, hosts, members, endpoints, Optional.empty());
    }

    public ClusterView withVersion(Optional<ClusterVersion> other) {
        return new ClusterView(at, membership, hosts, members, endpoints, other);
    }

    /// Returns whether this is the view of an adopted cluster.
    public boolean adopted() {
        return !endpoints.isEmpty();
    }

    /// Returns whether the member list is confirmed, and has more voters than half of an adopted
    /// cluster's nodes. A smaller cluster may be an emptied node that serves alone.
    public boolean speaksFor(int nodes) {
        return membership.filter(Membership::confirmed).isPresent() && 2 * voters().size() > nodes;
    }

    /// Returns the view of an adopted cluster together with its nodes.
    public ClusterView withNodes(List<HostView> nodes) {
        return with(membership, nodes);
    }

    /// Returns these nodes with the probes of a later view, unless the member list has changed
    /// since.
    public ClusterView probedAgain(ClusterView later) {
        if (!later.quorum().held()
                || !later.membership
                        .map(Membership::members)
                        .equals(membership.map(Membership::members))) {
            return this;
        }
        var probed = new ArrayList<HostView>();
        for (HostView host : hosts) {
            Optional<Answered> status =
                    later.memberAt(host.peerUrl()).flatMap(MemberView::answered);
            probed.add(
                    status.map(host::withProbe)
                            .orElse(
                                    host.withProbe(
                                            new ProbeResult.NoResponse(
                                                    "the member does not respond"))));
        }
        return later.withNodes(probed);
    }

    /// Returns the view with another member list and other hosts, from which the members are
    /// derived again.
    public ClusterView with(Optional<Membership> list, List<HostView> changed) {
        if (!adopted()) {
            return new ClusterView(at, list, changed);
        }
        var derived = new ArrayList<MemberView>();
        for (Member member : list.map(Membership::members).orElse(List.of())) {
            Optional<MemberView> before = member(member.id());
            State state =
                    before.flatMap(MemberView::answered)
                            .map(status -> MemberView.answering(member, status))
                            .or(() -> before.map(MemberView::state))
                            .orElse(State.UNSTARTED);
            var seen =
                    new MemberView(
                            member, Optional.empty(), state, before.flatMap(MemberView::external));
            derived.add(hostOf(member, changed).map(seen::onNode).orElse(seen));
        }
        return new ClusterView(at, list, changed, derived, endpoints);
    }

    public Optional<MemberView> memberAt(String peerUrl) {
        return members.stream()
                .filter(seen -> seen.member().peerUrls().contains(peerUrl))
                .findFirst();
    }

    private static List<MemberView> members(Optional<Membership> membership, List<HostView> hosts) {
        if (membership.isEmpty()) {
            return List.of();
        }
        var members = new ArrayList<MemberView>();
        for (var member : membership.get().members()) {
            var seen = new MemberView(member, hostOf(member, hosts));
            members.add(
                    seen.state() == State.LOST && dataOnAnotherHost(seen, hosts)
                            ? new MemberView(member, seen.host(), State.UNKNOWN, Optional.empty())
                            : seen);
        }
        return members;
    }

    /// Returns whether an apparently lost member's data is on another host, as when two data
    /// directories are swapped in the spec. A member whose own member record is in place is never
    /// looked for elsewhere.
    private static boolean dataOnAnotherHost(MemberView lost, List<HostView> hosts) {
        return !isRecordOf(lost, lost.host().orElseThrow())
                && hosts.stream()
                        .filter(at -> at.data() == HostView.Data.PRESENT)
                        .anyMatch(at -> isRecordOf(lost, at));
    }

    private static boolean isRecordOf(MemberView seen, HostView at) {
        return at.dataOwner()
                .filter(DataOwner::ours)
                .flatMap(DataOwner::id)
                .filter(seen.member().id()::equals)
                .isPresent();
    }

    private static Optional<HostView> hostOf(Member member, List<HostView> hosts) {
        for (var seen : hosts) {
            if (member.peerUrls().contains(seen.peerUrl())) {
                return Optional.of(seen);
            }
        }
        return Optional.empty();
    }

    /// Returns whether every host of a managed cluster was inspected, and has neither a member
    /// record, data nor an etcd.
    public boolean allHostsEmpty() {
        return !adopted()
                && !hosts.isEmpty()
                && hosts.stream().allMatch(host -> host.isEmpty() && !host.anyEtcdResponds());
    }

    public Optional<HostView> host(String name) {
        return hosts.stream().filter(seen -> seen.spec().name().equals(name)).findFirst();
    }

    public List<MemberView> voters() {
        return members.stream().filter(seen -> !seen.member().learner()).toList();
    }

    /// Returns the sorted client URLs of all voters, including those that are down.
    public List<String> voterUrls() {
        return voters().stream()
                .flatMap(voter -> voter.clientUrl().stream())
                .distinct()
                .sorted()
                .toList();
    }

    public List<MemberView> learners() {
        return members.stream().filter(seen -> seen.member().learner()).toList();
    }

    public Optional<MemberView> member(MemberId id) {
        return members.stream().filter(seen -> seen.member().id().equals(id)).findFirst();
    }

    /// Returns the leader, if the healthy voters agree on one.
    public Optional<MemberView> leader() {
        var named =
                voters().stream()
                        .filter(MemberView::healthy)
                        .flatMap(seen -> seen.answered().stream())
                        .flatMap(status -> status.leader().stream())
                        .distinct()
                        .toList();
        return named.size() == 1 ? member(named.getFirst()) : Optional.empty();
    }

    /// Returns the highest applied index among responding voters, or 0 if none responds.
    public long appliedIndexMax() {
        return voters().stream()
                .flatMap(seen -> seen.answered().stream())
                .mapToLong(Answered::appliedIndex)
                .max()
                .orElse(0);
    }

    /// Returns whether a silent node or pod may have committed writes that the responding members
    /// lack. Members that have lost their data can bootstrap again, with the same IDs. Their
    /// clients may soon take them past the old index, but the member of this host has then never
    /// served in their cluster.
    public boolean lacksWritesOf(HostView host) {
        // A learner has only the leader's entries, and may have received some since the probes.
        boolean learnersLog =
                learners().stream().anyMatch(learner -> host.hasLogOf(learner.member().id()));
        if (learnersLog || host.answered().isPresent() || host.data() == HostView.Data.NONE) {
            return false;
        }
        long reached = host.requireNode().contents().reachedIndex();
        // The stop hook of a blocked survivor removes its member from whichever cluster responds.
        boolean unlisted =
                memberAt(host.peerUrl()).isEmpty()
                        && host.requireNode().pod().filter(NodeView.PodView::survivor).isPresent();
        boolean neverServed = unlisted || hasUnservedMemberAt(host.peerUrl());
        return reached > appliedIndexMax() || (neverServed && hasServedBefore(host));
    }

    private boolean hasServedBefore(HostView host) {
        if (host.hasLogOf(MemberId.NONE)) {
            return false;
        }
        NodeView node = host.requireNode();
        if (node.pod().isPresent()) {
            // A bootstrap and a restore commit one entry for each member.
            return node.contents().reachedIndex() > members.size();
        }
        // A node's inspection shows no commit index before the log has a Raft snapshot.
        return host.dataOwner().flatMap(DataOwner::id).isPresent() && !node.contents().blank();
    }

    /// Returns whether the responding members have bootstrapped their cluster with a member at this
    /// URL that has never served in it. A bootstrap names all members, whereas one that is added
    /// later has no name. Each member publishes its client URLs when it first has a leader
    /// (`publishV3` in `etcdserver/server.go`, 3.6).
    public boolean hasUnservedMemberAt(String peerUrl) {
        return memberAt(peerUrl)
                .map(MemberView::member)
                .filter(member -> !member.name().isEmpty() && member.clientUrls().isEmpty())
                .isPresent();
    }

    /// Returns the status of every endpoint that responded, even if there is no member list.
    public List<Answered> answers() {
        return Stream.concat(
                        hosts.stream().map(HostView::answered),
                        endpoints.stream().map(EndpointView::answered))
                .flatMap(Optional::stream)
                .toList();
    }

    /// Returns the result for each client URL that was probed.
    public Map<String, ProbeResult> probes() {
        var probes = new LinkedHashMap<String, ProbeResult>();
        if (!adopted()) {
            hosts.forEach(at -> probes.put(at.spec().clientUrl(), at.probe()));
        }
        endpoints.forEach(at -> probes.put(at.url().toString(), at.probe()));
        return probes;
    }

    /// Returns whether only missed deadlines keep this view from showing a quorum.
    public boolean quorumInDoubt() {
        return !quorum().held()
                && answers().stream()
                        .allMatch(status -> status.leader().isPresent() && !status.linearizable())
                && hasLateProbe();
    }

    /// Returns whether a longer deadline could have shown another healthy voter.
    public boolean hasLateProbe() {
        return probes().values().stream().anyMatch(ProbeResult::late);
    }

    /// Returns why the first silent endpoint did not respond, after a colon, or an empty string.
    /// Hosts with a member come first, because a spare is always silent.
    public String endpointProblem() {
        return Stream.concat(
                        hosts.stream()
                                .sorted(
                                        Comparator.comparing(
                                                at -> at.reachable() && at.dataOwner().isEmpty()))
                                .flatMap(at -> at.probeError().stream()),
                        endpoints.stream()
                                .filter(at -> at.answered().isEmpty())
                                .map(EndpointView::problem))
                .findFirst()
                .map(problem -> ": " + problem)
                .orElse("");
    }

    /// Returns the highest revision that any member reports, or 0 if none responds.
    public long revision() {
        return answers().stream().mapToLong(Answered::revision).max().orElse(0);
    }

    /// Returns the highest Raft term that a member reports, or 0 if none responds.
    public long raftTerm() {
        return answers().stream().mapToLong(Answered::raftTerm).max().orElse(0);
    }

    /// Returns etcd's alarms by name, each with the members that raised it. Those may be down,
    /// removed or [MemberId#NONE]. Members with quorum are preferred, because a partitioned member
    /// may report a stale alarm.
    public SortedMap<String, Set<MemberId>> alarms() {
        var answers = answers();
        var current = answers.stream().filter(Answered::linearizable).toList();
        var alarms = new TreeMap<String, Set<MemberId>>();
        for (var status : current.isEmpty() ? answers : current) {
            for (var alarm : Alarm.parseAll(status.errors())) {
                alarms.computeIfAbsent(alarm.name(), _ -> new TreeSet<>()).add(alarm.member());
            }
        }
        return alarms;
    }

    /// Counts the healthy voters. Members of an adopted cluster may be unreachable from here while
    /// they serve others, so there one linearizable read counts as a healthy majority.
    public Quorum quorum() {
        Quorum counted = provenQuorum();
        return endpoints.isEmpty() || counted.healthy() == 0 || counted.held()
                ? counted
                : new Quorum(counted.voters(), counted.required());
    }

    /// Counts only the voters that have shown that they are healthy.
    public Quorum provenQuorum() {
        var voters = voters();
        return new Quorum(voters.size(), (int) voters.stream().filter(MemberView::healthy).count());
    }

    /// Returns whether [#quorum] is only a lower bound, because some voters of an adopted cluster
    /// have never been reachable from here.
    public boolean partlyObserved() {
        return !endpoints.isEmpty()
                && voters().stream().anyMatch(voter -> voter.state() == State.UNKNOWN);
    }
}

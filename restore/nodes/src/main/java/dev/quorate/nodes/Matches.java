package dev.quorate.nodes;

import dev.quorate.Text;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.node.NodeIdentity;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.EtcdNode;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Pairs the nodes of a restore with the members that they run.
///
/// @param peerUrls the URL under which the list has each node
record Matches(Membership list, List<EtcdNode> nodes, Map<EtcdNode, String> peerUrls) {
    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    /// @param writers the IDs in each node's data, if it is readable
    static Matches of(
            Membership list, List<EtcdNode> nodes, Map<EtcdNode, HostFacts.Writer> writers) {
        var identities = new HashMap<EtcdNode, NodeIdentity>();
        for (EtcdNode node : nodes) {
            identities.put(
                    node,
                    new NodeIdentity(
                            node.member().peerUrl(),
                            Optional.ofNullable(writers.get(node)),
                            node.member().initialPeerUrl(),
                            Optional.empty()));
        }
        return new Matches(list, nodes, NodeIdentity.peerUrls(identities, list));
    }

    Optional<Member> memberOf(EtcdNode node) {
        return list.members().stream().filter(member -> runsOn(member, node)).findFirst();
    }

    boolean hasNode(Member member) {
        return nodes.stream().anyMatch(node -> runsOn(member, node));
    }

    /// A restore without `--initial-advertise-peer-urls` leaves etcd's default peer URL in the
    /// member list. Only the name identifies such a member once its data is lost.
    private boolean runsOn(Member member, EtcdNode node) {
        return member.peerUrls().contains(listedUrl(node))
                || (member.peerUrls().equals(List.of(DEFAULT_PEER_URL))
                        && member.name().equals(node.member().name()));
    }

    private String listedUrl(EtcdNode node) {
        return peerUrls.getOrDefault(node, node.member().peerUrl());
    }

    /// Returns the peer URL of a node's restored member. A unit's member keeps its URL, from which
    /// etcd derives its ID (ADR 8). Only kubeadm keeps the advertised URL up to date.
    String restoredUrl(EtcdNode node) {
        boolean keepsUrl = node instanceof SystemdNode && !listedUrl(node).equals(DEFAULT_PEER_URL);
        return keepsUrl ? listedUrl(node) : node.member().peerUrl();
    }

    /// Returns a sentence for each node that is restored with another URL than it advertises.
    List<String> notes() {
        return nodes.stream()
                .filter(node -> !restoredUrl(node).equals(node.member().peerUrl()))
                .map(node ->
                        "Node %s advertises %s, and its member keeps the peer URL %s."
                                .formatted(node.name(), node.member().peerUrl(), restoredUrl(node)))
                .map(Text::printable)
                .toList();
    }

    /// Returns the nodes whose members were removed, as by an unfinished repair. A restore makes
    /// them members again.
    List<String> withoutMember() {
        return nodes.stream().filter(node -> memberOf(node).isEmpty()).map(EtcdNode::name).toList();
    }
}

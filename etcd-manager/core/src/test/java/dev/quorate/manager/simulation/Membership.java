package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Entry.Change;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The immutable member list that results from a log, including permanently removed IDs
/// (`server/etcdserver/api/membership/cluster.go`).
record Membership(TreeMap<Long, Peer> byId, Set<Long> removed, List<Peer> voters) {
    static final Membership EMPTY = new Membership(new TreeMap<>(), Set.of());

    Membership(TreeMap<Long, Peer> byId, Set<Long> removed) {
        this(byId, removed, byId.values().stream().filter(peer -> !peer.learner()).toList());
    }

    Collection<Peer> peers() {
        return byId.values();
    }

    Optional<Peer> peer(long id) {
        return Optional.ofNullable(byId.get(id));
    }

    Optional<Peer> at(String peerUrl) {
        return byId.values().stream().filter(peer -> peer.peerUrl().equals(peerUrl)).findFirst();
    }

    int quorum() {
        return voters.size() / 2 + 1;
    }

    boolean votes(long id) {
        var peer = byId.get(id);
        return peer != null && !peer.learner();
    }

    Membership after(Change change) {
        return switch (change) {
            case Change.Add(var peer) -> with(peer);
            case Change.Promote(var id) -> peer(id).map(peer -> with(peer.promoted())).orElse(this);
            case Change.Remove(var id) -> without(id);
            case Change.Publish(var id, var name, var url, var _) ->
                    peer(id).map(peer -> with(peer.published(name, url))).orElse(this);
            case Change.Restored _, Change.Compact _, Change.Noop _, Change.Write _ -> this;
        };
    }

    /// Returns the list without the client URLs that members have published.
    Membership unpublished() {
        var next = new TreeMap<>(byId);
        next.replaceAll((_, peer) -> peer.published(peer.name(), ""));
        return new Membership(next, Set.of());
    }

    private Membership with(Peer peer) {
        var next = new TreeMap<>(byId);
        next.put(peer.id(), peer);
        return new Membership(next, removed);
    }

    private Membership without(long id) {
        var next = new TreeMap<>(byId);
        next.remove(id);
        var gone = new HashSet<>(removed);
        gone.add(id);
        return new Membership(next, Set.copyOf(gone));
    }
}

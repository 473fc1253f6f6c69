package dev.quorate.app.cluster;

import dev.quorate.app.Clusters;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortChooser;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;

/// Chooses the ports and data directories of hosts on this machine.
public final class LocalHostAllocator {
    private final Clusters clusters;
    private final PortChooser ports;

    public LocalHostAllocator(Clusters clusters, PortChooser ports) {
        this.clusters = clusters;
        this.ports = ports;
    }

    /// Returns a reader for a user's spec. A local host without ports or a data directory keeps
    /// those in the cluster's stored spec, or gets new ones.
    public SpecReader reader() throws IOException {
        var chosen = new HashMap<String, HostSpec>();
        return new SpecReader(clusters.managerState().store())
                .withLocalDefaults((cluster, name) -> {
                    if (!chosen.containsKey(name)) {
                        chosen.put(name, host(cluster, name, chosen.values()));
                    }
                    return chosen.get(name);
                });
    }

    private HostSpec host(String cluster, String name, Collection<HostSpec> chosen) {
        try {
            var specs = clusters.registry().specs();
            var stored =
                    specs.stream()
                            .filter(spec -> spec.name().equals(cluster))
                            .flatMap(spec -> spec.host(name).stream())
                            .filter(HostSpec::local)
                            .findFirst();
            if (stored.isPresent()) {
                return stored.get();
            }
            var assigned = new HashSet<>(LocalClusterSpec.portsOf(specs));
            chosen.forEach(host -> assigned.addAll(List.of(host.clientPort(), host.peerPort())));
            return new LocalClusterSpec(ports, assigned)
                    .host(name, clusters.managerState().root().resolve("data").resolve(cluster));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /// Returns the spec with enough hosts for `members` members. A spec with remote hosts is
    /// returned unchanged.
    ManagedSpec withRoomFor(ManagedSpec spec, ClusterView view, int members) throws IOException {
        var missing = members - usableHosts(view);
        if (missing <= 0 || !spec.hosts().stream().allMatch(HostSpec::local)) {
            return spec;
        }
        return newSpecs()
                .withMoreLocalHosts(
                        spec,
                        missing,
                        clusters.managerState().root().resolve("data").resolve(spec.name()));
    }

    /// Counts the hosts that have a member or can take one, which excludes a host with a failed
    /// disk. Without a member list, every host counts.
    private static int usableHosts(ClusterView view) {
        var occupied = view.members().stream().flatMap(member -> member.host().stream()).toList();
        return (int)
                view.hosts().stream()
                        .filter(at ->
                                view.membership().isEmpty()
                                        || occupied.contains(at)
                                        || at.reusable())
                        .count();
    }

    /// Returns the spec with one more host than members, for a replacement that cannot use the old
    /// member's host. The host that is freed serves the next replacement. A spec with user-chosen
    /// addresses or data directories is returned unchanged.
    ManagedSpec withSpare(ManagedSpec spec, ClusterView view) throws IOException {
        var stateRoot = clusters.managerState().root();
        return spec.hosts().stream()
                        .allMatch(host ->
                                host.local()
                                        && host.address().equals(LocalClusterSpec.ADDRESS)
                                        && host.localDataDir().startsWith(stateRoot))
                ? withRoomFor(spec, view, spec.members() + 1)
                : spec;
    }

    /// Returns a generator of specs whose ports no other cluster uses.
    public LocalClusterSpec newSpecs() throws IOException {
        return new LocalClusterSpec(ports, LocalClusterSpec.portsOf(clusters.registry().specs()));
    }
}

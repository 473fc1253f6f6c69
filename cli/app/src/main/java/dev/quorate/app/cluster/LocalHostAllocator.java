package dev.quorate.app.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.local.LocalClusterSpec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;

/// Chooses the ports and data directories of hosts on this machine.
public final class LocalHostAllocator {
    private LocalHostAllocator() {}

    /// Returns a reader for a user's spec. A local host without ports or a data directory keeps
    /// those in the cluster's stored spec, or gets new ones.
    public static SpecReader reader(AppContext app) throws IOException {
        var chosen = new HashMap<String, HostSpec>();
        return new SpecReader(app.managerState().store())
                .withLocalDefaults((cluster, name) -> {
                    if (!chosen.containsKey(name)) {
                        chosen.put(name, host(app, cluster, name, chosen.values()));
                    }
                    return chosen.get(name);
                });
    }

    private static HostSpec host(
            AppContext app, String cluster, String name, Collection<HostSpec> chosen) {
        try {
            var specs = app.clusters().specs();
            var stored =
                    specs.stream()
                            .filter(spec -> spec.name().equals(cluster))
                            .flatMap(spec -> spec.host(name).stream())
                            .filter(HostSpec::local)
                            .findFirst();
            if (stored.isPresent()) {
                return stored.get();
            }
            var claimed = new HashSet<>(LocalClusterSpec.portsOf(specs));
            chosen.forEach(host -> claimed.addAll(List.of(host.clientPort(), host.peerPort())));
            return new LocalClusterSpec(app.ports(), claimed)
                    .host(name, app.managerState().root().resolve("data").resolve(cluster));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /// Returns the spec with enough hosts for `members` members. A spec with remote hosts is
    /// returned unchanged.
    static ManagedSpec withRoomFor(AppContext app, ManagedSpec spec, ClusterView view, int members)
            throws IOException {
        var missing = members - usableHosts(view);
        if (missing <= 0 || !spec.hosts().stream().allMatch(HostSpec::local)) {
            return spec;
        }
        var claimed = LocalClusterSpec.portsOf(app.clusters().specs());
        return new LocalClusterSpec(app.ports(), claimed)
                .withMoreLocalHosts(
                        spec,
                        missing,
                        app.managerState().root().resolve("data").resolve(spec.name()));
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
    static ManagedSpec withSpare(AppContext app, ManagedSpec spec, ClusterView view)
            throws IOException {
        var stateRoot = app.managerState().root();
        return spec.hosts().stream()
                        .allMatch(host ->
                                host.local()
                                        && host.address().equals(LocalClusterSpec.ADDRESS)
                                        && host.localDataDir().startsWith(stateRoot))
                ? withRoomFor(app, spec, view, spec.members() + 1)
                : spec;
    }
}

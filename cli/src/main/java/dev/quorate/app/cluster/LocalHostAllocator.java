package dev.quorate.app.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;

import java.io.IOException;

/// Gives a cluster whose hosts are all on this machine as many hosts as it needs.
public final class LocalHostAllocator {
    private LocalHostAllocator() {}

    /// @param view of the hosts that it has
    public static ClusterSpec of(AppContext app, ClusterSpec spec, ClusterView view, int members)
            throws IOException {
        var missing = members - places(view);
        if (missing <= 0 || !spec.hosts().stream().allMatch(HostSpec::local)) {
            return spec;
        }
        var claimed = LocalClusterSpec.portsOf(app.clusters().specifications());
        return new LocalClusterSpec(app.ports(), claimed)
                .withMoreLocalHosts(
                        spec,
                        missing,
                        app.stateDirectory().root().resolve("data").resolve(spec.name()));
    }

    /// Hosts that carry a member or can be given one, which a dead disk cannot. Where nobody says
    /// who the members are, all count.
    private static int places(ClusterView view) {
        var carrying = view.members().stream().flatMap(seen -> seen.host().stream()).toList();
        return (int)
                view.hosts().stream()
                        .filter(at ->
                                view.membership().isEmpty()
                                        || carrying.contains(at)
                                        || at.reusable())
                        .count();
    }

    /// The same for a successor that cannot have the place of its predecessor, or not yet: one host
    /// more than members, the free one for the next time. Who has written down other places for
    /// members is given none here.
    public static ClusterSpec withSpare(AppContext app, ClusterSpec spec, ClusterView view)
            throws IOException {
        var home = app.stateDirectory().root();
        return spec.hosts().stream()
                        .allMatch(host ->
                                host.address().equals(LocalClusterSpec.ADDRESS)
                                        && host.dataDir().startsWith(home))
                ? of(app, spec, view, spec.members() + 1)
                : spec;
    }
}

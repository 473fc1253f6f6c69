package dev.quorate.restore;

import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ClusterSpec;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Decides which hosts an in-place restore uses, and finds those that it cannot fence.
public record InPlaceHosts(ClusterSpec spec, ClusterView view) {
    /// Returns the hosts on which a member may keep running, because it cannot be stopped.
    public List<HostView> unfenced() {
        return view.hosts().stream()
                .filter(host ->
                        host.reachable()
                                ? !host.owned() && host.answered().isPresent()
                                : view.membership().isEmpty() || hasMember(host))
                .toList();
    }

    private boolean hasMember(HostView host) {
        return view.members().stream()
                .anyMatch(member -> member.host().filter(host::equals).isPresent());
    }

    /// Places the new members on the hosts of the old ones, which clients know, and then on spares.
    /// Returns fewer members than the spec has if too few hosts are usable.
    ///
    /// @param usedNames member names that the hosts may not show
    public List<Placement> placements(List<String> usedNames) {
        var usable =
                view.hosts().stream()
                        .filter(InPlaceHosts::usable)
                        .sorted(Comparator.comparingInt(this::rank))
                        .toList();
        int members = Math.min(spec.members(), usable.size());
        if (members == 0) {
            return List.of();
        }
        int lastRank = rank(usable.get(members - 1));
        var certain =
                usable.stream().filter(host -> rank(host) < lastRank).map(HostView::name).toList();
        var equal =
                usable.stream().filter(host -> rank(host) == lastRank).map(HostView::spec).toList();
        var spread =
                ClusterRegistry.placements(
                        spec.withHosts(equal).withMembers(members - certain.size()));
        var hosts = Stream.concat(certain.stream(), spread.stream().map(Placement::host)).toList();
        int first = highestNumber(usedNames) + 1;
        return IntStream.range(0, members)
                .mapToObj(i -> new Placement(hosts.get(i), spec.name() + "-" + (first + i)))
                .toList();
    }

    private int rank(HostView host) {
        return (view.membership().isPresent() ? hasMember(host) : host.owned()) ? 0 : 1;
    }

    private static boolean usable(HostView host) {
        return host.vacant()
                || (host.owned()
                        && host.clearable()
                        && !host.spec().draining()
                        && host.foreignCluster().isEmpty());
    }

    private int highestNumber(List<String> usedNames) {
        var recorded =
                view.hosts().stream()
                        .flatMap(host -> host.identity().stream())
                        .map(DataOwner::member);
        return Stream.concat(usedNames.stream(), recorded)
                .filter(name -> name.matches(spec.name() + "-[0-9]{1,9}"))
                .mapToInt(name -> Integer.parseInt(name.substring(spec.name().length() + 1)))
                .max()
                .orElse(0);
    }
}

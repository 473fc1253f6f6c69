package dev.quorate.manager.plan.model;

import dev.quorate.Text;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.ClusterSpec;

import java.util.List;
import java.util.Optional;

/// A member that responds, but cannot be used because of a certificate or a login. Unlike a slow
/// start, this does not pass, so it ends every wait for the member.
///
/// @param url the member's client URL
public record Rejection(String url, ProbeResult.NoResponse cause) {
    /// Returns the rejection by a member that may be running.
    public static Optional<Rejection> by(MemberView member, ClusterView view) {
        if (!member.mayBeAlive()) {
            return Optional.empty();
        }
        return member.clientUrl().flatMap(url -> at(url, view));
    }

    /// Returns the rejection by the member that runs on a host, even without a member list.
    public static Optional<Rejection> by(HostView host, ClusterView view) {
        if (!host.running()) {
            return Optional.empty();
        }
        if (view.adopted()) {
            return view.memberAt(host.peerUrl()).flatMap(member -> by(member, view));
        }
        return at(host.spec().clientUrl(), view);
    }

    /// Returns a rejection if there are so many that no quorum can be observed. An adopted cluster
    /// may have an endpoint that has always rejected Quorate, so one is not enough.
    public static Optional<Rejection> byMajority(ClusterView view) {
        if (view.answers().stream().anyMatch(ProbeResult.Answered::linearizable)) {
            return Optional.empty();
        }
        List<Rejection> all =
                view.probes().keySet().stream().flatMap(url -> at(url, view).stream()).toList();
        boolean tooMany =
                view.adopted()
                        ? 2L * all.size() > view.endpoints().size()
                        : 2L * all.size() >= view.hosts().stream().filter(HostView::owned).count();
        return tooMany ? all.stream().findFirst() : Optional.empty();
    }

    private static Optional<Rejection> at(String url, ClusterView view) {
        return Optional.ofNullable(view.probes().get(url))
                .flatMap(ProbeResult::refusal)
                .map(cause -> new Rejection(url, cause));
    }

    /// Names the member, and keeps etcd's error text.
    public String problem() {
        return "etcd at %s is running, but Quorate cannot use it: %s"
                .formatted(url, Text.printable(cause.reason()));
    }

    /// Returns the decision that ends a wait.
    public Decision.Refuse refusal(ClusterSpec spec) {

        return new Decision.Refuse(cause.code(), problem(), cause.remedy(spec));
    }
}

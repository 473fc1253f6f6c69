package dev.quorate.app.cluster;

import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.JournalEntry.Outcome;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Pauses and resumes automatic repair, for a cluster or for one member. The setting is stored with
/// the cluster, so it does not need a running daemon.
public final class PauseService {
    private final Clusters clusters;
    private final InstantSource clock;

    public PauseService(Clusters clusters, InstantSource clock) {
        this.clusters = clusters;
        this.clock = clock;
    }

    /// A proposed change to the pause settings.
    ///
    /// @param kind the kind of event in the history: `pause`, `resume` or `maintenance`
    /// @param action the change in the imperative, such as `pause automatic repair`
    /// @param outcome the change as a sentence, once it is applied
    public record Plan(
            Cluster cluster,
            String kind,
            String action,
            String outcome,
            String reason,
            UnaryOperator<Suspensions> update) {
        /// Returns the result of not applying the plan.
        public DryRunResult dryRun() {
            return new DryRunResult(
                    Optional.empty(),
                    cluster.name(),
                    List.of(),
                    List.of(new DryRunResult.Step(action, reason, Optional.empty())),
                    outcome);
        }
    }

    /// Plans pausing automatic repair until it is resumed.
    public Plan planPause(Cluster cluster, String reason, Caller caller) {
        var pause = new Pause(reason, caller.user(), clock.instant());
        return new Plan(
                cluster,
                "pause",
                "pause automatic repair",
                "Automatic repair paused for cluster \"%s\"".formatted(cluster.name()),
                reason,
                current -> new Suspensions(Optional.of(pause), current.maintenance()));
    }

    /// Plans resuming automatic repair. Members in maintenance stay in maintenance.
    public Plan planResume(Cluster cluster, String reason) {
        return new Plan(
                cluster,
                "resume",
                "resume automatic repair",
                "Automatic repair resumed for cluster \"%s\"".formatted(cluster.name()),
                reason,
                current -> new Suspensions(Optional.empty(), current.maintenance()));
    }

    /// Plans starting or ending the maintenance of a member.
    ///
    /// @param member a member's name or ID, or a host name
    /// @param duration null to end the maintenance
    public Plan planMaintenance(
            Cluster cluster, String member, @Nullable Duration duration, Caller caller)
            throws IOException, InterruptedException {
        var view = cluster.observeWithHosts(Cluster.PROBE_TIMEOUT);
        var host = MemberHosts.host(view, member, cluster);
        var name =
                host.dataOwner()
                        .map(DataOwner::member)
                        .or(() -> listedName(view, host))
                        .orElse(member);
        if (duration == null) {
            return new Plan(
                    cluster,
                    "maintenance",
                    "end the maintenance of " + name,
                    "Maintenance of %s ended".formatted(name),
                    "",
                    current -> {
                        var byHost = byCurrentHost(current.maintenance(), view);
                        byHost.remove(host.spec().name());
                        byHost.values().removeIf(maintenance -> maintenance.member().equals(name));
                        return new Suspensions(current.pause(), byHost);
                    });
        }
        var now = clock.instant();
        var maintenance = new Maintenance(name, caller.user(), now, now.plus(duration));
        return new Plan(
                cluster,
                "maintenance",
                "put %s into maintenance for %s".formatted(name, Text.duration(duration)),
                "Member %s is in maintenance until %s"
                        .formatted(name, Text.time(maintenance.until())),
                "",
                current -> {
                    var byHost = byCurrentHost(current.maintenance(), view);
                    byHost.put(host.spec().name(), maintenance);
                    return new Suspensions(current.pause(), byHost);
                });
    }

    /// Stores the new settings and records the change in the history.
    public ChangeResult apply(Plan plan, Caller caller) throws IOException {
        var state = plan.cluster().state();
        try (var _ = clusters.managerState().lock()) {
            state.writeOrders(plan.update().apply(state.suspensions()));
        }
        var text = plan.reason().isEmpty() ? plan.action() : plan.action() + ": " + plan.reason();
        state.eventLog().append(ClusterEvent.of(clock.instant(), plan.kind(), text, caller.user()));
        return new ChangeResult(
                null,
                plan.cluster().name(),
                List.of(
                        new ChangeResult.Step(
                                plan.action(), plan.reason(), Outcome.DONE, Duration.ZERO)),
                plan.outcome(),
                Duration.ZERO);
    }

    /// Returns a mutable copy that is keyed by the current host names, which may have changed in
    /// the spec since the entries were stored.
    static Map<String, Maintenance> byCurrentHost(
            Map<String, Maintenance> stored, ClusterView view) {
        var byHost = new HashMap<>(stored);
        for (var at : view.hosts()) {
            var member = at.dataOwner().map(DataOwner::member).orElse("");
            stored.forEach((host, maintenance) -> {
                if (maintenance.member().equals(member) && !host.equals(at.spec().name())) {
                    byHost.remove(host, maintenance);
                    byHost.put(at.spec().name(), maintenance);
                }
            });
        }
        return byHost;
    }

    private static Optional<String> listedName(ClusterView view, HostView host) {
        return view.members().stream()
                .filter(member -> member.host().filter(host::equals).isPresent())
                .map(member -> member.member().name())
                .filter(name -> !name.isEmpty())
                .findFirst();
    }
}

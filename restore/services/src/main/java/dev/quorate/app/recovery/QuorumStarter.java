package dev.quorate.app.recovery;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.replace.DataReplacement.Observation;
import dev.quorate.manager.state.JournalEntry.Outcome;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tries to regain quorum by starting the members whose data is intact, which loses nothing.
public final class QuorumStarter {
    /// Several election timeouts, so that an election is not mistaken for lost quorum.
    private static final Duration ELECTION = Duration.ofSeconds(10);

    private final ChangeService changes;
    private final MemberService members;
    private final Cluster cluster;
    private final Optional<MemberRestarts> restarts;
    private final ProgressListener progress;

    /// Members that have no [MemberRestarts] and are not managed start by themselves, so there is
    /// only an election to wait for.
    public QuorumStarter(ChangeService changes, MemberService members, InPlacePlanner planner) {
        this.changes = changes;
        this.members = members;
        InPlaceCluster replaced = planner.observer().cluster();
        this.cluster = replaced.handle();
        this.restarts = replaced.target().restarts();
        this.progress = replaced.progress();
    }

    static boolean hasQuorum(ClusterView view) {
        return view.answers().stream().anyMatch(Answered::linearizable);
    }

    /// Returns false if no member can be started, and too few are running to win an election.
    boolean mayHelp(ClusterView view) throws IOException, InterruptedException {
        if (!restartable().isEmpty()) {
            return true;
        }
        return majorityMayRun(view) || view.hosts().stream().anyMatch(QuorumStarter::mayStart);
    }

    /// Returns the stopped members of an adopted cluster that are safe to start. There are none
    /// while a node runs without its data. Its member has the old ID and an empty log, so it could
    /// elect a member that lacks acknowledged writes (Raft, section 5.4.1).
    private List<MemberRestarts.Stopped> restartable() throws IOException, InterruptedException {
        if (restarts.isEmpty()) {
            return List.of();
        }
        List<MemberRestarts.Stopped> stopped = restarts.get().restartable();
        if (stopped.isEmpty()) {
            return stopped;
        }
        List<HostView> nodes = cluster.observeWithHosts(Cluster.PROBE_TIMEOUT).hosts();
        if (nodes.stream().anyMatch(QuorumStarter::runsWithoutData)) {
            return List.of();
        }
        return stopped;
    }

    private static boolean runsWithoutData(HostView node) {
        NodeView.Contents contents = node.requireNode().contents();
        return node.running()
                && (node.data() == HostView.Data.NONE || contents.emptied() || contents.blank());
    }

    /// Returns whether the host has a stopped member of this cluster that can start. Only a member
    /// that has never run can start without data.
    private static boolean mayStart(HostView host) {
        boolean joined =
                host.dataOwner()
                        .filter(owner -> owner.stage() == DataOwner.Stage.JOINED)
                        .isPresent();
        return host.owned() && !host.running() && (host.data() == HostView.Data.PRESENT || !joined);
    }

    private boolean majorityMayRun(ClusterView view) throws IOException {
        if (view.adopted()) {
            return 2 * view.answers().size() > view.voters().size();
        }
        long alive =
                view.hosts().stream()
                        .filter(host ->
                                host.running() || host.unreadable() || host.answered().isPresent())
                        .count();
        return alive > cluster.spec().desiredMembers().orElse(view.voters().size()) / 2;
    }

    /// Returns the stopped members that can be started; none if the cluster has quorum.
    List<String> intactMembers(ClusterView seen) throws IOException, InterruptedException {
        if (hasQuorum(seen)) {
            return List.of();
        }
        if (restarts.isPresent()) {
            return restartable().stream().map(MemberRestarts.Stopped::member).toList();
        }
        if (seen.hosts().stream().noneMatch(QuorumStarter::mayStart)) {
            return List.of();
        }
        return this.members
                .plan(cluster, MemberService.ProcessAction.START, List.of(), Optional.empty())
                .preview()
                .steps()
                .stream()
                .flatMap(next ->
                        next.step() instanceof StartMember start
                                ? Optional.of(start.member()).stream()
                                : Optional.<String>empty().stream())
                .toList();
    }

    /// Returns a result if starting members has restored quorum.
    ///
    /// @param observation is taken at least once after the last start, so that its last view can be
    ///   planned from
    Optional<ChangeResult> start(
            ClusterView seen, Observation observation, Caller caller, Timeouts timeouts)
            throws IOException, InterruptedException {
        if (restarts.isPresent()) {
            return restartStopped(observation, caller, timeouts);
        }
        var members = intactMembers(seen);
        var result = Optional.<ChangeResult>empty();
        if (!members.isEmpty()) {
            try {
                var plan =
                        this.members.plan(
                                cluster,
                                MemberService.ProcessAction.START,
                                members,
                                Optional.empty());
                result = Optional.of(changes.apply(plan, timeouts, caller, progress));
            } catch (OperatorException failed) {
                if (failed.failure() == Failure.BUSY || failed.failure() == Failure.INTERRUPTED) {
                    throw failed;
                }
                progress.warning(failed.problem());
            }
        }
        try (var _ =
                progress.task(
                        "Waiting up to %s for an election".formatted(Text.duration(ELECTION)))) {
            return awaitElection(observation) ? result : Optional.empty();
        }
    }

    private Optional<ChangeResult> restartStopped(
            Observation observation, Caller caller, Timeouts timeouts)
            throws IOException, InterruptedException {
        try (var _ =
                cluster.lock(Role.OPERATION, "dr recover-quorum", caller.user(), timeouts.lock())) {
            IncompleteLifecycle.requireNotRestoring(cluster.record());
            var view = observation.take();
            var steps = new ArrayList<ChangeResult.Step>();
            var begun = Stopwatch.start(cluster.clock());
            List<MemberRestarts.Stopped> stopped = hasQuorum(view) ? List.of() : restartable();
            for (MemberRestarts.Stopped node : stopped) {
                progress.done(node.restart());
                steps.add(
                        new ChangeResult.Step(
                                "start " + node.member(),
                                "its data is intact",
                                Outcome.DONE,
                                null));
            }
            // A member answers only after it has loaded its database.
            var deadline =
                    Deadline.after(
                            steps.isEmpty() ? ELECTION : ELECTION.multipliedBy(6), cluster.clock());
            while (!hasQuorum(view)
                    && !reportRejection(view)
                    && !deadline.expired()
                    && (!steps.isEmpty() || 2 * view.answers().size() > view.voters().size())) {
                cluster.clock().pause(Duration.ofSeconds(1));
                view = observation.take();
            }
            if (hasQuorum(view) && !steps.isEmpty()) {
                requireBackedUpRevision(
                        cluster.name(),
                        view.revision(),
                        InPlaceObserver.backedUpRevision(cluster.state()));
            }
            return hasQuorum(view) && !steps.isEmpty()
                    ? Optional.of(
                            new ChangeResult(
                                    null,
                                    cluster.name(),
                                    steps,
                                    "quorum restored",
                                    begun.elapsed()))
                    : Optional.empty();
        }
    }

    /// Fails if the cluster is behind its backups. Members that start below the last revision in
    /// the backups have lost acknowledged writes.
    static void requireBackedUpRevision(String cluster, long revision, long backedUp) {
        if (revision < backedUp) {
            throw ErrorCode.UNSAFE.error(
                    "cluster \"%s\" has quorum again, but at revision %d, and the backups have revision %d"
                            .formatted(cluster, revision, backedUp),
                    "The members were started.",
                    Subcommand.BACKUP_STATUS
                            .on(cluster)
                            .comment("shows the points that can be restored"));
        }
    }

    /// Warns if the members reject Quorate, and returns whether they do. No election can then be
    /// observed.
    private boolean reportRejection(ClusterView view) {
        Optional<Rejection> rejection = Rejection.byMajority(view);
        if (rejection.isPresent()) {
            progress.warning(rejection.get().problem());
        }
        return rejection.isPresent();
    }

    private boolean awaitElection(Observation observation)
            throws IOException, InterruptedException {
        var deadline = Deadline.after(ELECTION, cluster.clock());
        while (true) {
            var view = observation.take();

            if (hasQuorum(view)
                    || reportRejection(view)
                    || !majorityMayRun(view)
                    || deadline.expired()) {
                return hasQuorum(view);
            }
        }
    }
}

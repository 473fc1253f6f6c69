package dev.quorate.app.recovery;

import dev.quorate.Deadline;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.PlanStep.StartMember;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tries to regain quorum by starting the members whose data is intact, which loses nothing.
public record QuorumStarter(
        ChangeService changes, MemberService members, Cluster cluster, ProgressListener progress) {
    /// Several election timeouts, so that an election is not mistaken for lost quorum.
    private static final Duration ELECTION = Duration.ofSeconds(10);

    static boolean hasQuorum(ClusterView view) {
        return view.answers().stream().anyMatch(Answered::linearizable);
    }

    /// Returns the stopped members that can be started; none if the cluster has quorum.
    public List<String> intactMembers() throws IOException, InterruptedException {
        if (hasQuorum(cluster.observe(AppContext.PROBE_TIMEOUT))) {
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
    public Optional<ChangeResult> start(Caller caller, Timeouts timeouts)
            throws IOException, InterruptedException {
        var members = intactMembers();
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
        return awaitElection() ? result : Optional.empty();
    }

    private boolean awaitElection() throws IOException, InterruptedException {
        var deadline = Deadline.after(ELECTION);
        while (true) {
            var view = cluster.observe(AppContext.PROBE_TIMEOUT);
            var alive =
                    view.hosts().stream()
                            .filter(host ->
                                    host.running()
                                            || host.unreadable()
                                            || host.answered().isPresent())
                            .count();
            if (hasQuorum(view)
                    || alive <= cluster.managedSpec().members() / 2
                    || deadline.expired()) {
                return hasQuorum(view);
            }
        }
    }
}

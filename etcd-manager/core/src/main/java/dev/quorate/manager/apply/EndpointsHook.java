package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.io.Sha256;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// Runs `hooks.endpointsChanged` whenever the voters differ from the endpoints that the hook last
/// accepted. Callers hold the operation lock, so two runs never overlap.
///
/// @param home the state directory, for Quorate commands that the hook calls
public record EndpointsHook(
        List<String> command, StoredClusterState state, Path home, InstantSource clock) {
    /// The variable that gives the hook the cluster's name.
    public static final String CLUSTER = "QUORATE_CLUSTER";

    /// The variable that gives the hook the client URLs, separated by commas.
    public static final String ENDPOINTS = "QUORATE_ENDPOINTS";

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_SECONDS_MIN = 5;
    private static final long RETRY_SECONDS_MAX = 300;

    /// The outcome of the last run.
    ///
    /// @param command the SHA-256 of the command, whose arguments may be secret
    /// @param accepted empty during a run and after a failure, when the clients' state is unknown
    record LastRun(int format, String command, List<String> accepted, Optional<Failed> failed) {}

    /// A replacement at another address, of which no hook tells the clients.
    ///
    /// @param removed the client URLs that no longer belong to a voter
    /// @param added the client URLs of the new voters
    public record Move(List<String> removed, List<String> added) {
        /// Compares the voters' client URLs. A cluster that only grows or shrinks has no move.
        public static Optional<Move> between(List<String> before, List<String> after) {
            List<String> removed = before.stream().filter(url -> !after.contains(url)).toList();
            List<String> added = after.stream().filter(url -> !before.contains(url)).toList();
            if (removed.isEmpty() || added.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(new Move(removed, added));
        }

        public String text() {
            return "a member has moved to another address: clients must use %s instead of %s"
                    .formatted(String.join(", ", added), String.join(", ", removed));
        }
    }

    /// The voters' client URLs before the daemon began a repair. The record stays while they differ
    /// from the current ones, until an operator lists those.
    public record Baseline(List<String> endpoints) {
        public static StateRecord<Baseline> file(StoredClusterState state) {
            return state.record("endpoints-before.json", Baseline.class);
        }
    }

    /// A series of failed runs.
    ///
    /// @param since the time of the first failure
    /// @param last the time of the latest failure
    public record Failed(String message, Instant since, Instant last) {
        /// Waits as long as the hook has been failing, which doubles the delay with each attempt.
        boolean retryDue(Instant now) {
            var seconds = Duration.between(since, last).toSeconds();
            return Duration.between(last, now).abs().toSeconds()
                    >= Math.clamp(seconds, RETRY_SECONDS_MIN, RETRY_SECONDS_MAX);
        }
    }

    /// Returns the failure of the spec's hook, if its last run failed.
    public static Optional<Failed> failure(ClusterSpec spec, StoredClusterState state)
            throws IOException {
        return spec.endpointsHook().isEmpty()
                ? Optional.empty()
                : lastRun(state, spec.endpointsHook()).flatMap(LastRun::failed);
    }

    /// Runs the hook if the decision needs it. Only the planned removal of a healthy voter depends
    /// on the result.
    ///
    /// @return the decision or a refusal; empty if the hook has run and the view is now too old
    public Optional<Decision> before(
            Decision decision, ClusterView view, Intent intent, OperationListener listener)
            throws IOException, InterruptedException {
        // Clients must not be sent to restored data before it is verified.
        if (intent instanceof Intent.Restore || intent instanceof Intent.Destroy) {
            return Optional.of(decision);
        }
        var leaving = healthyVoterRemovedBy(decision, view);
        var required = leaving.isPresent() && !(intent instanceof Intent.Repair);
        var ends = decision instanceof Decision.Converged;
        var endpoints = endpoints(view, leaving);
        var last = lastRun(state, command);
        var failing = last.flatMap(LastRun::failed).isPresent();
        // A hook that hangs would delay every step, so it is retried only at the end.
        if (endpoints.isEmpty() || accepted(last, endpoints) || (failing && !required && !ends)) {
            return Optional.of(decision);
        }
        var problem = run(endpoints, listener);
        if (problem.isPresent() && required) {
            return Optional.of(
                    new Decision.Refuse(
                            ErrorCode.HOOK_FAILED,
                            "cannot remove %s while clients may still use it: %s"
                                    .formatted(leaving.get().member().label(), problem.get()),
                            Remedy.check(
                                    "fix or remove spec.hooks.endpointsChanged, then run the same"
                                            + " command again")));
        }
        return ends ? Optional.of(decision) : Optional.empty();
    }

    /// Returns whether the daemon should call [#catchUp] now.
    public boolean due(ClusterView view) throws IOException {
        var endpoints = endpoints(view, Optional.empty());
        var last = lastRun(state, command);
        return !endpoints.isEmpty()
                && !accepted(last, endpoints)
                && last.flatMap(LastRun::failed)
                        .map(failed -> failed.retryDue(clock.instant()))
                        .orElse(true);
    }

    /// Runs the hook with the current voters.
    public void catchUp(ClusterView view, OperationListener listener)
            throws IOException, InterruptedException {
        var _ = run(endpoints(view, Optional.empty()), listener);
    }

    private static Optional<MemberView> healthyVoterRemovedBy(Decision decision, ClusterView view) {
        return decision instanceof Decision.Proceed proceed
                        && proceed.step() instanceof PlanStep.RemoveMember remove
                ? view.member(remove.id()).filter(MemberView::healthy)
                : Optional.empty();
    }

    /// Returns the endpoints for the hook, or none if the member list is in doubt.
    private static List<String> endpoints(ClusterView view, Optional<MemberView> leaving) {
        if (view.membership()
                .filter(list -> list.confirmed() && list.split().isEmpty())
                .isEmpty()) {
            return List.of();
        }
        var left = leaving.flatMap(MemberView::clientUrl);
        return view.voterUrls().stream().filter(url -> !left.equals(Optional.of(url))).toList();
    }

    private static boolean accepted(Optional<LastRun> last, List<String> endpoints) {
        return last.filter(run -> run.accepted().equals(endpoints)).isPresent();
    }

    /// Returns the problem if the run failed.
    private Optional<Problem> run(List<String> endpoints, OperationListener listener)
            throws IOException, InterruptedException {
        var before = lastRun(state, command).flatMap(LastRun::failed);
        var file = file(state);
        // If this process is killed, the hook may already have changed the clients.
        file.write(new LastRun(1, digest(command), List.of(), before));
        var problem = execute(endpoints);
        var now = clock.instant();
        var since = before.map(Failed::since).orElse(now);
        file.write(
                new LastRun(
                        1,
                        digest(command),
                        problem.isEmpty() ? endpoints : List.of(),
                        problem.map(message -> new Failed(message.text(), since, now))));
        listener.hookRan(endpoints, problem);
        return problem;
    }

    private Optional<Problem> execute(List<String> endpoints) throws InterruptedException {
        var environment = new HashMap<>(System.getenv());
        environment.put("QUORATE_HOME", home.toString());
        environment.put(CLUSTER, state.name());
        environment.put(ENDPOINTS, String.join(",", endpoints));
        String cause;
        try {
            var result = new ExternalCommand(command, Path.of("/"), environment).run(TIMEOUT);
            if (result.succeeded()) {
                return Optional.empty();
            }
            cause =
                    "%s exited with %d: %s"
                            .formatted(command.getFirst(), result.exitCode(), result.lastLine());
        } catch (IOException failed) {
            cause = String.valueOf(failed.getMessage());
        }
        return Optional.of(
                new Problem("the endpointsChanged hook failed: " + Text.printable(cause)));
    }

    private static Optional<LastRun> lastRun(StoredClusterState state, List<String> command)
            throws IOException {
        return file(state).readIfValid().filter(run -> run.command().equals(digest(command)));
    }

    private static String digest(List<String> command) {
        var digest = Sha256.newDigest();
        digest.update(String.join("\0", command).getBytes(StandardCharsets.UTF_8));
        return Sha256.of(digest).hex();
    }

    private static StateRecord<LastRun> file(StoredClusterState state) {
        return state.record("endpoints-hook.json", LastRun.class);
    }
}

package dev.quorate.app.cluster;

import dev.quorate.Failure;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.app.Caller;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// A proposed change to a cluster, which [ChangeService#apply] carries out.
///
/// @param command the command line after `quorate`, for the journal and the lock
/// @param unfinishedDestroy present if an earlier `cluster destroy` did not finish
/// @param overridesPreflight whether the operator has overridden [SafetyCheck#PREFLIGHT]
public record ChangePlan(
        Target target,
        Intent intent,
        String command,
        PlanPreview preview,
        Optional<Refuse> unfinishedDestroy,
        boolean overridesPreflight) {
    /// The cluster to change, which stays open until the caller closes it, and its specs.
    public sealed interface Target {
        Cluster cluster();

        /// Returns the stored spec when the plan was made.
        ClusterSpec current();

        /// Returns the spec to converge on, which is stored before the first step.
        ClusterSpec desired();
    }

    /// A managed cluster, whose spec may change.
    public record Managed(ManagedCluster cluster, ManagedSpec current, ManagedSpec desired)
            implements Target {}

    /// An adopted cluster. No operation changes its spec.
    public record Adopted(AdoptedCluster cluster, AdoptedSpec current) implements Target {
        @Override
        public AdoptedSpec desired() {
            return current;
        }
    }

    public ChangePlan(
            Target target,
            Intent intent,
            String command,
            PlanPreview preview,
            Optional<Refuse> unfinishedDestroy) {
        this(target, intent, command, preview, unfinishedDestroy, false);
    }

    public Cluster cluster() {
        return target.cluster();
    }

    /// See [Target#current].
    public ClusterSpec current() {
        return target.current();
    }

    /// See [Target#desired].
    public ClusterSpec desired() {
        return target.desired();
    }

    /// Returns this plan with the preflight overridden. The history records the reason.
    public ChangePlan overridingPreflight(String reason) {
        String override =
                ShellText.arguments(
                        List.of(
                                "--override",
                                SafetyCheck.PREFLIGHT.toString(),
                                "--reason",
                                reason));
        return new ChangePlan(target, intent, command + override, preview, unfinishedDestroy, true);
    }

    /// Runs the [MemberPreflight] for the planned steps. The operation repeats it before each step.
    ///
    /// @param notices receives what could not be checked, and the faults that do not refuse the
    ///   change
    /// @throws OperatorException [Failure#REFUSED] for a fault, unless the change is a resume or
    ///   the operator has overridden the preflight
    public void requireNoKnownFault(NoticeListener notices)
            throws IOException, InterruptedException {
        List<PlanStep> steps = preview.steps().stream().map(Proceed::step).toList();
        if (steps.stream().anyMatch(step -> MemberPreflight.guards(intent, step))) {
            boolean waived = overridesPreflight || cluster().context().continuesInterrupted(intent);
            ClusterView view =
                    intent.concernsHosts()
                            ? cluster().observeWithHosts(Cluster.PROBE_TIMEOUT)
                            : cluster().observe(Cluster.PROBE_TIMEOUT);
            cluster().preflight().check(intent, steps, view).require(waived, notices);
        }
    }

    Cluster.Request request(Caller caller, Timeouts timeouts) {
        return new Cluster.Request(
                intent, command, caller.user(), timeouts.operation(), overridesPreflight);
    }

    /// Returns the fields of the stored spec that the plan changes.
    public List<SpecDiff.Change> changes() {
        return SpecDiff.between(current(), desired());
    }

    /// Returns what the desired spec weakens, including what the stored one has weakened without
    /// confirmation.
    public List<SpecDiff.Change> weakenings() throws IOException {
        return new SettingsGate(cluster().state()).weakenings(desired());
    }

    /// Returns whether the planner refuses the first step.
    public boolean isRefused() {
        return preview.steps().isEmpty() && preview.end() instanceof Refuse;
    }

    /// Checks that the change can be started.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the planner refuses it
    public void requireAllowed() {
        if (preview.steps().isEmpty() && preview.end() instanceof Refuse refuse) {
            throw refuse.error();
        }
    }

    /// Refuses if an interrupted operation must finish first.
    public void requireUnblocked() throws IOException {
        if (!(intent instanceof Intent.Defragment)) {
            cluster().context().requireNoBlockingOperation(intent);
        }
    }

    /// Returns whether applying the plan would change nothing, so that there is nothing to confirm.
    public boolean isNoOp() {
        return preview.steps().isEmpty()
                && preview.end() instanceof Converged
                && current().equals(desired())
                && !(intent instanceof Intent.Destroy);
    }

    /// Returns the number of voters that the change leads to, if that is known.
    public Optional<Integer> votersAfter() throws IOException, InterruptedException {
        if (desired().desiredMembers().isPresent()) {
            return desired().desiredMembers();
        }
        if (!preview.steps().isEmpty()) {
            return Optional.of(preview.steps().getLast().after().voters());
        }
        // An interrupted run has taken every step.
        return cluster()
                .observe(Cluster.PROBE_TIMEOUT)
                .membership()
                .map(list -> list.voters().size());
    }
}

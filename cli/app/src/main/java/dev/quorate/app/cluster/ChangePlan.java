package dev.quorate.app.cluster;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// A proposed change to a cluster, which [ChangeService#apply] carries out.
///
/// @param cluster stays open until the caller closes it
/// @param current the stored spec when the plan was made
/// @param desired the spec to converge on, which is stored before the first step
/// @param command the command line after `quorate`, for the journal and the lock
/// @param unfinishedDestroy present if an earlier `cluster destroy` did not finish
public record ChangePlan(
        Cluster cluster,
        Intent intent,
        ClusterSpec current,
        ClusterSpec desired,
        String command,
        PlanPreview preview,
        Optional<Refuse> unfinishedDestroy) {
    /// Returns the fields of the stored spec that the plan changes.
    public List<SpecDiff.Change> changes() {
        return SpecDiff.between(current, desired);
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
            cluster.context().requireNoBlockingOperation(intent);
        }
    }

    /// Returns whether applying the plan would change nothing, so that there is nothing to confirm.
    public boolean isNoOp() {
        return preview.steps().isEmpty()
                && preview.end() instanceof Converged
                && current.equals(desired)
                && !(intent instanceof Intent.Destroy);
    }

    /// Returns the number of voters that the change leads to, if that is known.
    public Optional<Integer> votersAfter() throws IOException, InterruptedException {
        if (desired.desiredMembers().isPresent()) {
            return desired.desiredMembers();
        }
        if (!preview.steps().isEmpty()) {
            return Optional.of(preview.steps().getLast().after().voters());
        }
        // An interrupted run has taken every step.
        return cluster.observe(Cluster.PROBE_TIMEOUT)
                .membership()
                .map(list -> list.voters().size());
    }
}

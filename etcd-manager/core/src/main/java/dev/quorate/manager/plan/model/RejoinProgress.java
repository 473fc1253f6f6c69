package dev.quorate.manager.plan.model;

import java.util.Optional;

/// Tracks, from the journal, the repair of a node of an adopted cluster. The node cannot show who
/// has stopped or removed its member, and the daemon must not undo what the owner has done.
///
/// @param host empty if no repair is unfinished
/// @param open whether the operation is still open
/// @param learnerUnused whether Quorate has not started etcd since it has added the last learner
/// @param learnerStarts how often Quorate has started the node's last learner, in any operation
public record RejoinProgress(
        String host, Stage stage, boolean open, boolean learnerUnused, int learnerStarts) {
    public static final RejoinProgress NONE =
            new RejoinProgress("", Stage.STOPPED, false, false, 0);

    /// The last thing that Quorate has done on the node.
    public enum Stage {
        STOPPED,
        REMOVED,
        JOINING
    }

    public boolean isAt(String node, Stage wanted) {
        return host.equals(node) && stage == wanted;
    }

    /// Returns the progress once a step may have taken effect.
    public RejoinProgress afterIntent(Intent intent, PlanStep step) {
        Optional<String> requested = intent.joiningHost();
        if (requested.isEmpty() && !(intent instanceof Intent.Repair)) {
            return afterOtherCommand(step);
        }
        if (step instanceof PlanStep.StopMember stop) {
            // The owner may have started etcd again after the removal.
            return at(
                    stop.host(), isAt(stop.host(), Stage.REMOVED) ? Stage.REMOVED : Stage.STOPPED);
        }
        if (step instanceof PlanStep.RemoveMember) {
            return at(requested.orElse(host), Stage.REMOVED);
        }
        if (step instanceof PlanStep.AddLearner add) {
            return new RejoinProgress(add.host(), Stage.REMOVED, true, true, 0);
        }
        if (step instanceof PlanStep.PrepareHost prepare) {
            return at(prepare.host(), Stage.JOINING);
        }
        if (step instanceof PlanStep.StartMember start) {
            return new RejoinProgress(
                    start.host(), Stage.JOINING, true, false, startsOn(start.host()));
        }
        return this;
    }

    /// Returns the progress after a step of another command. An operator who starts or stops the
    /// node, or removes a member, ends the repair.
    private RejoinProgress afterOtherCommand(PlanStep step) {
        boolean stops = step instanceof PlanStep.StopMember stop && stop.host().equals(host);
        boolean starts = step instanceof PlanStep.StartMember start && start.host().equals(host);
        return stops || starts || step instanceof PlanStep.RemoveMember ? NONE : this;
    }

    public RejoinProgress afterSuccess(PlanStep step) {
        if (step instanceof PlanStep.AddLearner add && add.host().equals(host)) {
            return at(host, Stage.JOINING);
        }
        if (step instanceof PlanStep.StartMember start && isAt(start.host(), Stage.JOINING)) {
            return withStarts(learnerStarts + 1);
        }
        return step instanceof PlanStep.CompareData && !step.comparesLeader() ? NONE : this;
    }

    /// Returns the progress after a step that is known to have had no effect.
    public RejoinProgress afterRejection(PlanStep step) {
        return step instanceof PlanStep.RemoveMember ? at(host, Stage.STOPPED) : this;
    }

    public RejoinProgress afterClose() {
        return new RejoinProgress(host, stage, false, learnerUnused, learnerStarts);
    }

    /// Resets the count of starts. The removal of a voter begins a new repair, which the failure of
    /// an earlier one must not limit.
    public RejoinProgress afterVoterRemoval() {
        return withStarts(0);
    }

    /// Returns how often Quorate has started the last learner of a node.
    public int startsOn(String node) {
        return host.equals(node) ? learnerStarts : 0;
    }

    private RejoinProgress withStarts(int starts) {
        return new RejoinProgress(host, stage, open, learnerUnused, starts);
    }

    private RejoinProgress at(String node, Stage next) {
        return new RejoinProgress(node, next, true, learnerUnused, startsOn(node));
    }
}

package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.Journal.Operation;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// An operation in the journal of a cluster.
///
/// @param locked whether a running process holds the cluster's operation lock
public record JournaledOperation(
        String cluster, Operation operation, boolean locked, boolean adopted) {

    /// The progress of an operation.
    public enum State {
        /// A process is working on the operation.
        RUNNING,
        /// The operation is unfinished and no process is working on it.
        INTERRUPTED,
        /// The operation has finished, successfully or not.
        CLOSED
    }

    /// An operation without its steps.
    ///
    /// @param result empty while the operation is unfinished
    public record Summary(
            String id,
            String cluster,
            String command,
            @JsonProperty("startedAt") Instant since,
            String user,
            State state,
            long stepsDone,
            @JsonProperty("message") Optional<String> result) {}

    /// An operation with all of its steps.
    public record Details(HistoryItem item, String cluster, State state) {
        @JsonValue
        DetailsReport report() {
            return new DetailsReport(item.report(), cluster, state);
        }
    }

    record DetailsReport(@JsonUnwrapped HistoryItem.Report item, String cluster, State state) {}

    public State state() {
        if (operation.closed()) {
            return State.CLOSED;
        }
        return locked ? State.RUNNING : State.INTERRUPTED;
    }

    /// Returns the command that resumes the operation after an interruption.
    public Remedy resumeCommand() {
        if (!operation.planned()) {
            return Remedy.rerun(operation.command());
        }
        return switch (operation.intent()) {
            case Intent.Restore _, Intent.Destroy _ -> Remedy.rerun(operation.command());
            case Intent.Repair _ ->
                    (adopted ? Subcommand.CLUSTER_STATUS : Subcommand.CLUSTER_APPLY).on(cluster);
            case Intent.Create _,
                    Intent.Reconcile _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.MoveLeader _ ->
                    Subcommand.OPS_RESUME.with(operation.id());
        };
    }

    public Details details() {
        Map<String, String> names = MemberChanges.learnerNames(List.of(operation));
        return new Details(HistoryItem.of(operation, names), cluster, state());
    }

    Summary summary() {
        return new Summary(
                operation.id(),
                cluster,
                operation.command(),
                operation.openedAt(),
                operation.user(),
                state(),
                operation.stepsDone(),
                operation.closed() ? Optional.of(operation.result()) : Optional.empty());
    }
}

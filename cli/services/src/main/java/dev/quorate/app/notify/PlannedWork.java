package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.certs.CaRotation;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Tells the expected effects of Quorate's own work from faults. An operation that has failed, was
/// killed or makes no progress explains nothing.
public record PlannedWork(StoredClusterState state, Instant now) {
    /// Conditions come from the last probe, so they outlast the operation that caused them.
    private static final Duration PROBE_LAG = Duration.ofSeconds(15);

    /// A probe of a lost host waits for its timeout, and two probes confirm a condition.
    private static final Duration REMOVAL_LAG = Duration.ofMinutes(1);

    private static final Duration STEP_TIME_MAX = Duration.ofMinutes(10);

    private static final Duration RESTORE_TIME_MAX = Duration.ofMinutes(30);

    /// The time that operators have to give a new CA to the clients.
    private static final Duration CA_DISTRIBUTION = Duration.ofDays(1);

    /// These follow from another condition of a member, or from a member list in transition.
    private static final Set<Reason> TRANSITIONS =
            EnumSet.of(
                    Reason.NO_FAILURE_TOLERANCE,
                    Reason.MEMBERS_MISSING,
                    Reason.MEMBERS_UNEXPECTED,
                    Reason.ROLLOUT_INCOMPLETE,
                    Reason.CA_ROTATION_INCOMPLETE,
                    Reason.ZONE_MAJORITY);

    /// Returns whether a condition is expected. If the state is unreadable, none is.
    public boolean explains(Condition condition) {
        if (state.store().problem().isPresent()) {
            return false;
        }
        try {
            return inMaintenance(condition)
                    || awaitsClients(condition)
                    || restoreExplains(condition)
                    || operationExplains(condition)
                    || lostHostWasReplaced(condition);
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            return false;
        }
    }

    private boolean inMaintenance(Condition condition) throws IOException {
        if (condition.reason() == Reason.MEMBER_IN_MAINTENANCE) {
            return true;
        }
        for (var window : state.suspensions().maintenance().entrySet()) {
            boolean named =
                    List.of(window.getKey(), window.getValue().member())
                            .contains(condition.subject());
            boolean expected =
                    condition.reason() == Reason.NO_FAILURE_TOLERANCE
                            || (named && condition.type() == Condition.Type.REDUNDANCY);
            if (expected && window.getValue().activeAt(now)) {
                return true;
            }
        }
        return false;
    }

    private boolean awaitsClients(Condition condition) throws IOException {
        return condition.reason() == Reason.CA_ROTATION_INCOMPLETE
                && state.openPki().rotation().phase() == CaRotation.Phase.STARTED
                && within(CA_DISTRIBUTION, condition.since().orElse(now));
    }

    /// Returns whether a running restore explains the condition. A restore stops all members, and
    /// ends with a backup.
    private boolean restoreExplains(Condition condition) throws IOException {
        boolean expected =
                switch (condition.reason()) {
                    case LIFECYCLE_INCOMPLETE,
                            UNREACHABLE,
                            QUORUM_LOST,
                            MEMBER_UNHEALTHY,
                            NO_FAILURE_TOLERANCE,
                            JOIN_BLOCKED,
                            NO_RESTORE_POINT ->
                            true;
                    default -> false;
                };
        return expected && restoreIsRunning();
    }

    /// Returns whether a command is replacing the cluster's data, and has not exceeded its time.
    boolean restoreIsRunning() throws IOException {
        Optional<LockManager.Holder> command =
                state.locks().holder(Role.OPERATION).filter(holder -> !holder.yields());
        if (command.isEmpty() || !within(RESTORE_TIME_MAX, command.get().since())) {
            return false;
        }
        ClusterRecord record = state.record();
        return record.state() == ClusterRecord.State.RESTORING
                || record.inPlace()
                        .filter(restore -> restore.at().isAfter(command.get().since()))
                        .isPresent();
    }

    private boolean operationExplains(Condition condition) throws IOException {
        for (Operation operation : state.journal().operations()) {
            if (operation.planned() && goesAsPlanned(operation) && expects(operation, condition)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether a host has become unreachable as its member was removed. Until then, the
    /// member's condition has reported the same fault, and its resolution names the host.
    private boolean lostHostWasReplaced(Condition condition) throws IOException {
        if (condition.reason() != Reason.SSH_UNREACHABLE) {
            return false;
        }
        Instant since = condition.since().orElse(now);
        var membersOfHost = new HashSet<String>();
        for (Operation operation : state.journal().operations()) {
            for (JournalEntry entry : operation.entries()) {
                PlanStep step = entry.step().orElse(null);
                if (step instanceof PlanStep.StartMember start
                        && start.host().equals(condition.subject())) {
                    membersOfHost.add(start.member());
                } else if (step instanceof PlanStep.RemoveMember removal
                        && membersOfHost.contains(removal.member())
                        && !since.isBefore(entry.at())
                        && since.isBefore(entry.at().plus(REMOVAL_LAG))) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean goesAsPlanned(Operation operation) throws IOException {
        if (operation.closed()) {
            return operation.succeeded() && within(PROBE_LAG, operation.entries().getLast().at());
        }
        Instant progress =
                operation.entries().stream()
                        .filter(entry -> entry.type() == JournalEntry.Type.DONE)
                        .map(JournalEntry::at)
                        .max(Comparator.naturalOrder())
                        .orElse(operation.openedAt());
        return within(STEP_TIME_MAX, progress) && state.locks().holder(Role.OPERATION).isPresent();
    }

    private static boolean expects(Operation operation, Condition condition) {
        // A repair follows a fault, which must be reported. Only its new member is no fault.
        boolean repair = operation.intent() instanceof Intent.Repair;
        return switch (condition.reason()) {
            case MEMBER_UNHEALTHY, JOIN_BLOCKED ->
                    added(operation).contains(condition.subject())
                            || (!repair && interrupted(operation).contains(condition.subject()));
            case MEMBER_UNREACHABLE -> !added(operation).isEmpty();
            case UNREACHABLE, QUORUM_LOST -> acceptsOutage(operation.intent());
            default -> !repair && TRANSITIONS.contains(condition.reason());
        };
    }

    private static boolean acceptsOutage(Intent intent) {
        return (intent instanceof Intent.Restart restart && restart.outageAccepted())
                || (intent instanceof Intent.Rollout rollout && rollout.outageAccepted());
    }

    /// Returns the names of the new members, and their IDs, because a learner has no name at first.
    private static Set<String> added(Operation operation) {
        var members = new HashSet<String>();
        for (JournalEntry entry : operation.entries()) {
            if (entry.step().orElse(null) instanceof PlanStep.AddLearner step) {
                members.add(step.member());
                members.addAll(entry.evidence().values());
            }
        }
        return members;
    }

    private static Set<String> interrupted(Operation operation) {
        var members = new HashSet<String>();
        for (JournalEntry entry : operation.entries()) {
            switch (entry.step().orElse(null)) {
                case PlanStep.StopMember step -> members.add(step.member());
                case PlanStep.StartMember step -> members.add(step.member());
                case PlanStep.RemoveMember step -> members.add(step.member());
                case PlanStep.Defragment step -> members.add(step.member());
                case null, default -> {}
            }
        }
        return members;
    }

    /// Returns whether a time is within the limit before or after now. The clock may have been set
    /// back.
    private boolean within(Duration limit, Instant time) {
        return Duration.between(time, now).abs().compareTo(limit) < 0;
    }
}

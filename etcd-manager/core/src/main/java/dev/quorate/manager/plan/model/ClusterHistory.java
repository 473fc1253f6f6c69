package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The facts that the planner needs but cannot observe, taken from the journal and the state
/// directory.
///
/// @param open the operation in progress
/// @param joins every learner that this manager has asked etcd to add
/// @param appliedIndexes the highest applied index observed for each member ID
/// @param namesUsed the number of member names that this cluster has used
/// @param incarnation identifies the create or restore that the running cluster descends from
/// @param remediation the state that automatic repair depends on
/// @param turn the member that an unfinished rollout stopped last
/// @param evidence the comparisons of the members' data
public record ClusterHistory(
        Optional<OpenOperation> open,
        List<Join> joins,
        Map<MemberId, Long> appliedIndexes,
        int namesUsed,
        Incarnation incarnation,
        RemediationState remediation,
        Optional<RolloutTurn> turn,
        DataEvidence evidence) {
    public ClusterHistory {
        joins = List.copyOf(joins);
        appliedIndexes = Map.copyOf(appliedIndexes);
    }

    public ClusterHistory(
            Optional<OpenOperation> open,
            List<Join> joins,
            Map<MemberId, Long> appliedIndexes,
            int namesUsed,
            Incarnation incarnation) {
        this(open, joins, appliedIndexes, namesUsed, incarnation, RemediationState.NONE);
    }

    public ClusterHistory(
            Optional<OpenOperation> open,
            List<Join> joins,
            Map<MemberId, Long> appliedIndexes,
            int namesUsed,
            Incarnation incarnation,
            RemediationState remediation) {
        this(
                open,
                joins,
                appliedIndexes,
                namesUsed,
                incarnation,
                remediation,
                Optional.empty(),
                DataEvidence.NONE);
    }

    public ClusterHistory withTurn(Optional<RolloutTurn> other) {
        return new ClusterHistory(
                open, joins, appliedIndexes, namesUsed, incarnation, remediation, other, evidence);
    }

    public ClusterHistory with(DataEvidence other) {
        return new ClusterHistory(
                open, joins, appliedIndexes, namesUsed, incarnation, remediation, turn, other);
    }

    /// Returns a copy in which the daemon runs the open operation.
    public ClusterHistory unattended() {
        return withOpen(open.map(OpenOperation::asUnattended));
    }

    /// Returns a copy in which the open operation met no obstacle at `time`.
    public ClusterHistory withUnobstructedAt(Instant time) {
        return withOpen(open.map(operation -> operation.withUnobstructedAt(time)));
    }

    private ClusterHistory withOpen(Optional<OpenOperation> other) {
        return new ClusterHistory(
                other, joins, appliedIndexes, namesUsed, incarnation, remediation, turn, evidence);
    }

    public ClusterHistory with(RemediationState other) {
        return new ClusterHistory(
                open, joins, appliedIndexes, namesUsed, incarnation, other, turn, evidence);
    }

    /// The operation being planned.
    ///
    /// @param id empty if the daemon is only monitoring and has not opened an operation
    /// @param openedAt the time of the request
    /// @param lastEffectAt the end of the last step, initially `openedAt`; timeouts count from here
    /// @param unobstructedAt the last time at which the operation was making progress, and at least
    ///   `lastEffectAt`; the timeout for an obstacle counts from here
    /// @param starts the number of member starts in this operation, by host
    /// @param joins the number of learners added in this operation, by host
    /// @param unattended whether the daemon runs the operation, even if an operator started it
    /// @param done the steps that this run of the operation has completed
    public record OpenOperation(
            String id,
            Intent intent,
            Instant openedAt,
            Instant lastEffectAt,
            Instant unobstructedAt,
            Map<String, Integer> starts,
            Map<String, Integer> joins,
            boolean unattended,
            List<PlanStep> done) {
        public OpenOperation {
            done = List.copyOf(done);
            starts = Map.copyOf(starts);
            joins = Map.copyOf(joins);
        }

        public OpenOperation(
                String id,
                Intent intent,
                Instant openedAt,
                Instant lastEffectAt,
                Map<String, Integer> starts) {
            this(id, intent, openedAt, lastEffectAt, starts, Map.of());
        }

        public OpenOperation(
                String id,
                Intent intent,
                Instant openedAt,
                Instant lastEffectAt,
                Map<String, Integer> starts,
                Map<String, Integer> joins) {
            this(
                    id,
                    intent,
                    openedAt,
                    lastEffectAt,
                    lastEffectAt,
                    starts,
                    joins,
                    intent instanceof Intent.Repair,
                    List.of());
        }

        /// Returns a copy with further completed steps.
        public OpenOperation withDone(List<PlanStep> steps) {
            return new OpenOperation(
                    id,
                    intent,
                    openedAt,
                    lastEffectAt,
                    unobstructedAt,
                    starts,
                    joins,
                    unattended,
                    Stream.concat(done.stream(), steps.stream()).toList());
        }

        private OpenOperation asUnattended() {
            return new OpenOperation(
                    id, intent, openedAt, lastEffectAt, unobstructedAt, starts, joins, true, done);
        }

        private OpenOperation withUnobstructedAt(Instant time) {
            if (!time.isAfter(unobstructedAt)) {
                return this;
            }
            return new OpenOperation(
                    id, intent, openedAt, lastEffectAt, time, starts, joins, unattended, done);
        }
    }

    /// A request to add a learner.
    ///
    /// @param id empty if etcd's response was lost
    public record Join(String host, String member, String peerUrl, Optional<MemberId> id) {}

    /// Finds the request that added a learner, by ID or, if etcd's response was lost, by peer URL.
    public Optional<Join> joinOf(Member learner) {
        return joins.reversed().stream()
                .filter(join ->
                        join.id().isPresent()
                                ? join.id().get().equals(learner.id())
                                : learner.peerUrls().contains(join.peerUrl()))
                .findFirst();
    }
}

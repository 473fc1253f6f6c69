package dev.quorate.manager.plan.model;

import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Member conditions, recent restarts and replacements, and pause settings that automatic repair
/// depends on.
///
/// @param conditions the conditions of unhealthy members
/// @param restarts the times of the daemon's restart attempts by host, oldest first
/// @param stopped the members that an operator stopped and has not started again
/// @param voters the voters according to the journal
/// @param replacements the times at which the daemon removed a voter
/// @param additions the times at which the daemon added a learner that has not been promoted
/// @param suspensions the pause and maintenance settings
/// @param appliedMembers the number of voters last applied by a command; empty if the journal has
///   none
/// @param rejoin used only for an adopted cluster
public record RemediationState(
        Map<MemberId, MemberCondition> conditions,
        Map<String, List<Instant>> restarts,
        Set<String> stopped,
        Set<MemberId> voters,
        List<Instant> replacements,
        List<Instant> additions,
        Suspensions suspensions,
        Optional<Integer> appliedMembers,
        RejoinProgress rejoin) {
    public static final RemediationState NONE =
            new RemediationState(
                    Map.of(),
                    Map.of(),
                    Set.of(),
                    Set.of(),
                    List.of(),
                    List.of(),
                    Suspensions.NONE,
                    Optional.empty());

    public RemediationState {
        conditions = Map.copyOf(conditions);
        restarts = Map.copyOf(restarts);
        stopped = Set.copyOf(stopped);
        voters = Set.copyOf(voters);
        replacements = List.copyOf(replacements);
        additions = List.copyOf(additions);
    }

    public RemediationState(
            Map<MemberId, MemberCondition> conditions,
            Map<String, List<Instant>> restarts,
            Set<String> stopped,
            Set<MemberId> voters,
            List<Instant> replacements,
            List<Instant> additions,
            Suspensions suspensions,
            Optional<Integer> appliedMembers) {
        this(
                conditions,
                restarts,
                stopped,
                voters,
                replacements,
                additions,
                suspensions,
                appliedMembers,
                RejoinProgress.NONE);
    }

    public RemediationState with(RejoinProgress other) {
        return new RemediationState(
                conditions,
                restarts,
                stopped,
                voters,
                replacements,
                additions,
                suspensions,
                appliedMembers,
                other);
    }

    /// An operator's suspensions of automatic repair.
    ///
    /// @param maintenance by host name
    public record Suspensions(Optional<Pause> pause, Map<String, Maintenance> maintenance) {
        public static final Suspensions NONE = new Suspensions(Optional.empty(), Map.of());

        public Suspensions {
            maintenance = Map.copyOf(maintenance);
        }

        /// Returns whether a member is in maintenance, even if its host has been renamed.
        public boolean inMaintenance(String member, Instant now) {
            return maintenance.values().stream()
                    .anyMatch(order -> order.member().equals(member) && order.activeAt(now));
        }

        /// Returns whether a pause or any maintenance window is in effect.
        public boolean anyActive(Instant now) {
            return pause.isPresent()
                    || maintenance.values().stream().anyMatch(order -> order.activeAt(now));
        }
    }

    /// Suspends automatic repair of the whole cluster.
    public record Pause(String reason, String user, Instant since) {}

    /// Suspends automatic repair of one member for a limited time.
    public record Maintenance(String member, String user, Instant since, Instant until) {
        public boolean activeAt(Instant now) {
            return now.isBefore(until);
        }
    }

    /// Returns how long a member has had a condition, or zero if it does not have it.
    public Duration durationOf(MemberId id, MemberCondition.Kind kind) {
        return Optional.ofNullable(conditions.get(id))
                .filter(condition -> condition.kind() == kind)
                .map(MemberCondition::duration)
                .orElse(Duration.ZERO);
    }

    /// Returns the state after a member's removal.
    public RemediationState without(MemberId removed) {
        return new RemediationState(
                conditions,
                restarts,
                stopped,
                voters.stream()
                        .filter(id -> !id.equals(removed))
                        .collect(Collectors.toUnmodifiableSet()),
                replacements,
                additions,
                suspensions,
                appliedMembers,
                rejoin);
    }

    public static long countWithin(List<Instant> times, Duration past, Instant now) {
        return times.stream().filter(at -> at.isAfter(now.minus(past))).count();
    }
}

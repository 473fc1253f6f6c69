package dev.quorate.manager.plan.model;

import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// What whoever watches over a cluster has to remember to act on it unasked.
///
/// @param ailments of members that are not healthy
/// @param restarts when the daemon tried to start the member of a host, by host, oldest first
/// @param stopped the members that a person stopped and has not started again
/// @param voters the members that have a vote according to the journal
/// @param replacements when the daemon took out a voter for good
/// @param additions when the daemon asked for a learner that has not come to a vote
/// @param orders what a person has told the daemon to leave alone
/// @param applied how many voters a command has last asked for; empty when no journal tells
public record RemediationState(
        Map<MemberId, MemberCondition> ailments,
        Map<String, List<Instant>> restarts,
        Set<String> stopped,
        Set<MemberId> voters,
        List<Instant> replacements,
        List<Instant> additions,
        Suspensions orders,
        Optional<Integer> applied) {
    /// Nothing to remember.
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
        ailments = Map.copyOf(ailments);
        restarts = Map.copyOf(restarts);
        stopped = Set.copyOf(stopped);
        voters = Set.copyOf(voters);
        replacements = List.copyOf(replacements);
        additions = List.copyOf(additions);
    }

    /// What a person has told the daemon to leave alone.
    ///
    /// @param maintenance by the name of the member's host
    public record Suspensions(Optional<Pause> pause, Map<String, Maintenance> maintenance) {
        public static final Suspensions NONE = new Suspensions(Optional.empty(), Map.of());

        public Suspensions {
            maintenance = Map.copyOf(maintenance);
        }

        /// Whether a member is to be left alone now, whatever its host is called.
        public boolean maintains(String member, Instant now) {
            return maintenance.values().stream()
                    .anyMatch(order -> order.member().equals(member) && order.holds(now));
        }

        /// Whether anything is to be left alone now.
        public boolean stand(Instant now) {
            return pause.isPresent()
                    || maintenance.values().stream().anyMatch(order -> order.holds(now));
        }
    }

    /// Nothing is done to the cluster unasked.
    public record Pause(String reason, String person, Instant since) {}

    /// Nothing is done to this member unasked until the time is over.
    public record Maintenance(String member, String person, Instant since, Instant until) {
        public boolean holds(Instant now) {
            return now.isBefore(until);
        }
    }

    /// How long a member has suffered from this.
    public Duration lasting(MemberId id, MemberCondition.Kind kind) {
        return Optional.ofNullable(ailments.get(id))
                .filter(ailment -> ailment.kind() == kind)
                .map(MemberCondition::lasting)
                .orElse(Duration.ZERO);
    }

    /// As it is once a member has been removed.
    public RemediationState without(MemberId removed) {
        return new RemediationState(
                ailments,
                restarts,
                stopped,
                voters.stream()
                        .filter(id -> !id.equals(removed))
                        .collect(Collectors.toUnmodifiableSet()),
                replacements,
                additions,
                orders,
                applied);
    }

    public static long within(List<Instant> times, Duration past, Instant now) {
        return times.stream().filter(at -> at.isAfter(now.minus(past))).count();
    }
}

package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The condition of an unhealthy member and how long it has been observed.
///
/// @param duration observed time only. Wall clock jumps and unmonitored periods do not count, so a
///   grace period can end late but never early.
public record MemberCondition(Kind kind, Duration duration) {
    /// The most that the interval between two observations can add to a duration.
    public static final Duration GAP_MAX = Duration.ofSeconds(5);

    /// Conditions that need different responses. The duration restarts when the kind changes.
    public enum Kind {
        /// The host is reachable, but the data is missing or corrupt.
        DATA_LOST,
        /// The member has run with older data than it had before. Catching up does not clear this
        /// condition, because the member has lost its earlier votes and acknowledgments.
        ROLLED_BACK,
        /// The host is unreachable and the member does not respond.
        HOST_INSPECTION_FAILED,
        /// The data is present, but no process is running.
        DOWN,
        /// The process is running but does not serve requests.
        UNRESPONSIVE,
        /// The host's contents do not belong to this member, or the spec has no host for it.
        RECORD_MISMATCH,
        UNSTARTED,
        /// A learner that responds.
        LEARNING
    }

    /// Updates the conditions with a new observation.
    ///
    /// @param seen the highest applied index of each member before this observation
    /// @param elapsed the monotonic time since the previous observation
    public static Map<MemberId, MemberCondition> update(
            Map<MemberId, MemberCondition> before,
            ClusterView view,
            Map<MemberId, Long> seen,
            Duration elapsed) {
        if (view.membership().isEmpty()) {
            return before;
        }
        var watched = elapsed.compareTo(GAP_MAX) > 0 ? GAP_MAX : elapsed;
        var update = new TreeMap<MemberId, MemberCondition>();
        for (var member : view.members()) {
            var id = member.member().id();
            kindOf(member, seen, before)
                    .ifPresent(kind -> {
                        var known =
                                Optional.ofNullable(before.get(id))
                                        .filter(was -> was.kind() == kind);
                        update.put(
                                id,
                                new MemberCondition(
                                        kind,
                                        known.map(was -> was.duration().plus(watched))
                                                .orElse(Duration.ZERO)));
                    });
        }
        return Map.copyOf(update);
    }

    private static Optional<Kind> kindOf(
            MemberView member, Map<MemberId, Long> seen, Map<MemberId, MemberCondition> before) {
        var id = member.member().id();
        var running =
                member.host()
                        .filter(HostView::running)
                        .filter(host ->
                                host.dataOwner().flatMap(DataOwner::id).equals(Optional.of(id)));
        return RollbackDetector.knownRolledBack(id, before)
                        || running.filter(host -> RollbackDetector.logIsBehind(host, seen))
                                .isPresent()
                ? Optional.of(Kind.ROLLED_BACK)
                : of(member);
    }

    private static Optional<Kind> of(MemberView seen) {
        return switch (seen.state()) {
            case HEALTHY -> Optional.empty();
            case LEARNING -> Optional.of(Kind.LEARNING);
            case UNRESPONSIVE -> Optional.of(Kind.UNRESPONSIVE);
            case UNSTARTED -> Optional.of(Kind.UNSTARTED);
            case CRASHED -> Optional.of(Kind.DOWN);
            case CORRUPT, LOST -> Optional.of(Kind.DATA_LOST);
            case UNKNOWN ->
                    Optional.of(
                            seen.host().map(HostView::reachable).orElse(true)
                                    ? Kind.RECORD_MISMATCH
                                    : Kind.HOST_INSPECTION_FAILED);
        };
    }
}

package dev.quorate.manager.control;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Delays the daemon's retries of a failed step, with exponential backoff.
///
/// A step that etcd or a host rejects needs an operator, who may take weeks. Every attempt is
/// journaled, so the backoff is long. A timeout under load may clear at any time, so its backoff is
/// short. Any change in member conditions allows an immediate retry.
final class FailureBackoff {
    private static final Duration PAUSE_FIRST = Duration.ofSeconds(1);
    private static final Duration REFUSED_MAX = Duration.ofHours(1);
    private static final Duration UNANSWERED_MAX = Duration.ofMinutes(1);

    private final MonotonicClock monotonic;
    private @Nullable Last last;

    /// @param aims the summary of the failed step and the ID of its operation
    /// @param until the end of the backoff
    private record Last(
            Set<String> aims,
            Map<MemberId, MemberCondition.Kind> conditionKinds,
            OperatorException problem,
            Deadline until) {}

    FailureBackoff(MonotonicClock monotonic) {
        this.monotonic = monotonic;
    }

    /// Records that a run gave up on a step. Other failures cause no backoff.
    void recordFailure(
            Journal.Writer run,
            OperatorException problem,
            Map<MemberId, MemberCondition> conditions) {
        var failed =
                run.written().reversed().stream()
                        .findFirst()
                        .filter(entry -> entry.type() == Type.FAILED);
        var tried = failed.flatMap(JournalEntry::step);
        if (tried.isEmpty() || problem.code() == ErrorCode.LOCK_LOST) {
            return;
        }
        var step = tried.get().summary();
        var unanswered =
                asksEtcd(tried.get())
                        && problem.code() == ErrorCode.STEP_FAILED
                        && !failed.get().is(JournalEntry.Outcome.REJECTED);
        var conditionKinds = conditionKinds(conditions);
        var before = last;
        Duration longest = unanswered ? UNANSWERED_MAX : REFUSED_MAX;
        var pause =
                before != null
                                && before.aims().contains(step)
                                && before.conditionKinds().equals(conditionKinds)
                        ? Backoff.doubled(before.until().timeout(), 1, longest)
                        : PAUSE_FIRST;
        last =
                new Last(
                        Set.of(step, run.id()),
                        conditionKinds,
                        problem,
                        Deadline.after(pause, monotonic));
    }

    /// Returns whether the step is an etcd call. All other steps act on a host.
    private static boolean asksEtcd(PlanStep step) {
        return step.changesMembership() || step instanceof MoveLeader;
    }

    private static Map<MemberId, MemberCondition.Kind> conditionKinds(
            Map<MemberId, MemberCondition> conditions) {
        var kinds = new HashMap<MemberId, MemberCondition.Kind>();
        conditions.forEach((id, condition) -> kinds.put(id, condition.kind()));
        return kinds;
    }

    /// Returns the last error while the backoff is in effect.
    ///
    /// @param aim a step's summary or an operation ID
    Optional<OperatorException> activeError(String aim, Map<MemberId, MemberCondition> conditions) {
        return Optional.ofNullable(last)
                .filter(known -> known.aims().contains(aim))
                .filter(known -> !known.until().expired())
                .filter(known -> known.conditionKinds().equals(conditionKinds(conditions)))
                .map(Last::problem);
    }

    boolean hasFailed() {
        return last != null;
    }

    /// Clears the backoff after another step has succeeded or no step is needed.
    void reset() {
        last = null;
    }
}

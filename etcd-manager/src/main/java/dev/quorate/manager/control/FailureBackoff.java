package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.apply.MembershipChanger;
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
import java.util.function.LongSupplier;

/// What a watch could not do last, and until when it does not try it again.
///
/// Where etcd's users and roles deny a change, or a host refuses a step, a person has to act, and
/// may come in a month: each try is written down, so they become rare. A load that keeps etcd from
/// answering in time may be over at any moment. Once members suffer from something else, it is
/// tried at once.
final class FailureBackoff {
    private static final Duration PAUSE_FIRST = Duration.ofSeconds(1);
    private static final Duration REFUSED_MAX = Duration.ofHours(1);
    private static final Duration UNANSWERED_MAX = Duration.ofMinutes(1);

    private final LongSupplier nanos;
    private @Nullable Last last;

    /// @param aims the step that failed, in words, and the operation that it was part of
    /// @param until by the clock that never jumps
    private record Last(
            Set<String> aims,
            Map<MemberId, MemberCondition.Kind> suffering,
            OperatorException problem,
            Duration pause,
            long until) {}

    /// @param nanos a clock that never jumps
    FailureBackoff(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /// A run has given up at a step; what else may end one is no setback.
    void met(
            Journal.Writer run,
            OperatorException problem,
            Map<MemberId, MemberCondition> ailments) {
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
                        && !failed.get().reason().startsWith(MembershipChanger.REFUSED);
        var suffering = suffering(ailments);
        var before = last;
        var pause =
                before != null
                                && before.aims().contains(step)
                                && before.suffering().equals(suffering)
                        ? longer(before.pause(), unanswered ? UNANSWERED_MAX : REFUSED_MAX)
                        : PAUSE_FIRST;
        last =
                new Last(
                        Set.of(step, run.id()),
                        suffering,
                        problem,
                        pause,
                        nanos.getAsLong() + pause.toNanos());
    }

    /// What else there is to do is done on a host.
    private static boolean asksEtcd(PlanStep step) {
        return step.changesMembership() || step instanceof MoveLeader;
    }

    private static Duration longer(Duration pause, Duration longest) {
        var doubled = pause.multipliedBy(2);
        return doubled.compareTo(longest) > 0 ? longest : doubled;
    }

    private static Map<MemberId, MemberCondition.Kind> suffering(
            Map<MemberId, MemberCondition> ailments) {
        var kinds = new HashMap<MemberId, MemberCondition.Kind>();
        ailments.forEach((id, ailment) -> kinds.put(id, ailment.kind()));
        return kinds;
    }

    /// Why this would fail again, for as long as it is not tried.
    ///
    /// @param aim a step in words, or the id of an operation
    Optional<OperatorException> standing(String aim, Map<MemberId, MemberCondition> ailments) {
        return Optional.ofNullable(last)
                .filter(known -> known.aims().contains(aim))
                .filter(known -> nanos.getAsLong() < known.until())
                .filter(known -> known.suffering().equals(suffering(ailments)))
                .map(Last::problem);
    }

    boolean happened() {
        return last != null;
    }

    /// Something else was done, or nothing is left to be done.
    void over() {
        last = null;
    }
}

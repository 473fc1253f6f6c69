package dev.quorate.manager.plan.model;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.observe.Quorum;

import java.time.Instant;
import java.util.Optional;

/// The planner's next action and the reason for it.
public sealed interface Decision {
    /// The cluster is in the requested state.
    record Converged(String reason) implements Decision {}

    /// Apply a step.
    ///
    /// @param before the current quorum
    /// @param after the quorum after the step, assuming the worst about the affected member
    record Proceed(PlanStep step, String reason, Quorum before, Quorum after) implements Decision {}

    /// Wait and observe again.
    ///
    /// @param deadline the time at which the planner fails or takes action
    /// @param action the repair that begins at the deadline, such as `Replacing prod-2`
    record Wait(String reason, Instant deadline, Kind kind, Optional<String> action)
            implements Decision {
        /// What is awaited.
        public enum Kind {
            /// The effect of an earlier step, such as a learner's catching up.
            PROGRESS,
            /// The end of a condition that can arise at any time, such as a leader election.
            OBSTACLE,
            /// Nothing is in progress, so the operation ends.
            IDLE
        }

        public Wait(String reason, Instant deadline) {
            this(reason, deadline, Kind.PROGRESS);
        }

        public Wait(String reason, Instant deadline, Kind kind) {
            this(reason, deadline, kind, Optional.empty());
        }

        /// Returns an idle wait after which the daemon repairs a member.
        public static Wait before(String action, String reason, Instant deadline) {
            return new Wait(reason, deadline, Kind.IDLE, Optional.of(action));
        }

        public boolean idle() {
            return kind == Kind.IDLE;
        }
    }

    /// The operation must not continue.
    ///
    /// @param code a stable identifier, such as `QUORUM_LOST`
    /// @param problem the risk or obstacle
    /// @param remedy the next commands or instructions for the operator, one per line
    /// @param timedOut true if a wait timed out, so that a retry may succeed
    record Refuse(ErrorCode code, String problem, Remedy remedy, boolean timedOut)
            implements Decision {
        public Refuse(ErrorCode code, String problem, Remedy remedy) {
            this(code, problem, remedy, false);
        }

        public OperatorException error() {
            return code.error(problem, remedy).as(timedOut ? Failure.TIMED_OUT : Failure.REFUSED);
        }

        public Refuse afterTimeout() {
            return new Refuse(code, problem, remedy, true);
        }
    }
}

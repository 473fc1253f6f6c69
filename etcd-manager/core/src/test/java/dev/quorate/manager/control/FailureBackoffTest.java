package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/// Tests the backoff of a step that keeps failing.
class FailureBackoffTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");
    private static final PlanStep REMOVE = new PlanStep.RemoveMember(new MemberId(2), "c-2");
    private static final PlanStep STOP = new PlanStep.StopMember("h2", "c-2");
    private static final int TRIES = 20;

    private final AtomicLong nanos = new AtomicLong();

    /// Otherwise a lost member could stay unreplaced for an hour after the load has passed.
    @Test
    void retriesTimeoutsWithinAMinute() throws IOException {
        for (var why :
                List.of(
                        "h1:2379 did not confirm the member list: deadline exceeded",
                        "a leader election took place: Raft term is 3, expected 2",
                        "outcome unknown: deadline exceeded")) {
            assertThat(pause(REMOVE, why, ErrorCode.STEP_FAILED)).isEqualTo(Duration.ofMinutes(1));
        }
    }

    @Test
    void backsOffRejectionsUpToAnHour() throws IOException {
        var hour = Duration.ofHours(1);

        assertThat(pause(REMOVE, "etcd rejected the change: no", ErrorCode.STEP_FAILED))
                .isEqualTo(hour);
        assertThat(pause(REMOVE, "etcd denies membership changes", ErrorCode.ETCD_DENIED))
                .isEqualTo(hour);
        assertThat(pause(STOP, "/data/h2 is read-only", ErrorCode.STEP_FAILED)).isEqualTo(hour);
    }

    /// @param why the error message of every attempt
    /// @param code the error code with which every run gave up
    private Duration pause(PlanStep step, String why, ErrorCode code) throws IOException {
        var backoff = new FailureBackoff(nanos::get);
        var run =
                new Journal(new DiscardingStorage())
                        .begin(
                                "1-heal",
                                new Intent.Repair(),
                                Optional.empty(),
                                "daemon",
                                "heal",
                                1,
                                AT);
        for (var i = 0; i < TRIES; i++) {
            run.failed(
                    step,
                    why.startsWith("etcd rejected")
                            ? JournalEntry.Outcome.REJECTED
                            : JournalEntry.Outcome.UNKNOWN,
                    "any wording",
                    AT);
            backoff.recordFailure(
                    run, code.error(why, "", Remedy.check("look")).as(Failure.FAILED), Map.of());
        }
        var begun = nanos.get();
        while (backoff.activeError(step.summary(), Map.of()).isPresent()) {
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }
        return Duration.ofNanos(nanos.get() - begun);
    }

    /// Discards entries. The writer keeps its own copy.
    private static final class DiscardingStorage implements Journal.JournalStorage {
        @Override
        public List<Operation> operations() {
            return List.of();
        }

        @Override
        public String stamp() {
            return "";
        }

        @Override
        public void append(String operation, JournalEntry entry) {}

        @Override
        public void truncateTornEntry(String operation) {}
    }
}

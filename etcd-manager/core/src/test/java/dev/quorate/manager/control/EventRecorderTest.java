package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests that each decision is recorded once, together with its end.
class EventRecorderTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");
    private static final ClusterEvent PAUSED = paused(AT);

    @TempDir private Path directory;
    private StoredClusterState state;

    @BeforeEach
    void open() {
        state = new StoredClusterState(directory.resolve("c"));
    }

    private static ClusterEvent paused(Instant at) {
        return ClusterEvent.refusal(
                at, "PAUSED", "paused by ann", Subcommand.CLUSTER_RESUME.on("c"), "daemon");
    }

    /// Returns the recorder of a newly started daemon.
    private EventRecorder events() throws IOException {
        return EventRecorder.of(state, ReconcileListener.NONE);
    }

    private static void refuse(EventRecorder events, Instant now) throws IOException {
        events.refused(PAUSED.code(), PAUSED.text(), PAUSED.remedy(), now);
    }

    @Test
    void recordsRepeatedDecisionOnceAcrossDaemonRestarts() throws IOException {
        var first = events();
        refuse(first, AT);
        refuse(first, AT.plusSeconds(2));
        refuse(events(), AT.plusSeconds(4));

        assertThat(state.eventLog().entries()).containsExactly(PAUSED);
        assertThat(state.reconcileStatus().orElseThrow().since()).isEqualTo(AT);
    }

    @Test
    void recordsEndOfRefusalButNoEventForHealth() throws IOException {
        refuse(events(), AT);
        events().healthy("3/3 members healthy", AT.plusSeconds(9));

        assertThat(state.eventLog().entries()).containsExactly(PAUSED.ended(AT.plusSeconds(9)));
        assertThat(state.reconcileStatus().orElseThrow().kind())
                .isEqualTo(ReconcileStatus.Kind.HEALTHY);
    }

    /// A power loss can corrupt the status file, which must not stop the daemon.
    @Test
    void toleratesCorruptStatusFile() throws IOException {
        refuse(events(), AT);
        Files.writeString(state.directory().resolve("records/reconcile-status.json"), "torn");
        assertThat(state.reconcileStatus()).isEmpty();

        events().healthy("3/3 members healthy", AT.plusSeconds(9));

        assertThat(state.reconcileStatus().orElseThrow().kind())
                .isEqualTo(ReconcileStatus.Kind.HEALTHY);
        assertThat(state.eventLog().entries()).containsExactly(PAUSED.ended(AT.plusSeconds(9)));
    }

    @Test
    void recordsOutstandingRefusalOnceDespiteOtherActions() throws IOException {
        var drift =
                new Refuse(
                        dev.quorate.ErrorCode.DRIFT,
                        "c-2 has other flags",
                        Subcommand.MEMBER_RESTART.on("c").with("c-2"));
        var full =
                new Refuse(
                        dev.quorate.ErrorCode.NOSPACE,
                        "the database is full",
                        Remedy.check("delete what is not needed"));
        var events = events();
        events.outstanding(List.of(drift), AT);
        events.refused(drift.code().name(), drift.problem(), drift.remedy(), AT);
        events.acting("start c-1", AT.plusSeconds(5));
        events.awaiting("waiting for c-1 to become healthy", AT.plusSeconds(6), AT.plusSeconds(60));
        var next = events();
        next.outstanding(List.of(full, drift), AT.plusSeconds(9));
        next.refused(full.code().name(), full.problem(), full.remedy(), AT.plusSeconds(9));
        next.acting("start c-3", AT.plusSeconds(20));

        var said = state.reconcileStatus().orElseThrow();
        assertThat(said.all())
                .extracting(ReconcileStatus::code)
                .containsExactly("", "NOSPACE", "DRIFT");

        next.outstanding(List.of(drift), AT.plusSeconds(30));
        next.refused(drift.code().name(), drift.problem(), drift.remedy(), AT.plusSeconds(30));

        assertThat(state.reconcileStatus().orElseThrow().since()).isEqualTo(AT);
        assertThat(state.eventLog().entries())
                .containsExactly(
                        ClusterEvent.refusal(
                                AT, "DRIFT", drift.problem(), drift.remedy(), "daemon"),
                        ClusterEvent.of(
                                        AT.plusSeconds(6),
                                        "wait",
                                        "waiting for c-1 to become healthy",
                                        "daemon")
                                .ended(AT.plusSeconds(9)),
                        ClusterEvent.refusal(
                                        AT.plusSeconds(9),
                                        "NOSPACE",
                                        full.problem(),
                                        full.remedy(),
                                        "daemon")
                                .ended(AT.plusSeconds(30)));
    }

    @Test
    void recordsFlappingMemberOnlyTwice() throws IOException {
        var events = events();
        for (var second = 0; second < 60; second += 6) {
            var now = AT.plusSeconds(second);
            events.awaiting("waiting for c-2 to become healthy", now, now.plusSeconds(60));
            events.healthy("3/3 members healthy", now.plusSeconds(3));
        }
        assertThat(state.reconcileStatus().orElseThrow().since()).isEqualTo(AT.plusSeconds(6));

        events.healthy("3/3 members healthy", AT.plusSeconds(64));

        assertThat(state.reconcileStatus().orElseThrow().kind())
                .isEqualTo(ReconcileStatus.Kind.HEALTHY);
        assertThat(state.eventLog().entries())
                .containsExactly(
                        ClusterEvent.of(AT, "wait", "waiting for c-2 to become healthy", "daemon")
                                .ended(AT.plusSeconds(3)),
                        ClusterEvent.of(
                                        AT.plusSeconds(6),
                                        "wait",
                                        "waiting for c-2 to become healthy",
                                        "daemon")
                                .ended(AT.plusSeconds(64)));
    }

    @Test
    void flappingMemberDoesNotEndOngoingRefusal() throws IOException {
        var events = events();
        refuse(events, AT.minusSeconds(600));
        for (var second = 0; second < 60; second += 6) {
            var now = AT.plusSeconds(second);
            events.awaiting("waiting for c-2 to become healthy", now, now.plusSeconds(60));
            refuse(events, now.plusSeconds(3));
        }

        assertThat(state.reconcileStatus().orElseThrow().code()).isEqualTo("PAUSED");
        assertThat(state.eventLog().entries())
                .containsExactly(
                        paused(AT.minusSeconds(600)).ended(AT),
                        ClusterEvent.of(AT, "wait", "waiting for c-2 to become healthy", "daemon")
                                .ended(AT.plusSeconds(3)),
                        paused(AT.plusSeconds(3)).ended(AT.plusSeconds(6)),
                        ClusterEvent.of(
                                        AT.plusSeconds(6),
                                        "wait",
                                        "waiting for c-2 to become healthy",
                                        "daemon")
                                .ended(AT.plusSeconds(9)),
                        paused(AT.plusSeconds(9)));
    }

    /// During a long wait, as for a learner's transfer, it is unknown whether the refusal still
    /// applies.
    @Test
    void recordsLongWaitAfterRefusal() throws IOException {
        var events = events();
        var until = AT.plusSeconds(900);
        refuse(events, AT.minusSeconds(4));
        events.awaiting("waiting for c-4", AT.minusSeconds(2), until);
        refuse(events, AT);

        events.awaiting("waiting for c-4", AT.plusSeconds(2), until);
        assertThat(state.reconcileStatus().orElseThrow().code()).isEqualTo("PAUSED");

        events.awaiting("waiting for c-4", AT.plusSeconds(60), until);
        assertThat(state.reconcileStatus().orElseThrow().text()).isEqualTo("waiting for c-4");
    }

    @Test
    void recordsNewRefusalImmediatelyDespiteFlapping() throws IOException {
        var events = events();
        for (var second = 0; second < 12; second += 6) {
            var now = AT.plusSeconds(second);
            events.awaiting("waiting for c-2 to become healthy", now, now.plusSeconds(60));
            events.healthy("3/3 members healthy", now.plusSeconds(3));
        }
        refuse(events, AT.plusSeconds(10));

        assertThat(state.reconcileStatus().orElseThrow().code()).isEqualTo("PAUSED");
    }

    @Test
    void frozenDaemonRespectsStatusWrittenBySuccessor() throws IOException {
        var frozen = events();
        frozen.waiting("c-2 exited", AT.minusSeconds(60), Optional.empty());
        refuse(events(), AT);
        refuse(frozen, AT.plusSeconds(5));

        assertThat(state.eventLog().entries())
                .containsExactly(
                        ClusterEvent.of(AT.minusSeconds(60), "wait", "c-2 exited", "daemon")
                                .ended(AT),
                        PAUSED);
    }
}

package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Outcome;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests which learners the journal explains, and for how long.
class HistoryBuilderTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");
    private static final AddLearner ADD = new AddLearner("h4", "c-4", "https://h4:2380");

    private final List<JournalEntry> written = new ArrayList<>();

    private HistoryBuilderTest write(
            long epoch,
            Type type,
            PlanStep step,
            @Nullable Outcome outcome,
            Map<String, String> evidence) {
        written.add(
                new JournalEntry(
                        1,
                        written.size() + 1,
                        epoch,
                        AT,
                        type,
                        Optional.empty(),
                        Optional.of(step),
                        "any wording",
                        evidence,
                        Optional.ofNullable(outcome)));
        return this;
    }

    private HistoryBuilderTest asks(long epoch, PlanStep step) {
        return write(epoch, Type.INTENT, step, null, Map.of());
    }

    private List<Join> joins() {
        return history().joins();
    }

    private ClusterHistory history() {
        return new HistoryBuilder(JournalSummary.of(List.of()), Map.of(), new Incarnation("run-1"))
                .with(
                        "op",
                        new Intent.Repair(),
                        AT,
                        AT,
                        written,
                        Map.of(),
                        Suspensions.NONE,
                        Optional.empty());
    }

    @Test
    void identifiesLearnerByIdFromEtcd() {
        asks(1, ADD).write(1, Type.DONE, ADD, Outcome.DONE, Map.of("member", "00000000000000aa"));

        assertThat(joins()).extracting(Join::id).containsExactly(Optional.of(new MemberId(0xaa)));
    }

    @Test
    void explainsLearnerWhenResponseWasLost() {
        asks(1, ADD).write(1, Type.FAILED, ADD, Outcome.UNKNOWN, Map.of());

        assertThat(joins()).extracting(Join::id).containsExactly(Optional.empty());
    }

    @Test
    void explainsLearnerAddedByKilledDaemon() {
        asks(1, ADD);

        assertThat(joins()).extracting(Join::member).containsExactly("c-4");
    }

    @Test
    void dropsRequestThatEtcdRejected() {
        asks(1, ADD).write(1, Type.FAILED, ADD, Outcome.REJECTED, Map.of());

        assertThat(joins()).isEmpty();
    }

    @Test
    void dropsUnsentRequestAndFreesItsName() {
        asks(1, ADD).write(1, Type.FAILED, ADD, Outcome.FAILED, Map.of());

        assertThat(joins()).isEmpty();
        assertThat(history().namesUsed()).isZero();
    }

    @Test
    void ordersByEpochWhenClockWasSetBack() {
        var stop = new PlanStep.StopMember("h1", "c-1");
        var start = new PlanStep.StartMember("h1", "c-1", new PlanStep.StartMode.Resume());
        var journal =
                JournalSummary.of(
                        List.of(
                                operation("1-start", 2, new Intent.Start(List.of("h1")), start),
                                operation(
                                        "2-stop", 1, new Intent.Stop(List.of("h1"), false), stop)));

        assertThat(journal.remediation(Map.of(), Suspensions.NONE).stopped()).isEmpty();
    }

    private static Operation operation(String id, long epoch, Intent intent, PlanStep step) {
        return new Operation(
                id,
                List.of(
                        entry(epoch, Type.OPENED, Optional.of(intent), Optional.empty()),
                        entry(epoch, Type.INTENT, Optional.empty(), Optional.of(step))));
    }

    private static JournalEntry entry(
            long epoch, Type type, Optional<Intent> intent, Optional<PlanStep> step) {
        return new JournalEntry(
                1, 1, epoch, AT, type, intent, step, "", Map.of(), Optional.empty());
    }

    @Test
    void dropsRequestOfPreviousLockHolderAfterMembershipChange() {
        asks(1, ADD).asks(2, new RemoveMember(new MemberId(2), "c-2"));

        assertThat(joins()).isEmpty();
    }

    @Test
    void keepsRequestOfNextLockHolder() {
        var next = new AddLearner("h4", "c-5", "https://h4:2380");
        asks(1, ADD)
                .asks(2, next)
                .write(2, Type.DONE, next, Outcome.DONE, Map.of("member", "00000000000000bb"));

        assertThat(joins()).extracting(Join::member).containsExactly("c-5");
    }

    @Test
    void keepsLateRequestOfSameLockHolder() {
        asks(1, ADD)
                .write(1, Type.FAILED, ADD, Outcome.UNKNOWN, Map.of())
                .asks(1, new RemoveMember(new MemberId(2), "c-2"));

        assertThat(joins()).extracting(Join::member).containsExactly("c-4");
    }

    @Test
    void keepsLearnerAdoptedByNextLockHolder() {
        asks(1, ADD)
                .asks(
                        2,
                        new PrepareHost(
                                "h4",
                                "c-4",
                                new Incarnation("run-1"),
                                Optional.of(new MemberId(0xaa))))
                .asks(3, new PromoteLearner(new MemberId(0xaa), "c-4"));

        assertThat(joins()).extracting(Join::id).containsExactly(Optional.of(new MemberId(0xaa)));
    }

    /// Applying the late failure would throw, because there is no addition left to undo.
    @Test
    void ignoresLateEntryFromPreviousLockHolder(@TempDir Path directory) throws IOException {
        var journal = new StoredClusterState(directory.resolve("c")).journal();
        var overtaken =
                journal.begin(
                        "1-heal", new Intent.Repair(), Optional.empty(), "daemon", "heal", 1, AT);
        overtaken.intent(ADD, "one is missing", AT);
        var successor = journal.resume(journal.open().orElseThrow(), 2);
        var next = new AddLearner("h4", "c-5", "https://h4:2380");
        var promote = new PromoteLearner(new MemberId(0xbb), "c-5");
        successor.intent(next, "one is missing", AT);
        successor.done(next, Map.of("member", "00000000000000bb"), AT);
        successor.intent(promote, "it has caught up", AT);
        successor.done(promote, Map.of(), AT);

        overtaken.failed(ADD, JournalEntry.Outcome.FAILED, "the member list has changed", AT);

        var fold = JournalSummary.of(journal.operations());
        assertThat(fold.joins()).extracting(Join::member).containsExactly("c-5");
        assertThat(fold.remediation(Map.of(), Suspensions.NONE).additions()).isEmpty();
    }

    @Test
    void acceptsResumedEntriesAfterEpochsRestart(@TempDir Path directory) throws IOException {
        var journal = new StoredClusterState(directory.resolve("c")).journal();
        journal.begin("1-heal", new Intent.Repair(), Optional.empty(), "daemon", "heal", 7, AT);

        journal.resume(journal.open().orElseThrow(), 1).intent(ADD, "one is missing", AT);

        assertThat(JournalSummary.of(journal.operations()).joins()).hasSize(1);
    }
}

package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Outcome;
import dev.quorate.manager.state.JournalEntry.Type;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests how voters, stopped members and the daemon's actions are derived from the journal.
class RemediationHistoryTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");
    private static final Intent REPAIR = new Intent.Repair();
    private static final Intent CREATE = new Intent.Create(new Incarnation("run-1"), List.of());

    private static JournalEntry entry(Type type, PlanStep step, @Nullable Outcome outcome) {
        return new JournalEntry(
                1,
                1,
                1,
                AT,
                type,
                Optional.empty(),
                Optional.of(step),
                "any wording",
                Map.of(),
                Optional.ofNullable(outcome));
    }

    private static List<JournalEntry> done(PlanStep step) {
        return List.of(entry(Type.INTENT, step, null), entry(Type.DONE, step, Outcome.DONE));
    }

    private static List<JournalEntry> failed(PlanStep step, Outcome outcome) {
        return List.of(entry(Type.INTENT, step, null), entry(Type.FAILED, step, outcome));
    }

    private static RemediationHistory bootstrapped() {
        var history = new RemediationHistory();
        for (var i = 1; i <= 3; i++) {
            history.add(CREATE, done(new RecordMemberId("h" + i, "c-" + i, new MemberId(i), 7)));
        }
        return history;
    }

    private static RemediationState remediation(RemediationHistory history) {
        return history.remediation(Map.of(), Suspensions.NONE);
    }

    private static RemoveMember remove(int id) {
        return new RemoveMember(new MemberId(id), "c-" + id);
    }

    private static PrepareHost permit(int id) {
        return new PrepareHost(
                "h" + id, "c-" + id, new Incarnation("run-1"), Optional.of(new MemberId(id)));
    }

    private static StartMember start(String host) {
        return new StartMember(host, host.replace("h", "c-"), new StartMode.Resume());
    }

    @Test
    void tracksLastAppliedMemberCount() {
        var history = bootstrapped();
        assertThat(remediation(history).appliedMembers()).isEmpty();

        history.add(new Intent.Reconcile(), List.of(opened(Map.of("members", "5"))));
        history.add(REPAIR, List.of(opened(Map.of())));
        assertThat(remediation(history).appliedMembers()).contains(5);
        assertThat(remediation(history.copy()).appliedMembers()).contains(5);
    }

    private static JournalEntry opened(Map<String, String> evidence) {
        return new JournalEntry(
                1,
                1,
                1,
                AT,
                Type.OPENED,
                Optional.empty(),
                Optional.empty(),
                "",
                evidence,
                Optional.empty());
    }

    @Test
    void tracksVoters() {
        var history = bootstrapped();
        history.add(REPAIR, done(remove(2)));
        history.add(REPAIR, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(remediation(history).voters())
                .containsExactlyInAnyOrder(new MemberId(1), new MemberId(3), new MemberId(4));
    }

    @Test
    void forgetsExternallyRemovedVoterOnceRequestedSizeIsReached() {
        var history = bootstrapped();
        var voters = Map.of("voters", new MemberId(2) + " " + new MemberId(4));
        history.add(new Intent.Start(List.of("h2")), List.of(closed(voters)));
        assertThat(remediation(history).voters()).hasSize(3);

        history.add(new Intent.Reconcile(), List.of(closed(voters)));
        assertThat(remediation(history).voters())
                .containsExactlyInAnyOrder(new MemberId(2), new MemberId(4));

        history.add(new Intent.Reconcile(), List.of(closed(Map.of())));
        assertThat(remediation(history).voters()).as("refused").hasSize(2);
    }

    private static JournalEntry closed(Map<String, String> evidence) {
        return new JournalEntry(
                1,
                1,
                1,
                AT,
                Type.CLOSED,
                Optional.empty(),
                Optional.empty(),
                "",
                evidence,
                Optional.of(Outcome.DONE));
    }

    @Test
    void countsRetriedReplacementOnce() {
        var history = bootstrapped();
        history.add(REPAIR, failed(remove(2), Outcome.FAILED));
        history.add(REPAIR, failed(remove(2), Outcome.UNKNOWN));
        history.add(REPAIR, done(remove(2)));

        assertThat(remediation(history).replacements()).hasSize(1);
    }

    @Test
    void doesNotCountLearnersOrManualReplacements() {
        var history = bootstrapped();
        history.add(REPAIR, done(permit(8)));
        history.add(REPAIR, done(remove(8)));
        history.add(REPAIR, done(new RemoveMember(new MemberId(9), new MemberId(9).toString())));
        history.add(new Intent.Replace(new MemberId(3), Optional.empty()), done(remove(3)));

        assertThat(remediation(history).replacements()).isEmpty();
        assertThat(remediation(history).voters())
                .containsExactlyInAnyOrder(new MemberId(1), new MemberId(2));
    }

    @Test
    void countsRemovalOfVotersMissingFromJournal() {
        var history = bootstrapped();
        history.add(REPAIR, done(permit(8)));
        history.add(REPAIR, failed(new PromoteLearner(new MemberId(8), "c-8"), Outcome.UNKNOWN));
        history.add(REPAIR, done(remove(8)));
        history.add(REPAIR, done(remove(9)));

        assertThat(remediation(history).replacements()).hasSize(2);
    }

    @Test
    void doesNotCountRejectedAddition() {
        var history = bootstrapped();
        var add = new AddLearner("h4", "c-4", "https://h4:2380");
        history.add(REPAIR, failed(add, Outcome.REJECTED));
        history.add(REPAIR, failed(add, Outcome.UNKNOWN));

        assertThat(remediation(history).additions()).hasSize(1);
    }

    @Test
    void resetsRestartsAfterManualStartOrReplacement() {
        var history = bootstrapped();
        for (var host : List.of("h1", "h2", "h3")) {
            history.add(REPAIR, done(start(host)));
        }
        history.add(new Intent.Start(List.of("h1")), done(start("h1")));
        history.add(REPAIR, done(permit(2)));

        assertThat(remediation(history).restarts()).containsOnlyKeys("h3");
    }

    @Test
    void tracksStoppedMemberUntilItIsStarted() {
        var history = bootstrapped();
        history.add(
                new Intent.Stop(List.of("h1", "h2"), false),
                List.of(
                        entry(Type.INTENT, new StopMember("h1", "c-1"), null),
                        entry(Type.INTENT, new StopMember("h2", "c-2"), null)));
        history.add(new Intent.Restart(List.of("h3"), false), done(new StopMember("h3", "c-3")));
        history.add(new Intent.Start(List.of("h2")), done(start("h2")));

        assertThat(remediation(history).stopped()).containsExactly("c-1");
    }

    @Test
    void countsEveryAutomaticRestartAttempt() {
        var history = bootstrapped();
        history.add(new Intent.Start(List.of("h1")), done(start("h1")));
        history.add(REPAIR, done(start("h1")));
        history.add(REPAIR, failed(start("h1"), Outcome.FAILED));

        assertThat(remediation(history).restarts()).containsOnly(Map.entry("h1", List.of(AT, AT)));
    }

    @Test
    void promotedLearnerIsNotFailedAddition() {
        var history = bootstrapped();
        history.add(REPAIR, done(new AddLearner("h4", "c-4", "https://h4:2380")));
        assertThat(remediation(history).additions()).hasSize(1);
        history.add(REPAIR, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(remediation(history).additions()).isEmpty();
    }

    @Test
    void countsAdditionsWithUnknownOutcomeUntilPromotion() {
        var history = bootstrapped();
        var add = new AddLearner("h4", "c-4", "https://h4:2380");
        history.add(REPAIR, List.of(entry(Type.INTENT, add, null)));
        history.add(REPAIR, List.of(entry(Type.INTENT, add, null)));
        assertThat(remediation(history).additions()).hasSize(2);
        history.add(REPAIR, done(add));
        history.add(REPAIR, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(remediation(history).additions()).isEmpty();
    }
}

package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.apply.MembershipChanger;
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
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Type;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests how voters, stopped members and the daemon's actions are derived from the journal.
class RemediationHistoryTest {
    private static final Instant AT = Instant.parse("2026-01-01T12:00:00Z");
    private static final Intent HEAL = new Intent.Repair();
    private static final Intent CREATE = new Intent.Create("run-1", List.of());

    private static JournalEntry entry(Type type, PlanStep step, String reason) {
        return new JournalEntry(
                1, 1, 1, AT, type, Optional.empty(), Optional.of(step), reason, Map.of());
    }

    private static List<JournalEntry> done(PlanStep step) {
        return List.of(entry(Type.INTENT, step, ""), entry(Type.DONE, step, ""));
    }

    private static List<JournalEntry> failed(PlanStep step, String reason) {
        return List.of(entry(Type.INTENT, step, ""), entry(Type.FAILED, step, reason));
    }

    private static RemediationHistory founded() {
        var fold = new RemediationHistory();
        for (var i = 1; i <= 3; i++) {
            fold.add(CREATE, done(new RecordMemberId("h" + i, "c-" + i, new MemberId(i), 7)));
        }
        return fold;
    }

    private static RemediationState vigil(RemediationHistory fold) {
        return fold.vigil(Map.of(), Suspensions.NONE);
    }

    private static RemoveMember remove(int id) {
        return new RemoveMember(new MemberId(id), "c-" + id);
    }

    private static PrepareHost permit(int id) {
        return new PrepareHost("h" + id, "c-" + id, "run-1", Optional.of(new MemberId(id)));
    }

    private static StartMember start(String host) {
        return new StartMember(host, host.replace("h", "c-"), new StartMode.Resume());
    }

    @Test
    void tracksLastAppliedMemberCount() {
        var fold = founded();
        assertThat(vigil(fold).applied()).isEmpty();

        fold.add(new Intent.Reconcile(), List.of(opened(Map.of("members", "5"))));
        fold.add(HEAL, List.of(opened(Map.of())));
        assertThat(vigil(fold).applied()).contains(5);
        assertThat(vigil(fold.copy()).applied()).contains(5);
    }

    private static JournalEntry opened(Map<String, String> evidence) {
        return new JournalEntry(
                1, 1, 1, AT, Type.OPENED, Optional.empty(), Optional.empty(), "", evidence);
    }

    @Test
    void tracksVoters() {
        var fold = founded();
        fold.add(HEAL, done(remove(2)));
        fold.add(HEAL, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(vigil(fold).voters())
                .containsExactlyInAnyOrder(new MemberId(1), new MemberId(3), new MemberId(4));
    }

    @Test
    void forgetsExternallyRemovedVoterOnceRequestedSizeIsReached() {
        var fold = founded();
        var voters = Map.of("voters", new MemberId(2) + " " + new MemberId(4));
        fold.add(new Intent.Start(List.of("h2")), List.of(closed(voters)));
        assertThat(vigil(fold).voters()).hasSize(3);

        fold.add(new Intent.Reconcile(), List.of(closed(voters)));
        assertThat(vigil(fold).voters())
                .containsExactlyInAnyOrder(new MemberId(2), new MemberId(4));

        fold.add(new Intent.Reconcile(), List.of(closed(Map.of())));
        assertThat(vigil(fold).voters()).as("refused").hasSize(2);
    }

    private static JournalEntry closed(Map<String, String> evidence) {
        return new JournalEntry(
                1, 1, 1, AT, Type.CLOSED, Optional.empty(), Optional.empty(), "", evidence);
    }

    @Test
    void countsRetriedReplacementOnce() {
        var fold = founded();
        fold.add(HEAL, failed(remove(2), "an election took place"));
        fold.add(HEAL, failed(remove(2), MembershipChanger.ANSWER_LOST + "cut"));
        fold.add(HEAL, done(remove(2)));

        assertThat(vigil(fold).replacements()).hasSize(1);
    }

    @Test
    void doesNotCountLearnersOrManualReplacements() {
        var fold = founded();
        fold.add(HEAL, done(permit(8)));
        fold.add(HEAL, done(remove(8)));
        fold.add(HEAL, done(new RemoveMember(new MemberId(9), new MemberId(9).toString())));
        fold.add(new Intent.Replace(new MemberId(3), Optional.empty()), done(remove(3)));

        assertThat(vigil(fold).replacements()).isEmpty();
        assertThat(vigil(fold).voters())
                .containsExactlyInAnyOrder(new MemberId(1), new MemberId(2));
    }

    @Test
    void countsRemovalOfVotersMissingFromJournal() {
        var fold = founded();
        fold.add(HEAL, done(permit(8)));
        fold.add(
                HEAL,
                failed(
                        new PromoteLearner(new MemberId(8), "c-8"),
                        MembershipChanger.ANSWER_LOST + "cut"));
        fold.add(HEAL, done(remove(8)));
        fold.add(HEAL, done(remove(9)));

        assertThat(vigil(fold).replacements()).hasSize(2);
    }

    @Test
    void doesNotCountRejectedAddition() {
        var fold = founded();
        var add = new AddLearner("h4", "c-4", "https://h4:2380");
        fold.add(HEAL, failed(add, MembershipChanger.REFUSED + "unhealthy cluster"));
        fold.add(HEAL, failed(add, MembershipChanger.ANSWER_LOST + "cut"));

        assertThat(vigil(fold).additions()).hasSize(1);
    }

    @Test
    void resetsRestartsAfterManualStartOrReplacement() {
        var fold = founded();
        for (var host : List.of("h1", "h2", "h3")) {
            fold.add(HEAL, done(start(host)));
        }
        fold.add(new Intent.Start(List.of("h1")), done(start("h1")));
        fold.add(HEAL, done(permit(2)));

        assertThat(vigil(fold).restarts()).containsOnlyKeys("h3");
    }

    @Test
    void tracksStoppedMemberUntilItIsStarted() {
        var fold = founded();
        fold.add(
                new Intent.Stop(List.of("h1", "h2"), false),
                List.of(
                        entry(Type.INTENT, new StopMember("h1", "c-1"), ""),
                        entry(Type.INTENT, new StopMember("h2", "c-2"), "")));
        fold.add(new Intent.Restart(List.of("h3"), false), done(new StopMember("h3", "c-3")));
        fold.add(new Intent.Start(List.of("h2")), done(start("h2")));

        assertThat(vigil(fold).stopped()).containsExactly("c-1");
    }

    @Test
    void countsEveryAutomaticRestartAttempt() {
        var fold = founded();
        fold.add(new Intent.Start(List.of("h1")), done(start("h1")));
        fold.add(HEAL, done(start("h1")));
        fold.add(HEAL, failed(start("h1"), "the guard refused"));

        assertThat(vigil(fold).restarts()).containsOnly(Map.entry("h1", List.of(AT, AT)));
    }

    @Test
    void promotedLearnerIsNotFailedAddition() {
        var fold = founded();
        fold.add(HEAL, done(new AddLearner("h4", "c-4", "https://h4:2380")));
        assertThat(vigil(fold).additions()).hasSize(1);
        fold.add(HEAL, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(vigil(fold).additions()).isEmpty();
    }

    @Test
    void countsAdditionsWithUnknownOutcomeUntilPromotion() {
        var fold = founded();
        var add = new AddLearner("h4", "c-4", "https://h4:2380");
        fold.add(HEAL, List.of(entry(Type.INTENT, add, "")));
        fold.add(HEAL, List.of(entry(Type.INTENT, add, "")));
        assertThat(vigil(fold).additions()).hasSize(2);
        fold.add(HEAL, done(add));
        fold.add(HEAL, done(new PromoteLearner(new MemberId(4), "c-4")));

        assertThat(vigil(fold).additions()).isEmpty();
    }
}

package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.status.Unobserved;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.state.ReconcileStatus;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Tests which changes of an incident are sent. The daemon restarts before every check.
class IncidentTrackerTest {
    private static final Condition LOST = Condition.of(Reason.QUORUM_LOST, "quorum is lost");
    private static final Condition LAST = Condition.of(Reason.NO_FAILURE_TOLERANCE, "no tolerance");
    private static final Condition RPO = Condition.of(Reason.RPO_MISSED, "RPO is 2m");
    private static final Condition STORE = Condition.of(Reason.STORE_UNREACHABLE, "no store");
    private static final Condition ARCHIVE =
            Condition.of(Reason.ARCHIVE_FAILING, "archiving is failing");
    private static final ReceiverUrl URL = ReceiverUrl.parse("http://127.0.0.1:1");

    @TempDir Path state;
    private Channel channel = new Channel.Webhook(URL);
    private Instant now = Instant.parse("2026-01-01T12:00:00Z");
    private Repairs repairs = Repairs.UNKNOWN;
    private Set<Condition> planned = Set.of();
    private final List<ConditionPeriod> recorded = new ArrayList<>();

    @Test
    void outageThatGrowsAndHealsInStagesHasOneResolution() {
        lasts(60, down("a"), LAST);
        lasts(60, LOST, down("a"), down("b"), ARCHIVE);
        lasts(60, Condition.of(Reason.UNREACHABLE, "silence"), RPO, ARCHIVE);
        lasts(60, down("c"), LAST, RPO, ARCHIVE);
        lasts(60, ARCHIVE);
        assertThat(sent()).containsExactly("firing MemberUnhealthy a", "firing QuorumLost");

        lasts(30);

        assertThat(sent()).hasSize(3).endsWith("resolved QuorumLost, MemberUnhealthy a");
    }

    @Test
    void notesAboutTheVersionAreNotSent() {
        Condition old = Condition.of(Reason.VERSION_UNSUPPORTED, "3.4.23", "support has ended");
        Condition defect = Condition.of(Reason.VERSION_DEFECT, "3.4.23", "a known defect");

        lasts(60, old, defect);
        assertThat(sent()).isEmpty();

        lasts(60, old, defect, down("a"));
        lasts(60, old, defect);
        assertThat(sent())
                .containsExactly("firing MemberUnhealthy a", "resolved MemberUnhealthy a");
    }

    @Test
    void memberThatKeepsCrashingIsOneIncident() {
        for (int crash = 0; crash < 3; crash++) {
            lasts(5, down("a"), LAST);
            lasts(20);
        }

        assertThat(sent()).containsExactly("firing MemberUnhealthy a");
    }

    @Test
    void secondMemberOfFiveIsWorse() {
        lasts(60, down("a"));
        lasts(60, down("a"), down("b"), LAST);

        assertThat(sent()).containsExactly("firing MemberUnhealthy a", "firing MemberUnhealthy b");
    }

    @Test
    void relapseAfterAPartialRecoveryIsSent() {
        lasts(60, LOST, down("a"), down("b"));
        lasts(60, down("a"), LAST);
        lasts(60, LOST, down("a"), down("b"));

        assertThat(sent()).containsExactly("firing QuorumLost", "firing QuorumLost");
    }

    @Test
    void alertmanagerDoesNotKeepPagingForAQuorumThatIsBack() {
        channel = new Channel.Alertmanager(URL);

        lasts(60, LOST, down("a"), down("b"));
        lasts(60, down("a"), LAST);

        assertThat(sent())
                .containsExactly(
                        "firing QuorumLost", "firing MemberUnhealthy a", "resolved QuorumLost");
    }

    @Test
    void symptomWaitsForItsCause() {
        lasts(40, ARCHIVE.withSince(now));
        lasts(60, ARCHIVE, STORE, Condition.of(Reason.ESCROW_OUTDATED, "no escrow"));
        lasts(60, ARCHIVE, STORE, RPO);
        lasts(60, RPO);
        lasts(30);

        assertThat(sent())
                .containsExactly(
                        "firing StoreUnreachable",
                        "firing RpoMissed",
                        "resolved RpoMissed, StoreUnreachable");
    }

    @Test
    void olderIncidentOutlastsAnOutage() {
        lasts(60, ARCHIVE.withSince(now));
        lasts(60, LOST, ARCHIVE);
        lasts(60, ARCHIVE);

        assertThat(sent())
                .containsExactly(
                        "firing ArchiveFailing", "firing QuorumLost", "resolved QuorumLost");
    }

    @Test
    void diskThatFillsUpIsOneIncident() {
        Condition low = Condition.of(Reason.DISK_LOW, "a", "almost full");
        Condition full = Condition.of(Reason.DISK_FULL, "a", "full");

        lasts(60, low);
        lasts(60, low, full);
        lasts(60, low, full, down("a"), LAST);
        lasts(10, down("a"), LAST);
        lasts(30);

        assertThat(sent())
                .containsExactly(
                        "firing DiskLow a",
                        "firing DiskFull a",
                        "firing MemberUnhealthy a",
                        "resolved MemberUnhealthy a, DiskFull a, DiskLow a");
    }

    @Test
    void electionsAndTheSlowDiskThatExplainsThemAreOneIncident() {
        Condition elections = Condition.of(Reason.ELECTIONS_FREQUENT, "4 elections");

        lasts(60, elections);
        lasts(60, elections, Condition.of(Reason.DISK_SLOW, "a", "slow"));
        lasts(60, elections);
        lasts(30);

        assertThat(sent())
                .containsExactly(
                        "firing ElectionsFrequent",
                        "firing DiskSlow a",
                        "resolved DiskSlow a, ElectionsFrequent");
    }

    @Test
    void plannedWorkHidesNeitherAnotherFaultNorItsOwnFailure() {
        planned = Set.of(down("a"), LAST);
        lasts(60, down("a"));
        assertThat(sent()).isEmpty();

        lasts(60, down("a"), down("b"), LAST);
        planned = Set.of();
        lasts(60, down("a"), down("b"), LAST);

        assertThat(sent()).containsExactly("firing MemberUnhealthy b", "firing MemberUnhealthy a");
    }

    @Test
    void consequenceThatStaysBecomesAnIncidentOfItsOwn() {
        lasts(60, LOST, RPO);
        lasts(300, RPO);

        assertThat(sent())
                .containsExactly("firing QuorumLost", "resolved QuorumLost", "firing RpoMissed");
    }

    @Test
    void missingMemberIsPartOfAReplacementButNotOfALaterOutage() {
        Condition missing = Condition.of(Reason.MEMBERS_MISSING, "2 voters");

        lasts(60, down("a"));
        lasts(60, missing);
        lasts(30);
        lasts(60, missing);
        lasts(60, LOST, missing);
        lasts(30, missing);

        assertThat(sent())
                .containsExactly(
                        "firing MemberUnhealthy a",
                        "resolved MemberUnhealthy a",
                        "firing MembersMissing",
                        "firing QuorumLost",
                        "resolved QuorumLost");
    }

    @Test
    void alertOfASecondMemberHasItsOwnRemedy() {
        Condition first = down("a").withRemedy(Remedy.check("fix a"));

        lasts(60, first);
        lasts(60, first, down("b").withRemedy(Remedy.check("fix b")));

        assertThat(new Outbox(state, channel).notifications().getLast().getFirst().annotations())
                .containsEntry("description", "Next: fix b");
    }

    @Test
    void consequenceWithAnotherCauseDoesNotDelayTheResolution() {
        lasts(60, LOST, ARCHIVE);
        lasts(30, STORE, ARCHIVE);

        assertThat(sent())
                .containsExactly(
                        "firing QuorumLost", "firing StoreUnreachable", "resolved QuorumLost");
    }

    @Test
    void graceDoesNotResolveAnRpoThatWasSent() {
        lasts(60, STORE, RPO);
        planned = Set.of(RPO);
        lasts(60, RPO);
        assertThat(sent()).containsExactly("firing RpoMissed");

        planned = Set.of();
        lasts(30);
        lasts(60, STORE);
        lasts(60, STORE, RPO);
        planned = Set.of(RPO);
        lasts(300, RPO);
        assertThat(sent()).endsWith("resolved RpoMissed, StoreUnreachable", "firing RpoMissed");
    }

    @Test
    void jobsFailAndRecoverIndependently() {
        Condition drill = Condition.of(Reason.JOB_FAILING, "drill", "no space");
        Condition snapshot = Condition.of(Reason.JOB_FAILING, "snapshot", "timeout");
        lasts(60, drill);
        lasts(60, drill, snapshot, RPO);
        lasts(60, drill);

        assertThat(sent())
                .containsExactly(
                        "firing JobFailing drill", "firing RpoMissed", "resolved RpoMissed");
    }

    private Repairs deciding(ReconcileStatus... decisions) {
        return new Repairs(
                List.of(decisions),
                now,
                _ -> Optional.of(List.of("m2 was replaced by m4")),
                Optional::empty);
    }

    private ReconcileStatus decision(ReconcileStatus.Kind kind, String text, int ageSeconds) {
        return ReconcileStatus.of(
                kind,
                "",
                text,
                Remedy.NONE,
                now.minusSeconds(ageSeconds),
                Optional.of(now.plusSeconds(10)));
    }

    private ReconcileStatus replacing(String member) {
        return decision(ReconcileStatus.Kind.WAITING, "grace period", 0)
                .before("Replacing " + member);
    }

    @Test
    void planIsNoReassuranceForAnotherMemberOrAnOutage() {
        repairs =
                deciding(
                        replacing("m2"),
                        decision(ReconcileStatus.Kind.REFUSED, "the spec is not applied", 0));
        lasts(10, down("m2"));
        lasts(10, down("m2"), down("m3"));
        lasts(10, down("m2"), down("m3"), LOST);

        assertThat(texts()).hasSize(3);
        assertThat(texts().get(0)).contains("No action is needed").doesNotContain("No repair");
        assertThat(texts().get(1)).contains("Replacing m2", "Run: ").doesNotContain("No action");
        assertThat(texts().get(2)).contains("Run: ").doesNotContain("Replacing", "No action");
    }

    @Test
    void repairThatIsWithdrawnDuringItsGracePeriodIsReported() {
        repairs = deciding(replacing("m2"));
        lasts(10, down("m2"));
        repairs = deciding(decision(ReconcileStatus.Kind.WAITING, "no spare host", 20));
        lasts(10, down("m2"));

        assertThat(texts())
                .hasSize(2)
                .last()
                .asString()
                .contains("No repair: no spare host", "Run: ");
    }

    @Test
    void durationIncludesThePausesOfACondition() {
        repairs = deciding(replacing("m2"));
        lasts(60, down("m2"));
        lasts(10);
        lasts(5, down("m2"));
        lasts(30);

        assertThat(texts().getLast()).contains("after 1m15s");
    }

    @Test
    void resolutionLeavesOutTheTimeWithoutADaemon() {
        repairs = deciding(replacing("m2"));
        Instant start = now;
        lasts(17, down("m2"));
        var stopped = new Unobserved(now, now.plusSeconds(241));
        now = stopped.to();
        record(down("m2"), start, stopped);
        lasts(30);

        assertThat(texts().getLast())
                .isEqualTo(
                        "prod: m2 was replaced by m4 after at least 17s (4m1s unknown)\n"
                                + "Cause: m2 is down, for at least 17s (4m1s unknown)");
    }

    @Test
    void resolutionGivesEachMemberItsOwnDuration() {
        lasts(8, down("a"));
        record(down("a"), now.minusSeconds(8));
        lasts(10);
        lasts(5, down("b"));
        record(down("b"), now.minusSeconds(5));
        record(STORE, now.minusSeconds(5));
        lasts(30);

        assertThat(texts().getLast())
                .endsWith("\nCause: a is down, for 8s\nCause: b is down, for 5s");
    }

    /// Records a condition that ends now.
    private void record(Condition condition, Instant from, Unobserved... unobserved) {
        recorded.add(
                new ConditionPeriod(
                        condition.reason().text(),
                        condition.severity(),
                        Optional.of(condition.subject()),
                        condition.message(),
                        from,
                        Optional.of(now),
                        List.of(unobserved)));
    }

    private List<String> texts() {
        return new Outbox(state, channel)
                .notifications().stream()
                        .map(alerts -> alerts.getFirst().annotations())
                        .map(text ->
                                text.get("summary") + "\n" + text.getOrDefault("description", ""))
                        .toList();
    }

    @Test
    void announcesTheRepairAndThenItsOutcome() {
        repairs = deciding(replacing("m2"));
        lasts(32, down("m2").withRemedy(Remedy.shell("repair")));
        lasts(30);

        assertThat(texts().getFirst())
                .startsWith("prod: m2 is down. Replacing m2 in 10s\nNo action is needed")
                .doesNotContain("Run:");
        assertThat(texts().getLast()).isEqualTo("prod: m2 was replaced by m4 after 32s\n");
    }

    @Test
    void refusalOfAnAnnouncedRepairIsSentOnce() {
        repairs = deciding(replacing("m2"));
        lasts(10, down("m2"));
        repairs = deciding(decision(ReconcileStatus.Kind.WAITING, "catching up", 0));
        lasts(10, down("m2"));
        for (int retry = 0; retry < 2; retry++) {
            repairs = deciding(decision(ReconcileStatus.Kind.REFUSED, "no member joins", 0));
            lasts(60, down("m2"));
            repairs = deciding(decision(ReconcileStatus.Kind.ACTING, "add a learner", 0));
            lasts(10, down("m2"));
        }

        assertThat(sent())
                .containsExactly("firing MemberUnhealthy m2", "firing MemberUnhealthy m2");
        assertThat(texts().getLast())
                .isEqualTo(
                        "prod: m2 is down\n"
                                + "No repair: no member joins\n"
                                + "Run: quorate cluster status -c prod");
    }

    @Test
    void planForTheMembersIsNoAnswerToAnotherIncident() {
        repairs = deciding(replacing("m2"));
        lasts(60, STORE);
        lasts(30);

        assertThat(texts().getFirst()).contains("Run: ").doesNotContain("Replacing");
        assertThat(texts().getLast()).isEqualTo("prod: StoreUnreachable ended after 1m\n");
    }

    private static Condition down(String member) {
        return Condition.of(Reason.MEMBER_UNHEALTHY, member, member + " is down");
    }

    private void lasts(int seconds, Condition... conditions) {
        List<Incident> incidents = Incident.of(List.of(conditions), Optional.empty());
        for (Instant time : List.of(now, now.plusSeconds(seconds))) {
            new Outbox(state, channel)
                    .update(
                            new ClusterCheck(
                                    "prod",
                                    incidents,
                                    planned::contains,
                                    repairs,
                                    _ -> recorded,
                                    DaemonConfig.NONE,
                                    time));
        }
        now = now.plusSeconds(seconds);
    }

    private List<String> sent() {
        return new Outbox(state, channel)
                .notifications().stream().map(IncidentTrackerTest::describe).toList();
    }

    private static String describe(List<Alert> alerts) {
        return alerts.getFirst().status()
                + " "
                + alerts.stream()
                        .map(alert ->
                                (alert.label("condition") + " " + alert.label("subject")).strip())
                        .collect(Collectors.joining(", "));
    }
}

package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.status.Unobserved;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

class IncidentPeriodTest {
    private static final int ONGOING = -1;

    @Test
    void replacementIsOneIncidentThatNamesTheFault() {
        assertThat(
                        incidents(
                                down("prod-3", 0, 12),
                                period(
                                        Reason.MEMBERS_MISSING,
                                        "",
                                        "the cluster has 4 voters",
                                        14,
                                        32)))
                .containsExactly("0 32s MemberUnhealthy: prod-3 is down");
    }

    @Test
    void memberThatFailsDuringAReplacementIsNamed() {
        assertThat(
                        incidents(
                                down("prod-3", 0, 12),
                                period(Reason.MEMBERS_MISSING, "", "4 voters", 14, 32),
                                down("prod-6", 16, 30)))
                .containsExactly("0 32s MemberUnhealthy: prod-3 and prod-6 are down");
    }

    @Test
    void memberThatFailsAfterAnotherHasRecoveredHasItsOwnIncident() {
        assertThat(
                        incidents(
                                period(Reason.NO_FAILURE_TOLERANCE, "", "no tolerance", 0, 20),
                                down("prod-1", 0, 8),
                                down("prod-2", 10, 20),
                                period(Reason.NO_FAILURE_TOLERANCE, "", "no tolerance", 30, 35),
                                down("prod-3", 30, 35)))
                .containsExactly(
                        "0 8s MemberUnhealthy: prod-1 is down",
                        "10 10s MemberUnhealthy: prod-2 is down",
                        "30 5s MemberUnhealthy: prod-3 is down");
    }

    @Test
    void restoreIsNotTheCauseOfTheOutageThatItEnds() {
        assertThat(
                        incidents(
                                period(Reason.QUORUM_LOST, "", "quorum lost", 0, 60),
                                down("prod-1", 0, 60),
                                down("prod-2", 0, 60),
                                period(Reason.LIFECYCLE_INCOMPLETE, "", "restoring", 20, 58)))
                .containsExactly("0 1m QuorumLost: quorum lost; prod-1 and prod-2 are down");
    }

    @Test
    void timeThatSeveralConditionsHaveMissedIsUnknownOnce() {
        var stopped = new Unobserved(Instant.ofEpochSecond(17), Instant.ofEpochSecond(258));

        assertThat(
                        incidents(
                                period(Reason.QUORUM_LOST, "", "quorum lost", 0, 258, stopped),
                                period(Reason.ARCHIVE_FAILING, "", "fails", 5, 258, stopped),
                                period(Reason.RPO_MISSED, "", "RPO missed", 60, 260)))
                .containsExactly("0 at least 19s (4m1s unknown) QuorumLost: quorum lost");
    }

    @Test
    void outageIncludesItsEffectsAndHasItsWorstSeverity() {
        assertThat(
                        incidents(
                                down("prod-3", 0, 300),
                                period(Reason.NO_FAILURE_TOLERANCE, "", "no tolerance", 0, 100),
                                down("prod-2", 100, 300),
                                period(Reason.QUORUM_LOST, "", "quorum lost", 100, 300),
                                period(Reason.ARCHIVE_FAILING, "", "archiving fails", 105, 310),
                                period(Reason.RPO_MISSED, "", "RPO missed", 140, 310),
                                period(
                                        Reason.JOB_FAILING,
                                        "snapshot",
                                        "scheduled snapshot: no leader",
                                        200,
                                        360)))
                .containsExactly("0 6m QuorumLost: quorum lost; prod-3 and prod-2 are down");
    }

    @Test
    void outageDuringAFailureOfTheStoreIsAnotherIncident() {
        assertThat(
                        incidents(
                                period(Reason.ARCHIVE_FAILING, "", "archiving fails", 0, 3600),
                                period(Reason.STORE_UNREACHABLE, "", "cannot reach S3", 10, 3590),
                                period(Reason.RPO_MISSED, "", "RPO missed", 60, 3600),
                                period(Reason.QUORUM_LOST, "", "quorum lost", 1000, 1060)))
                .containsExactly(
                        "0 1h RpoMissed: cannot reach S3", "1000 1m QuorumLost: quorum lost");
    }

    @Test
    void faultThatReturnsAtOnceContinuesItsIncidentAndALaterOneDoesNot() {
        assertThat(
                        incidents(
                                down("prod-3", 0, 10),
                                down("prod-3", 20, 40),
                                down("prod-3", 100, 110)))
                .containsExactly(
                        "0 40s MemberUnhealthy: prod-3 is down",
                        "100 10s MemberUnhealthy: prod-3 is down");
    }

    @Test
    void incidentIsOngoingUntilItsLastConditionEnds() {
        assertThat(
                        incidents(
                                down("prod-3", 0, 12),
                                period(
                                        Reason.MEMBERS_MISSING,
                                        "",
                                        "the cluster has 2 voters",
                                        14,
                                        ONGOING)))
                .containsExactly("0 ongoing MemberUnhealthy: prod-3 is down");
    }

    @Test
    void reasonOfAnotherReleaseIsAnIncidentOfItsOwn() {
        var unknown =
                new ConditionPeriod(
                        "Retired",
                        Condition.Severity.WARNING,
                        Optional.empty(),
                        "text",
                        Instant.ofEpochSecond(5),
                        Optional.of(Instant.ofEpochSecond(9)),
                        List.of());

        assertThat(incidents(down("prod-3", 0, 12), unknown))
                .containsExactly("0 12s MemberUnhealthy: prod-3 is down", "5 4s Retired: text");
    }

    private static List<String> incidents(ConditionPeriod... periods) {
        return IncidentPeriod.of(List.of(periods), true, Instant.ofEpochSecond(9999)).stream()
                .map(each ->
                        "%d %s %s: %s"
                                .formatted(
                                        each.startedAt().getEpochSecond(),
                                        each.durationText(),
                                        each.reason(),
                                        each.cause()))
                .toList();
    }

    private static ConditionPeriod down(String member, int from, int to) {
        return period(Reason.MEMBER_UNHEALTHY, member, member + " is down", from, to);
    }

    private static ConditionPeriod period(
            Reason reason,
            String subject,
            String message,
            int from,
            int to,
            Unobserved... unobserved) {
        return new ConditionPeriod(
                reason.text(),
                reason.severity(),
                Optional.of(subject).filter(text -> !text.isEmpty()),
                message,
                Instant.ofEpochSecond(from),
                to == ONGOING ? Optional.empty() : Optional.of(Instant.ofEpochSecond(to)),
                List.of(unobserved));
    }
}

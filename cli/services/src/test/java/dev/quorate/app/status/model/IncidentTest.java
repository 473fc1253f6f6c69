package dev.quorate.app.status.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.app.status.model.Condition.Reason;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;

/// Tests how conditions are grouped by their cause.
class IncidentTest {
    private static final Condition RPO =
            Condition.of(Reason.RPO_MISSED, "RPO is 2m").withRemedy(Remedy.check("archive status"));
    private static final Condition ARCHIVE =
            Condition.of(Reason.ARCHIVE_FAILING, "archiving is failing: timeout");
    private static final Condition STORE =
            Condition.of(Reason.STORE_UNREACHABLE, "no store: 503")
                    .withRemedy(Remedy.check("list"));

    private static List<Incident> group(Condition... conditions) {
        return Incident.of(List.of(conditions), Optional.empty());
    }

    private static Condition down(String member) {
        return Condition.of(Reason.MEMBER_UNHEALTHY, member, member + " has lost its data")
                .withRemedy(Remedy.check("check"));
    }

    @Test
    void lostQuorumExplainsTheMembersAndTheBackupsButNotTheStore() {
        var incidents =
                group(
                        Condition.of(Reason.QUORUM_LOST, "quorum is lost")
                                .withRemedy(Remedy.check("check")),
                        down("a"),
                        down("b"),
                        RPO,
                        ARCHIVE,
                        STORE);

        assertThat(incidents)
                .extracting(Incident::summary)
                .containsExactly(
                        "quorum is lost; a and b have lost their data; RPO is 2m; archiving is"
                                + " failing",
                        "no store: 503");
        assertThat(incidents.getFirst().next()).contains(Remedy.check("check"));
    }

    @Test
    void storeOutageHasTheSeverityOfItsWorstConsequenceAndAFailedMemberStaysSeparate() {
        var incidents = group(down("a"), RPO, ARCHIVE, STORE);

        assertThat(incidents)
                .extracting(Incident::summary)
                .containsExactly(
                        "no store: 503; RPO is 2m; archiving is failing", "a has lost its data");
        assertThat(incidents.getFirst().first()).isEqualTo(RPO);
        assertThat(incidents.getFirst().next()).contains(Remedy.check("list"));
    }

    @Test
    void laterFailuresAreNotHiddenBehindACertificateOrAnotherMembersDisk() {
        var lost = Condition.of(Reason.QUORUM_LOST, "quorum is lost");
        assertThat(group(Condition.of(Reason.CERTIFICATE_INVALID, "expired"), lost)).hasSize(2);

        var disk = Condition.of(Reason.DISK_FULL, "a", "the disk of a is full");
        assertThat(group(disk, down("b"))).hasSize(2);
        var low = Condition.of(Reason.DISK_LOW, "a", "the disk of a is almost full");
        var both = group(low, disk, down("a"), down("b")).getFirst();
        assertThat(both.summary()).isEqualTo("the disk of a is full; b has lost its data");
        assertThat(both.causes()).hasSize(2);
    }

    private static Condition failing(String job) {
        return Condition.of(Reason.JOB_FAILING, job, "scheduled " + job + ": timeout");
    }

    @ParameterizedTest
    @ValueSource(strings = {"defrag", "drill", "retention", "verification"})
    void onlyTheSnapshotJobExplainsAMissedRpo(String job) {
        assertThat(group(RPO, failing(job)))
                .extracting(Incident::summary)
                .containsExactly("RPO is 2m", "scheduled " + job + ": timeout");
        assertThat(group(RPO, failing(job), failing("snapshot")))
                .extracting(Incident::summary)
                .containsExactly(
                        "scheduled snapshot: timeout; RPO is 2m", "scheduled " + job + ": timeout");
    }

    @Test
    void snapshotJobDoesNotExplainAnArchiveThatIsBehind() {
        var stalled = Condition.of(Reason.ARCHIVE_STALLED, "the archive has not advanced");
        List<Condition> all = List.of(RPO, failing("snapshot"), stalled);

        assertThat(new Causes(all, true).origin(RPO)).isEqualTo(stalled);
    }

    @Test
    void drillNeedsTheStoreButNotTheQuorum() {
        assertThat(group(Condition.of(Reason.QUORUM_LOST, "lost"), failing("drill"))).hasSize(2);
        assertThat(group(STORE, failing("drill"))).hasSize(1);
    }
}

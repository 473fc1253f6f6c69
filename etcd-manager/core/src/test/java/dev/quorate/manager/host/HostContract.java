package dev.quorate.manager.host;

import static dev.quorate.manager.host.local.FakeMember.memberRecord;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts.Data;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.HostSpec;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

/// The behavior that the planner relies on, which the local host, SSH and the simulation's model
/// must share.
public abstract class HostContract {
    protected static final Duration TIMEOUT = Duration.ofSeconds(60);

    protected abstract Host hosts();

    /// Returns a host that has no member when a test starts.
    protected abstract HostSpec host();

    /// Returns a launch whose process writes a WAL and keeps running.
    protected abstract LaunchSpec launch(State state) throws Exception;

    protected abstract void deleteData() throws Exception;

    @Test
    void unusedHostIsEmptyAndStaysEmpty() throws Exception {
        hosts().stop(host(), TIMEOUT);
        assertThat(hosts().quarantine(host(), "nothing")).isEmpty();
        assertEmpty();
    }

    @Test
    void firstStartUsesThePermitAndLaterStartsKeepTheProcess() throws Exception {
        startNewMember();
        var first = facts();
        assertThat(first.memberRecord().map(MemberRecord::state)).contains(State.STARTED);
        assertThat(first.process()).isInstanceOf(MemberProcess.Running.class);

        hosts().start(host(), launch(State.STARTED));
        assertThat(facts().process()).isEqualTo(first.process());
    }

    @Test
    void stoppedMemberKeepsItsDataAndStartsAgain() throws Exception {
        startNewMember();
        hosts().writeRecord(host(), memberRecord(State.JOINED));
        hosts().stop(host(), TIMEOUT);
        hosts().stop(host(), TIMEOUT);
        var stopped = facts();
        assertThat(stopped.process()).isEqualTo(new MemberProcess.None());
        assertThat(stopped.data()).isEqualTo(Data.PRESENT);
        assertThat(stopped.failure()).isEqualTo(MemberFailure.NONE);
        assertThat(stopped.otherVolume()).isEmpty();

        hosts().start(host(), launch(State.JOINED));
        assertThat(facts().process()).isInstanceOf(MemberProcess.Running.class);
    }

    @Test
    void refusesStartWithoutMatchingPermit() throws Exception {
        assertRefused(
                ErrorCode.RECORD_MISMATCH, () -> hosts().start(host(), launch(State.PERMITTED)));
        hosts().writeRecord(host(), ofAnotherMember(State.PERMITTED));
        assertRefused(
                ErrorCode.RECORD_MISMATCH, () -> hosts().start(host(), launch(State.PERMITTED)));
        hosts().writeRecord(host(), memberRecord(State.PLACED));
        assertRefused(ErrorCode.DATA_LOST, () -> hosts().start(host(), launch(State.PLACED)));
        assertThat(facts().data()).isEqualTo(Data.NONE);
    }

    @Test
    void neverRestartsMemberThatLostItsData() throws Exception {
        startNewMember();
        hosts().writeRecord(host(), memberRecord(State.JOINED));
        hosts().stop(host(), TIMEOUT);
        deleteData();

        assertRefused(ErrorCode.DATA_LOST, () -> hosts().start(host(), launch(State.JOINED)));
        assertRefused(
                ErrorCode.HOST_OCCUPIED,
                () -> hosts().writeRecord(host(), memberRecord(State.PERMITTED)));
        assertThat(facts().process()).isEqualTo(new MemberProcess.None());
    }

    @Test
    void keepsTheRecordOfAnotherMember() throws Exception {
        startNewMember();
        hosts().stop(host(), TIMEOUT);
        var before = facts().record();

        assertRefused(
                ErrorCode.HOST_OCCUPIED,
                () -> hosts().writeRecord(host(), ofAnotherMember(State.PERMITTED)));
        assertRefused(
                ErrorCode.HOST_OCCUPIED,
                () -> hosts().writeRecord(host(), ofAnotherMember(State.JOINED)));
        assertThat(facts().record()).isEqualTo(before);
    }

    @Test
    void quarantineFreesTheHostOfStoppedMember() throws Exception {
        startNewMember();
        assertRefused(ErrorCode.DATA_IN_USE, () -> hosts().quarantine(host(), "removed"));
        hosts().stop(host(), TIMEOUT);

        assertThat(hosts().quarantine(host(), "removed").orElseThrow().text())
                .startsWith(host().dataDir() + "/quarantine");
        assertThat(hosts().quarantine(host(), "removed")).isEmpty();
        assertEmpty();
        startNewMember();
    }

    @Test
    void inspectionShowsOnlyTheQuarantinedDataOfReturnedMembers() throws Exception {
        for (String reason :
                List.of(PlanStep.QuarantineData.BEFORE_RESTORE, PlanStep.QuarantineData.RETURNED)) {
            startNewMember();
            hosts().stop(host(), TIMEOUT);
            assertThat(hosts().quarantine(host(), reason)).isPresent();
        }

        assertThat(facts().returned())
                .containsExactly(hosts().listQuarantined(host()).getLast().name());
    }

    protected final HostFacts facts() throws Exception {
        return hosts().inspect(host(), TIMEOUT).orElseThrow();
    }

    protected final void startNewMember() throws Exception {
        hosts().writeRecord(host(), memberRecord(State.PERMITTED));
        hosts().start(host(), launch(State.PERMITTED));
        assertThat(
                        Deadline.after(TIMEOUT)
                                .await(() -> hosts().inspect(host()).data() == Data.PRESENT))
                .isTrue();
    }

    protected static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused ->
                                assertThat(refused.code()).as(refused.problem()).isEqualTo(code));
    }

    private void assertEmpty() throws Exception {
        var facts = facts();
        assertThat(facts.record()).isEqualTo(new RecordReading.Absent());
        assertThat(facts.process()).isEqualTo(new MemberProcess.None());
        assertThat(facts.data()).isEqualTo(Data.NONE);
        assertThat(facts.freeBytes()).isPositive();
    }

    private static MemberRecord ofAnotherMember(State state) {
        var same = memberRecord(state);
        return new MemberRecord(
                same.managerUid(),
                same.cluster(),
                same.clusterUid(),
                same.incarnation(),
                "prod-other",
                same.memberId(),
                same.clusterId(),
                state,
                same.writtenAt());
    }
}

package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

class MemberViewTest {
    private static final HostSpec HOST =
            new HostSpec("h1", "10.0.0.1", "", true, 2379, 2380, Path.of("/data/1"));
    private static final MemberId ID = new MemberId(7);

    @Test
    void memberWithoutDataDuringFirstStartIsNotLost() {
        assertThat(state(Stage.STARTED, Data.NONE, true)).isEqualTo(State.UNRESPONSIVE);
        assertThat(state(Stage.STARTED, Data.PARTIAL, true)).isEqualTo(State.UNRESPONSIVE);
    }

    @Test
    void memberThatExitedWithoutDataOnFirstStartIsLost() {
        assertThat(state(Stage.STARTED, Data.NONE, false)).isEqualTo(State.LOST);
    }

    @Test
    void runningMemberWithDeletedDataIsLost() {
        assertThat(state(Stage.JOINED, Data.NONE, true)).isEqualTo(State.LOST);
        assertThat(state(Stage.JOINED, Data.PARTIAL, true)).isEqualTo(State.LOST);
    }

    @Test
    void memberWithUnmountedVolumeIsNotLost() {
        var away = new Diagnostics(OptionalLong.empty(), "it lay on device 8:17", List.of());

        assertThat(state(Stage.JOINED, Data.NONE, false, away)).isEqualTo(State.UNKNOWN);
        assertThat(state(Stage.JOINED, Data.PRESENT, false, away)).isEqualTo(State.CRASHED);
    }

    @Test
    void respondingMemberIsHealthyDespiteStaleMemberRecord() {
        var before =
                new DataOwner(
                        true, "us", new Incarnation("run-1"), "c-1", Optional.of(ID), Stage.JOINED);
        var member = new Member(new MemberId(8), "c-1", List.of(HOST.peerUrl()), List.of(), false);

        assertThat(new MemberView(member, Optional.of(host(before, answer(member.id())))).state())
                .isEqualTo(State.HEALTHY);
        assertThat(new MemberView(member, Optional.of(host(before, answer(ID)))).state())
                .isEqualTo(State.UNKNOWN);
        var elsewhere = host(before, answer(member.id()), false);
        assertThat(new MemberView(member, Optional.of(elsewhere)).state()).isEqualTo(State.HEALTHY);
    }

    @Test
    void memberStartingNextToPredecessorsRecordIsUnresponsive() {
        var before =
                new DataOwner(
                        true, "us", new Incarnation("run-1"), "c-1", Optional.of(ID), Stage.JOINED);
        var added = new Member(new MemberId(8), "", List.of(HOST.peerUrl()), List.of(), false);
        var at =
                new HostView(
                        HOST,
                        true,
                        Optional.of(before),
                        Optional.of(Instant.EPOCH),
                        Data.NONE,
                        Optional.empty(),
                        new NoResponse("nothing answers"));

        assertThat(new MemberView(added, Optional.of(at)).state()).isEqualTo(State.UNRESPONSIVE);
    }

    /// The operator who added the member may not have stopped its predecessor yet.
    @Test
    void newMemberIsUnstartedWhilePredecessorStillRuns() {
        var before =
                new DataOwner(
                        true, "us", new Incarnation("run-1"), "c-1", Optional.of(ID), Stage.JOINED);
        var added = new Member(new MemberId(8), "", List.of(HOST.peerUrl()), List.of(), false);

        for (var said : List.of(answer(ID), new NoResponse("frozen"))) {
            assertThat(new MemberView(added, Optional.of(host(before, said))).state())
                    .isEqualTo(State.UNSTARTED);
        }
    }

    @Test
    void memberRunningFromAnotherDirectoryIsNotLost() {
        var own =
                new DataOwner(
                        true, "us", new Incarnation("run-1"), "c-1", Optional.of(ID), Stage.JOINED);
        var member = new Member(ID, "c-1", List.of(HOST.peerUrl()), List.of(), false);
        var moved =
                new HostView(
                        HOST,
                        true,
                        Optional.of(own),
                        Optional.empty(),
                        Data.NONE,
                        Optional.empty(),
                        answer(ID));

        assertThat(new MemberView(member, Optional.of(moved)).state()).isEqualTo(State.HEALTHY);
    }

    private static ProbeResult answer(MemberId id) {
        return new Answered(
                id,
                0xc1,
                Optional.of(id),
                false,
                2,
                100,
                100,
                90,
                "3.6.18",
                "3.6.0",
                1 << 16,
                1 << 16,
                true,
                true,
                List.of(),
                List.of());
    }

    private static HostView host(DataOwner dataOwner, ProbeResult answer) {
        return host(dataOwner, answer, true);
    }

    private static HostView host(DataOwner dataOwner, ProbeResult answer, boolean running) {
        return new HostView(
                HOST,
                true,
                Optional.of(dataOwner),
                Optional.of(Instant.EPOCH).filter(_ -> running),
                Data.PRESENT,
                Optional.empty(),
                answer);
    }

    private static State state(Stage stage, Data data, boolean running) {
        return state(stage, data, running, Diagnostics.NONE);
    }

    private static State state(Stage stage, Data data, boolean running, Diagnostics signs) {
        var dataOwner =
                new DataOwner(true, "us", new Incarnation("run-1"), "c-1", Optional.of(ID), stage);
        var member = new Member(ID, "c-1", List.of(HOST.peerUrl()), List.of(), false);
        var at =
                new HostView(
                        HOST,
                        true,
                        Optional.of(dataOwner),
                        running ? Optional.of(Instant.EPOCH) : Optional.empty(),
                        data,
                        Optional.empty(),
                        new NoResponse("nothing answers"),
                        signs);
        return new MemberView(member, Optional.of(at)).state();
    }
}

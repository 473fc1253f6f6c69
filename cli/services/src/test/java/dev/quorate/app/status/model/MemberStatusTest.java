package dev.quorate.app.status.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// Tests the state reported for a running member that serves no linearizable reads.
class MemberStatusTest {
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
    private static final Optional<MemberId> LEADER = Optional.of(new MemberId(1));
    private static final Optional<MemberId> NO_LEADER = Optional.empty();

    /// Returns the state of the third member, whose peers either have quorum or do not.
    private static String state(
            Optional<MemberId> leader, boolean serializable, boolean othersServe) {
        var hosts =
                List.of(
                        host(1, LEADER, othersServe, true),
                        host(2, LEADER, othersServe, true),
                        host(3, leader, false, serializable));
        var members =
                IntStream.rangeClosed(1, 3)
                        .mapToObj(i -> new Member(id(i), "c-" + i, peers(i), List.of(), false))
                        .toList();
        var list = new Membership(7, 1, othersServe, members);
        var view = new ClusterView(NOON, Optional.of(list), hosts);
        return MemberStatus.of(view, Set.of()).getLast().state().name();
    }

    private static HostView host(
            int i, Optional<MemberId> leader, boolean linearizable, boolean serializable) {
        var response =
                new Answered(
                        id(i),
                        7,
                        leader,
                        false,
                        1,
                        9,
                        9,
                        9,
                        "3.6.18",
                        "",
                        1,
                        1,
                        linearizable,
                        serializable,
                        List.of(),
                        List.of());
        return new HostView(
                spec(i),
                true,
                Optional.of(
                        new DataOwner(
                                true,
                                "c",
                                new Incarnation("run-1"),
                                "c-" + i,
                                Optional.of(id(i)),
                                Stage.JOINED)),
                Optional.of(NOON),
                Data.PRESENT,
                Optional.empty(),
                response);
    }

    private static MemberId id(int i) {
        return new MemberId(i);
    }

    private static List<String> peers(int i) {
        return List.of(spec(i).peerUrl());
    }

    private static HostSpec spec(int i) {
        return new HostSpec("h" + i, "10.0.0." + i, "", true, 2379, 2380, Path.of("/data/" + i));
    }

    @Test
    void memberWithoutLeaderIsPartitionedIfTheOthersHaveQuorum() {
        assertThat(state(NO_LEADER, true, true)).isEqualTo("PARTITIONED");
    }

    @Test
    void memberWithLeaderIsSlow() {
        assertThat(state(LEADER, true, true)).isEqualTo("SLOW");
    }

    @Test
    void memberIsUnresponsiveIfItServesNothingAndLeaderlessIfQuorumIsLost() {
        assertThat(state(NO_LEADER, false, true)).isEqualTo("UNRESPONSIVE");
        assertThat(state(NO_LEADER, true, false)).isEqualTo("LEADERLESS");
    }
}

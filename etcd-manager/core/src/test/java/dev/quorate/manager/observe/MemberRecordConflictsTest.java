package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberRecordConflicts.Inspection;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Uses three hosts whose member records name members 1 to 3.
class MemberRecordConflictsTest {
    /// Member 2 was replaced by member 9 outside Quorate.
    @Test
    void memberListDecidesWhichMemberOwnsHost() {
        for (var url : List.of(host(2).peerUrl(), "https://localhost:2380")) {
            for (var confirmed : List.of(true, false)) {
                var list = list(confirmed, member(1), member(9, url), member(3));
                var at = resolved(list, look(1), look(2, 9, false), look(3)).get(1);

                assertThat(at.dataOwner().flatMap(DataOwner::id)).contains(new MemberId(9));
                assertThat(at.dataOwner().map(DataOwner::stage)).contains(Stage.STARTED);
                assertThat(at.exitCause()).isEmpty();
            }
        }
    }

    /// Two processes with one member ID could vote twice.
    @Test
    void treatsCopyOfAnotherMembersDataAsCorruptEvenWithoutMemberList() {
        for (var list : List.of(all(), Optional.<Membership>empty())) {
            for (var running : List.of(true, false)) {
                var at = resolved(list, look(1), look(2, 3, running), look(3)).get(1);

                assertThat(at.dataOwner().flatMap(DataOwner::id)).contains(new MemberId(2));
                assertThat(at.exitCause())
                        .hasValueSatisfying(why -> {
                            assertThat(why.corrupt()).isTrue();
                            assertThat(why.text()).contains("0000000000000003");
                        });
            }
        }
    }

    @Test
    void treatsDataOfRemovedMemberAsCorrupt() {
        var at = resolved(all(), look(1), look(2, 7, false), look(3)).get(1);

        assertThat(at.exitCause()).isPresent();
        assertThat(
                        resolved(Optional.empty(), look(1), look(2, 7, false), look(3))
                                .get(1)
                                .exitCause())
                .as("cannot be decided without a member list")
                .isEmpty();
    }

    @Test
    void swappedVolumesAreNotDataLoss() {
        var hosts = resolved(all(), look(1), look(2, 3, false), look(3, 2, false));

        assertThat(hosts.get(1).exitCause()).isEmpty();
        assertThat(hosts.get(1).dataOwner())
                .hasValueSatisfying(who -> {
                    assertThat(who.isForeign()).isTrue();
                    assertThat(who.owner())
                            .contains("0000000000000003", "this member's data is on host h3");
                });
        assertThat(new ClusterView(Instant.EPOCH, all(), hosts).members())
                .extracting(MemberView::state)
                .endsWith(MemberView.State.UNKNOWN, MemberView.State.UNKNOWN);
    }

    /// The correct volume may simply not be mounted.
    @Test
    void onlyCopyOfDataOnWrongHostIsNotDataLoss() {
        var away = new Inspection(HostView.empty(host(3)));

        var at = resolved(all(), look(1), look(2, 3, false), away).get(1);

        assertThat(at.exitCause()).isEmpty();
        assertThat(at.dataOwner().map(DataOwner::stage)).contains(Stage.MISPLACED);
    }

    private static List<HostView> resolved(Optional<Membership> list, Inspection... inspections) {
        return new MemberRecordConflicts(Arrays.asList(inspections), list).resolved();
    }

    private static Optional<Membership> all() {
        return list(true, member(1), member(2), member(3));
    }

    private static Optional<Membership> list(boolean confirmed, Member... members) {
        return Optional.of(new Membership(0xc1, 2, confirmed, Arrays.asList(members)));
    }

    private static Member member(int number) {
        return member(number, host(number).peerUrl());
    }

    private static Member member(int id, String peerUrl) {
        return new Member(new MemberId(id), "c-" + id, List.of(peerUrl), List.of(), false);
    }

    private static HostSpec host(int number) {
        return new HostSpec(
                "h" + number, "10.0.0." + number, "", true, 2379, 2380, Path.of("/data"));
    }

    private static Inspection look(int number) {
        return new Inspection(at(number, false));
    }

    private static Inspection look(int number, int writer, boolean running) {
        return new Inspection(at(number, running), Optional.of(new MemberId(writer)));
    }

    private static HostView at(int number, boolean running) {
        return new HostView(
                host(number),
                true,
                Optional.of(
                        new DataOwner(
                                true,
                                "us",
                                new Incarnation("run-1"),
                                "c-" + number,
                                Optional.of(new MemberId(number)),
                                Stage.JOINED)),
                Optional.of(Instant.EPOCH).filter(_ -> running),
                Data.PRESENT,
                Optional.empty(),
                new NoResponse("nothing answers"));
    }
}

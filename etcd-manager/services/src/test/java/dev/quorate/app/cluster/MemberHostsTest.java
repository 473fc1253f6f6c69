package dev.quorate.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests which hosts can take a new member.
class MemberHostsTest {
    private static final HostSpec HOST =
            new HostSpec("h1", "10.0.0.1", "", true, 2379, 2380, Path.of("/data/1"));

    /// Returns a view with one empty host and the given member list.
    private static ClusterView of(List<Member> members) {
        return new ClusterView(
                Instant.parse("2026-01-01T12:00:00Z"),
                Optional.of(new Membership(7, 1, true, members)),
                List.of(HostView.empty(HOST)));
    }

    /// etcd rejects a second member with the same peer URL.
    @Test
    void emptyHostIsNotFreeWhileAMemberHasItsPeerUrl() {
        var member = new Member(new MemberId(1), "c-1", List.of(HOST.peerUrl()), List.of(), false);

        MemberHosts.requireVacant(of(List.of()), "h1", "c");
        assertThatThrownBy(() -> MemberHosts.requireVacant(of(List.of(member)), "h1", "c"))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> {
                            assertThat(refused.code()).isEqualTo(ErrorCode.HOST_OCCUPIED);
                            assertThat(refused.problem())
                                    .contains(
                                            "member c-1 has no data there but is still registered");
                        });
    }
}

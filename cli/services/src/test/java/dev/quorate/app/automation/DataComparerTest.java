package dev.quorate.app.automation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

class DataComparerTest {
    private static MemberHash hash(int member, long revision, long compactRevision, int hash) {
        return new MemberHash(new MemberId(member), revision, compactRevision, hash);
    }

    private static Optional<DataComparison> judge(MemberHash... hashes) {
        return DataComparer.judge(Instant.EPOCH, List.of(hashes), 3);
    }

    @Test
    void namesMemberThatDiffersFromMajority() {
        var result = judge(hash(1, 9, 5, 1), hash(2, 9, 5, 2), hash(3, 9, 5, 2)).orElseThrow();

        assertThat(result.differing()).containsExactly(new MemberId(1));
        assertThat(result.majority()).isTrue();
    }

    @Test
    void namesAllMembersWithoutMajority() {
        var result = judge(hash(1, 9, 5, 1), hash(2, 9, 5, 2), hash(3, 9, 5, 3)).orElseThrow();

        assertThat(result.differing()).hasSize(3);
        assertThat(result.majority()).isFalse();
    }

    @Test
    void acceptsAgreeingFollowersWithoutLeader() {
        assertThat(judge(hash(1, 9, -1, 1), hash(2, 9, -1, 1)).orElseThrow().differing()).isEmpty();
    }

    @Test
    void neverComparesAcrossRevisionsOrCompactions() {
        assertThat(judge(hash(1, 8, 5, 1), hash(2, 9, 5, 2), hash(3, 9, 5, 2))).isEmpty();
        assertThat(judge(hash(1, 9, 5, 2), hash(2, 9, 5, 2), hash(3, 9, 6, 1))).isEmpty();
        assertThat(judge(hash(1, 9, 9, 1), hash(2, 9, 9, 2), hash(3, 9, 9, 2))).isEmpty();
    }
}

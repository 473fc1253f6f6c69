package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.apply.VoterHashes.Hash;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

class VoterHashesTest {
    private static Hash hash(int member, long revision, long compacted, int value, String version) {
        return new Hash(new MemberHash(new MemberId(member), revision, compacted, value), version);
    }

    @ParameterizedTest
    @CsvSource({
        "3.6.18, 16, 10, true", // other data
        "3.6.16, 16, 10, true", // during an upgrade to another patch release
        "3.7.5,  16, 10, false",
        "3.6.18, 16, 12, false", // a compaction came between the two requests
        "3.7.5,  15, 12, true" // the member lacks a committed write
    })
    void anotherHashProvesOtherDataOnlyIfNothingElseExplainsIt(
            String version, long revision, long compacted, boolean proves) {
        Hash other = hash(2, revision, compacted, 8, version);

        assertThat(hash(1, 16, 10, 7, "3.6.18").contradicts(other)).isEqualTo(proves);
    }

    @Test
    void patchReleasesThatTreatDeletionsDifferentlyProveNothing() {
        assertThat(hash(1, 16, 10, 7, "3.5.15").contradicts(hash(2, 16, 10, 8, "3.5.16")))
                .isFalse();
    }

    @Test
    void aVoterWithoutAHashCountsAgainstTheMajority() {
        List<Hash> two = List.of(hash(1, 16, 10, 7, "3.6.18"), hash(2, 16, 10, 7, "3.6.18"));
        var failed = new EtcdException(EtcdException.Kind.DEADLINE, "timed out");

        assertThat(new VoterHashes(16, two, List.of(failed)).majority()).isEqualTo(two);
        assertThat(new VoterHashes(16, two, List.of(failed, failed)).majority()).isEmpty();
        assertThat(new VoterHashes(16, two.subList(0, 1), List.of()).majority()).isEmpty();
    }
}

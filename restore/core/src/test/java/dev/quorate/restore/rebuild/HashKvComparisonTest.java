package dev.quorate.restore.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.restore.plan.TestRepository;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests which samples count when members of the source cluster disagree.
class HashKvComparisonTest {
    private static final int OURS = 7;

    @TempDir private Path root;

    private static HashKvSample same(long member, long revision) {
        return new HashKvSample(new MemberId(member), revision, -1, OURS, Instant.EPOCH);
    }

    private static HashKvSample other(long member, long revision) {
        return new HashKvSample(new MemberId(member), revision, -1, OURS + 1, Instant.EPOCH);
    }

    private Manifest base() throws IOException {
        try (var shelf = new TestRepository(root)) {
            return shelf.base(300).manifest();
        }
    }

    private static HashKvComparison of(HashKvSample... marks) throws Exception {
        return HashKvComparison.of(
                Stream.of(marks)
                        .collect(
                                Collectors.groupingBy(
                                        HashKvSample::revision, TreeMap::new, Collectors.toList())),
                (revision, compact) -> new HashKv.Hash(revision, compact, OURS, OURS));
    }

    @Test
    void oneMatchingSamplePerRevisionIsEnough() throws Exception {
        for (var comparison :
                List.of(of(other(1, 500), same(2, 500)), of(same(2, 500), other(1, 500)))) {
            assertThat(comparison.match()).contains(same(2, 500));
            assertThat(comparison.refusal(base())).isEmpty();
        }
    }

    @Test
    void anotherHashOfAnUnknownVersionNeitherConfirmsNorRefuses() throws Exception {
        var samples = new TreeMap<Long, List<HashKvSample>>();
        samples.put(500L, List.of(other(1, 500), other(2, 500)));

        var comparison =
                HashKvComparison.of(
                        samples,
                        (revision, compact) ->
                                new HashKv.Hash(revision, compact, OURS, OURS, false));

        assertThat(comparison.match()).isEmpty();
        assertThat(comparison.mismatch()).isEmpty();
    }

    /// The other follower was down, so it is unknown whose data is wrong.
    @Test
    void refusesOnUnconfirmedMismatchAndSuggestsLastMatch() throws Exception {
        var comparison = of(same(1, 400), same(2, 400), other(1, 500), other(1, 600));

        assertThat(comparison.refusal(base()))
                .hasValueSatisfying(refusal -> {
                    assertThat(refusal.problem()).contains("at revision 600");
                    assertThat(refusal.remedy().text())
                            .endsWith("--to-revision " + TestRepository.LINEAGE + "@400");
                });
    }

    @Test
    void suggestsAnotherBackupWhenNoSampleMatches() throws Exception {
        assertThat(of(other(1, 400), other(2, 500)).refusal(base()))
                .map(each -> each.remedy().text())
                .hasValueSatisfying(remedy -> assertThat(remedy).contains("quorate backup list"));
    }
}

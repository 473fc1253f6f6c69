package dev.quorate.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.TrailerRule;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/// Verifies files whose `key` bucket is a valid tree that lacks revisions.
class RevisionCheckTest {

    @TempDir private Path directory;

    /// Returns a file with puts from revision 2 to `last`, four in each leaf.
    private static SnapshotBuilder puts(int last) {
        var builder = SnapshotBuilder.empty().leafRecordsMax(4);
        for (int revision = 2; revision <= last; revision++) {
            builder.put(revision, 0, "key/" + revision, revision, 1, "value");
        }
        return builder;
    }

    /// Returns a member's database whose tree is only one of its leaves.
    private static SnapshotBytes collapsed(SnapshotBuilder builder, int leaf) {
        var file = builder.build().withoutTrailer();
        return file.collapseTo(file.leafOffsets("key").get(leaf));
    }

    @Test
    void rejectsGapAboveCompactRevision() throws Exception {
        var file = puts(9).put(11, 0, "late", 11, 1, "value").compacted(5, 5).build();

        assertThat(damage(file)).isEqualTo("the history skips from revision 9 to 11");
    }

    @Test
    void acceptsGapUpToUnfinishedCompaction() throws Exception {
        var file = puts(9).put(20, 0, "a", 20, 1, "v").put(21, 0, "b", 21, 1, "v");

        assertThat(warnings(file.compacted(20, 5).build())).isEmpty();
    }

    @Test
    void rejectsCollapseToLeafAboveCompactRevision() throws Exception {
        assertThat(damage(collapsed(puts(40).compacted(8, 8), 2)))
                .isEqualTo("the history skips from revision 8 to 10");
    }

    @Test
    void rejectsCollapseToInnerBranch() throws Exception {
        var file = puts(40).build().withoutTrailer();
        int secondBranch = (int) file.longAt(file.treeOffset("key") + 32 + 8) * 4096;

        assertThat(damage(file.collapseTo(secondBranch)))
                .isEqualTo("the history skips from revision 1 to 18");
    }

    @Test
    void rejectsLostPutAtCompactRevision() throws Exception {
        var file = collapsed(puts(40).compacted(40, 40), 0);
        var expected =
                "the history ends at revision 5, before the compact revision 40, but an"
                        + " unreferenced page has revision 40";

        assertThat(damage(file)).isEqualTo(expected);
        assertThat(damage(file.appendTrailer())).isEqualTo(expected);
    }

    @Test
    void rejectsLostRevisionAboveCompactedTombstoneUnlessStreamed() throws Exception {
        var file = collapsed(puts(9).put(11, 0, "late", 11, 1, "value").compacted(10, 10), 0);

        assertThat(damage(file)).endsWith("an unreferenced page has revision 11");
        assertThat(warnings(file.appendTrailer())).isEmpty();
    }

    @Test
    void acceptsTombstoneThatOldEtcdCompacted() throws Exception {
        var builder = puts(9).delete(10, 0, "key/9").compacted(10, 10);

        assertThat(warnings(collapsed(builder, 0))).isEmpty();
    }

    @Test
    void warnsIfHistoryOfNewEtcdEndsBeforeCompactRevision() throws Exception {
        var builder = puts(9).record("meta", "storageVersion", SnapshotBuilder.utf8("3.6.0"));

        assertThat(warnings(builder.compacted(10, 10).build()))
                .containsExactly(
                        "keys may be missing: the history ends at revision 9, before the compact"
                                + " revision 10");
    }

    @Test
    void warnsIfNewerUnreferencedPagesDominateUnlessStreamed() throws Exception {
        var file = collapsed(puts(201), 0);

        assertThat(warnings(file))
                .containsExactly(
                        "keys may be missing: the history ends at revision 5, but 49 unreferenced"
                                + " pages have revisions up to 201");
        assertThat(warnings(file.appendTrailer())).isEmpty();
    }

    @Test
    void ignoresFewNewerUnreferencedPages() throws Exception {
        assertThat(warnings(collapsed(puts(125), 0))).isEmpty();
    }

    private String damage(SnapshotBytes file) throws Exception {
        var findings = SnapshotChecks.findings(file.write(directory), TrailerRule.OPTIONAL);
        assertThat(findings).extracting(Corruption::kind).containsExactly(Kind.REVISIONS_MISSING);
        return findings.getFirst().detail();
    }

    private List<String> warnings(SnapshotBytes file) throws Exception {
        try (var snapshot = SnapshotFile.open(file.write(directory))) {
            var verdict = snapshot.verify(TrailerRule.OPTIONAL);
            assertThat(verdict).isInstanceOf(SnapshotVerdict.Intact.class);
            return ((SnapshotVerdict.Intact) verdict)
                    .report().warnings().stream().map(Corruption::detail).toList();
        }
    }
}

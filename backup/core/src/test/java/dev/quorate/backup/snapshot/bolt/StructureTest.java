package dev.quorate.backup.snapshot.bolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.backup.snapshot.SnapshotChecks;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;

/// Tests malicious trees. All files have valid checksums, so only the structure checks can reject
/// them.
final class StructureTest {

    @TempDir Path directory;

    @Test
    void readsTreesOfManyLevels() throws Exception {
        var builder = SnapshotBuilder.empty().leafRecordsMax(2);
        for (int i = 0; i < 1000; i++) {
            builder.put(2 + i, 0, "key/" + i, 2 + i, 1, "value");
        }

        assertThat(SnapshotChecks.intact(builder.build().write(directory)).keys()).isEqualTo(1000);
    }

    @Test
    void readsAnInlineKeyBucket() throws Exception {
        var file = SnapshotBuilder.small().inlineKeys().build().write(directory);

        assertThat(SnapshotChecks.intact(file).keys()).isEqualTo(11);
    }

    @Test
    void readsAValueOfManyPages() throws Exception {
        var value = "v".repeat(1_500_000);
        var file = SnapshotBuilder.small().put(16, 0, "large", 16, 1, value).build();

        assertThat(SnapshotChecks.intact(file.write(directory)).keys()).isEqualTo(12);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7})
    void readsStoredFreelist(int free) throws Exception {
        var file = SnapshotBuilder.small().freelist(free).build().write(directory);

        assertThat(SnapshotChecks.intact(file).keys()).isEqualTo(11);
    }

    @Test
    void detectsPageThatIsNeitherFreeNorInUse() throws Exception {
        var file = SnapshotBuilder.small().freelist(7).build();
        int list = (int) file.longAt(48) * 4096;

        refuses(file.setShort(list + 10, 6), Kind.PAGE_LOST);
    }

    @Test
    void detectsPageThatIsFreeAndInUse() throws Exception {
        var file = SnapshotBuilder.small().freelist(1).build();
        int list = (int) file.longAt(48) * 4096;

        refuses(file.setLong(list + 16, file.rootOffset() / 4096), Kind.FREELIST_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, -1, 1L << 40})
    void detectsFreePageOutOfRange(long page) throws Exception {
        var file = SnapshotBuilder.small().freelist(1).build();
        int list = (int) file.longAt(48) * 4096;

        refuses(file.setLong(list + 16, page), Kind.FREELIST_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 511, 1L << 61, Long.MAX_VALUE})
    void detectsFreelistLongerThanItsPage(long count) throws Exception {
        var file = SnapshotBuilder.small().freelist(2).build();
        int list = (int) file.longAt(48) * 4096;

        refuses(file.setShort(list + 10, 0xFFFF).setLong(list + 16, count), Kind.FREELIST_INVALID);
    }

    @Test
    void detectsFreelistPointerToOtherPageType() throws Exception {
        var file = SnapshotBuilder.small().build();
        long root = file.rootOffset() / 4096;
        file.setLong(48, root).setLong(4096 + 48, root).fixMetaChecksums();

        refuses(file, Kind.FREELIST_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 10_000, -1, Long.MIN_VALUE})
    void detectsChildOutsideFile(long page) throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setLong(file.treeOffset("key") + 16 + 8, page), Kind.PAGE_OUT_OF_RANGE);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 10_000, -1})
    void detectsBucketOutsideFile(long page) throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setLong(file.bucketOffset("key"), page), Kind.PAGE_OUT_OF_RANGE);
    }

    @Test
    void detectsBranchThatIsItsOwnChild() throws Exception {
        var file = SnapshotBuilder.small().build();
        int tree = file.treeOffset("key");

        refuses(file.setLong(tree + 16 + 8, tree / 4096), Kind.PAGE_REACHED_TWICE);
    }

    @Test
    void detectsLongerCycle() throws Exception {
        var builder = SnapshotBuilder.empty().leafRecordsMax(2);
        for (int i = 0; i < 20; i++) {
            builder.put(2 + i, 0, "key/" + i, 2 + i, 1, "value");
        }
        var file = builder.build();
        int tree = file.treeOffset("key");
        int child = (int) file.longAt(tree + 16 + 8) * 4096;

        refuses(file.setLong(child + 16 + 8, tree / 4096), Kind.PAGE_REACHED_TWICE);
    }

    @Test
    void detectsPageWithTwoParents() throws Exception {
        var file = SnapshotBuilder.small().build();
        int tree = file.treeOffset("key");

        refuses(file.setLong(tree + 32 + 8, file.longAt(tree + 16 + 8)), Kind.PAGE_REACHED_TWICE);
    }

    @Test
    void detectsTwoBucketsOnOnePage() throws Exception {
        var builder = SnapshotBuilder.small();
        for (int i = 0; i < 20; i++) {
            builder.record("authUsers", "user" + i, new byte[3]);
        }
        var file = builder.build();
        file.setLong(file.bucketOffset("key"), file.longAt(file.bucketOffset("authUsers")));

        refuses(file, Kind.PAGE_REACHED_TWICE);
    }

    @Test
    void detectsExcessiveTreeDepth() throws Exception {
        int levels = 2_000;
        var file = SnapshotBuilder.small().build();
        int pages = file.pages();
        file.resize(file.length() - 32).resize((pages + levels) * 4096);
        for (int i = 0; i < levels; i++) {
            int offset = (pages + i) * 4096;
            file.setLong(offset, pages + i).setShort(offset + 8, 1).setShort(offset + 10, 1);
            file.setInt(offset + 16, 16).setInt(offset + 20, 1).setLong(offset + 24, pages + i + 1);
        }
        long end = (long) pages + levels;
        file.setLong(56, end).setLong(4096 + 56, end).fixMetaChecksums();
        file.setLong(file.bucketOffset("key"), pages).appendTrailer();

        refuses(file, Kind.TREE_TOO_DEEP);
    }

    @Test
    void detectsWrongPageId() throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setLong(file.treeOffset("key"), 2), Kind.PAGE_HEADER_INVALID);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 4, 0x10, 0x12, 0xFFFF})
    void detectsWrongPageType(int type) throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setShort(file.treeOffset("key") + 8, type), Kind.PAGE_HEADER_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, 0x7FFF_FFFFL, 0xFFFF_FFFFL})
    void detectsOverflowBeyondFile(long overflow) throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setInt(file.treeOffset("key") + 12, overflow), Kind.PAGE_OUT_OF_RANGE);
    }

    @Test
    void detectsOverflowIntoOtherPage() throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;

        refuses(file.setInt(leaf + 12, 2), Kind.PAGE_REACHED_TWICE);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 200, 300, 0xFFFF})
    void detectsTooManyElementsInPage(int count) throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;

        refuses(file.setShort(leaf + 10, count), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 0xFFFF})
    void detectsInvalidBranchChildCount(int count) throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setShort(file.treeOffset("key") + 10, count), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 16, 5_000, 0x7FFF_FFFFL, 0x8000_0000L, 0xFFFF_FFF0L})
    void detectsElementOutsideItsPage(long position) throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;

        refuses(file.setInt(leaf + 16 + 4, position), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4_096, 40_000, 0xFFFF_FFFFL})
    void detectsInvalidKeyLength(long length) throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;

        refuses(file.setInt(leaf + 16 + 8, length), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @ParameterizedTest
    @ValueSource(longs = {4_096, 0x7FFF_FFFFL, 0xFFFF_FFFFL})
    void detectsValueBeyondItsPage(long length) throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;

        refuses(file.setInt(leaf + 16 + 12, length), Kind.ELEMENT_OUT_OF_RANGE);
    }

    /// Otherwise a small file could cause unbounded work, with each of 65,535 elements covering the
    /// whole page.
    @Test
    void detectsOverlappingElements() throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;
        int secondPosition = file.intAt(leaf + 32 + 4);

        refuses(file.setInt(leaf + 32 + 4, secondPosition - 1), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @Test
    void detectsLeafKeysOutOfOrder() throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 24) * 4096;
        int secondKey = leaf + 32 + file.intAt(leaf + 32 + 4);

        refuses(file.setByte(secondKey + 7, 2), Kind.KEYS_OUT_OF_ORDER);
    }

    @Test
    void detectsLeafKeyBelowParentRange() throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 32 + 8) * 4096;
        int firstKey = leaf + 16 + file.intAt(leaf + 16 + 4);

        refuses(file.setByte(firstKey + 7, 3), Kind.KEYS_OUT_OF_ORDER);
    }

    @Test
    void detectsLeafKeyAboveParentRange() throws Exception {
        var file = SnapshotBuilder.small().build();
        int leaf = (int) file.longAt(file.treeOffset("key") + 16 + 8) * 4096;
        int lastKey = leaf + 64 + file.intAt(leaf + 64 + 4);

        refuses(file.setByte(lastKey + 7, 6), Kind.KEYS_OUT_OF_ORDER);
    }

    @Test
    void detectsBranchKeysOutOfOrder() throws Exception {
        var file = SnapshotBuilder.small().build();
        int tree = file.treeOffset("key");
        int secondKey = tree + 32 + file.intAt(tree + 32);

        refuses(file.setByte(secondKey + 7, 1), Kind.KEYS_OUT_OF_ORDER);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 8, 15})
    void detectsShortBucketHeader(int bytes) throws Exception {
        var file = SnapshotBuilder.small().record("zzz", new byte[] {1}, new byte[1], 0).build();
        int root = file.rootOffset();
        int last = root + 16 + 16 * 10;

        refuses(file.setInt(last + 12, bytes), Kind.BUCKET_INVALID);
    }

    @Test
    void detectsInlineBucketWithoutLeaf() throws Exception {
        var file = SnapshotBuilder.small().build();
        int image = file.bucketOffset("auth") + 16;

        refuses(file.setShort(image + 8, 1), Kind.BUCKET_INVALID);
    }

    @Test
    void detectsInlineBucketLargerThanItsValue() throws Exception {
        var file = SnapshotBuilder.small().build();
        int image = file.bucketOffset("auth") + 16;

        refuses(file.setShort(image + 10, 200), Kind.ELEMENT_OUT_OF_RANGE);
    }

    @Test
    void detectsPlainRecordInRootBucket() throws Exception {
        var file = SnapshotBuilder.small().build();

        refuses(file.setInt(file.rootOffset() + 16, 0), Kind.BUCKET_INVALID);
    }

    @Test
    void detectsNestedBucket() throws Exception {
        var file =
                SnapshotBuilder.small().record("cluster", new byte[] {1}, new byte[16], 1).build();

        refuses(file, Kind.BUCKET_INVALID);
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "meta", "members", "lease", "auth"})
    void reportsMissingBucketByName(String bucket) throws Exception {
        var file = SnapshotBuilder.small().without(bucket).build().write(directory);

        assertThat(SnapshotChecks.findings(file))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.kind()).isEqualTo(Kind.BUCKET_MISSING);
                    assertThat(finding.detail()).endsWith("bucket " + bucket);
                });
    }

    private void refuses(SnapshotBytes file, Kind kind) {
        Assertions.assertTimeoutPreemptively(
                Duration.ofSeconds(30),
                () ->
                        assertThat(SnapshotChecks.kinds(file.fixTrailer().write(directory)))
                                .containsExactly(kind));
    }
}

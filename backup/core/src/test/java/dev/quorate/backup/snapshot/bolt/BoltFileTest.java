package dev.quorate.backup.snapshot.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotChecks;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.Corruption.Category;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.GZIPOutputStream;

final class BoltFileTest {

    @TempDir Path directory;

    @Test
    void readsIntactSnapshot() throws Exception {
        var report = SnapshotChecks.intact(SnapshotBuilder.small().build().write(directory));

        assertThat(report.revision()).isEqualTo(15);
        assertThat(report.compactRevision()).isEqualTo(-1);
        assertThat(report.entries()).isEqualTo(14);
        assertThat(report.keys()).isEqualTo(11);
        assertThat(report.trailerPresent()).isTrue();
        assertThat(report.warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1024, 2048, 4096, 8192, 16384, 32768, 65536})
    void readsEveryPageSize(int pageBytes) throws Exception {
        var file = SnapshotBuilder.small().pageBytes(pageBytes).build().write(directory);

        assertThat(SnapshotChecks.intact(file).pageBytes()).isEqualTo(pageBytes);
        assertThat(SnapshotChecks.intact(file).keys()).isEqualTo(11);
    }

    @ParameterizedTest
    @ValueSource(ints = {1024, 2048, 4096, 8192, 16384, 32768, 65536})
    void findsSecondMetaPageWhenFirstIsCorrupt(int pageBytes) throws Exception {
        var file =
                SnapshotBuilder.small()
                        .pageBytes(pageBytes)
                        .build()
                        .flip(40, 3)
                        .fixTrailer()
                        .write(directory);

        assertThat(SnapshotChecks.findings(file))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.kind()).isEqualTo(Kind.META_INVALID);
                    assertThat(finding.offset()).isZero();
                });
        try (var snapshot = SnapshotFile.open(file)) {
            assertThat(snapshot.revision()).isEqualTo(15);
        }
    }

    @Test
    void reportsCorruptSecondMetaPageThatEtcdIgnores() throws Exception {
        var file = SnapshotBuilder.small().build().flip(4096 + 60, 0).fixTrailer();

        assertThat(SnapshotChecks.findings(file.write(directory)))
                .extracting(Corruption::kind, Corruption::offset)
                .containsExactly(tuple(Kind.META_INVALID, 4096L));
    }

    @Test
    void rejectsFileWithoutValidMetaPage() throws Exception {
        var file = SnapshotBuilder.small().build().flip(40, 3).flip(4096 + 40, 3);

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.META_INVALID);
    }

    @Test
    void usesMetaPageOfNewerTransaction() throws Exception {
        var file = SnapshotBuilder.small().build();
        file.setLong(64, 9).setLong(32, 999).setLong(4096 + 64, 10).fixMetaChecksums().fixTrailer();

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.META_INVALID);
        try (var snapshot = SnapshotFile.open(directory.resolve("snapshot.db"))) {
            assertThat(snapshot.revision()).isEqualTo(15);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 999, -1, Long.MIN_VALUE})
    void rejectsInvalidRootPageDespiteValidChecksum(long root) throws Exception {
        var file =
                SnapshotBuilder.small().build().setLong(32, root).fixMetaChecksums().fixTrailer();

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.META_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 3, 512, 3000, 131072, 1L << 31})
    void rejectsInvalidPageSize(long pageBytes) throws Exception {
        var file = SnapshotBuilder.small().build().setInt(24, pageBytes);
        file.setInt(4096 + 24, pageBytes).fixMetaChecksums().fixTrailer();

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.META_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2, -5, Long.MAX_VALUE})
    void rejectsInvalidPageCount(long pages) throws Exception {
        var file =
                SnapshotBuilder.small().build().setLong(56, pages).fixMetaChecksums().fixTrailer();

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.META_INVALID);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, 1L << 30, 1L << 40})
    void reportsTruncationWhenPagesAreMissing(long pages) throws Exception {
        var file =
                SnapshotBuilder.small().build().setLong(56, pages).fixMetaChecksums().fixTrailer();

        assertThat(SnapshotChecks.kinds(file.write(directory))).containsExactly(Kind.TRUNCATED);
    }

    @Test
    void reportsTruncationAtEveryPageBoundary() throws Exception {
        int pages = SnapshotBuilder.small().build().pages();

        for (int page = 1; page < pages; page++) {
            var file = SnapshotBuilder.small().build().resize(page * 4096).write(directory);
            assertThat(SnapshotChecks.kinds(file))
                    .as("%d pages", page)
                    .containsExactly(Kind.TRUNCATED);
        }
    }

    @Test
    void reportsTruncationWithinPage() throws Exception {
        var whole = SnapshotBuilder.small().build();
        var random = new Random(5);

        for (int i = 0; i < 50; i++) {
            int length = 80 + random.nextInt(whole.length() - 80 - 32);
            var file = SnapshotBuilder.small().build().resize(length).write(directory);
            assertThat(SnapshotChecks.kinds(file))
                    .as("%d bytes", length)
                    .containsExactly(Kind.TRUNCATED);
        }
    }

    @Test
    void reportsTruncationWithinTrailer() throws Exception {
        int end = SnapshotBuilder.small().build().length();

        for (int missing = 1; missing < 32; missing++) {
            var file = SnapshotBuilder.small().build().resize(end - missing).write(directory);
            assertThat(SnapshotChecks.kinds(file)).containsExactly(Kind.TRUNCATED);
        }
    }

    @Test
    void distinguishesMissingFromWrongTrailer() throws Exception {
        var whole = SnapshotBuilder.small().build();
        int end = whole.length();

        var missing = whole.resize(end - 32).write(directory);
        assertThat(SnapshotChecks.kinds(missing)).containsExactly(Kind.TRAILER_MISSING);
        assertThat(SnapshotChecks.findings(missing, TrailerRule.OPTIONAL)).isEmpty();

        var wrong = SnapshotBuilder.small().build().flip(end - 1, 7).write(directory);
        assertThat(SnapshotChecks.kinds(wrong)).containsExactly(Kind.TRAILER_MISMATCH);
        assertThat(SnapshotChecks.findings(wrong, TrailerRule.OPTIONAL)).hasSize(1);
    }

    @Test
    void acceptsSparePagesInDatabaseFromDataDirectory() throws Exception {
        var database = SnapshotBuilder.small().build();
        int end = database.length();
        var file = database.resize(end - 32).resize(end - 32 + 3 * 4096).write(directory);

        assertThat(SnapshotChecks.findings(file, TrailerRule.OPTIONAL)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 31, 100, 480, 512, 4064, 4096, 5000})
    void reportsBytesAfterTrailer(int more) throws Exception {
        var snapshot = SnapshotBuilder.small().build();
        int end = snapshot.length();
        var file = snapshot.resize(end + more).setByte(end, 1).write(directory);

        assertThat(SnapshotChecks.kinds(file)).contains(Kind.TRAILING_BYTES);
        assertThat(SnapshotChecks.findings(file).getLast().offset()).isIn((long) end, end - 32L);
    }

    @Test
    void rejectsEmptyFile() throws Exception {
        var finding = only(Files.write(directory.resolve("empty"), new byte[0]));

        assertThat(finding.kind()).isEqualTo(Kind.EMPTY);
        assertThat(finding.kind().category()).isEqualTo(Category.TRUNCATED);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 16, 31, 32, 79, 80, 512, 4096, 4128, 70_000})
    void rejectsZeros(int length) throws Exception {
        var finding = only(Files.write(directory.resolve("zeros"), new byte[length]));

        assertThat(finding.kind()).isEqualTo(Kind.NOT_A_SNAPSHOT);
        assertThat(finding.kind().category()).isEqualTo(Category.FOREIGN);
    }

    @ParameterizedTest
    @ValueSource(ints = {31, 32, 79})
    void reportsTruncationWithinFirstMetaPage(int length) throws Exception {
        var file = SnapshotBuilder.small().build().resize(length).write(directory);

        assertThat(SnapshotChecks.kinds(file)).containsExactly(Kind.TRUNCATED);
    }

    @Test
    void rejectsText() throws Exception {
        var file = Files.writeString(directory.resolve("text"), "a list of groceries\n".repeat(99));

        assertThat(only(file).kind()).isEqualTo(Kind.NOT_A_SNAPSHOT);
    }

    @Test
    void recognizesCompressedFile() throws Exception {
        var packed = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(packed)) {
            gzip.write(SnapshotBuilder.small().build().array());
        }
        var file = Files.write(directory.resolve("packed"), packed.toByteArray());

        assertThat(only(file).kind()).isEqualTo(Kind.NOT_A_SNAPSHOT);
        assertThat(only(file).detail()).contains("gzip");
    }

    @Test
    void rejectsBigEndianFile() throws Exception {
        var file = SnapshotBuilder.small().build().setInt(16, 0xEDDA0CEDL);
        file.setInt(4096 + 16, 0xEDDA0CEDL);

        assertThat(SnapshotChecks.findings(file.write(directory)))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.kind()).isEqualTo(Kind.BIG_ENDIAN);
                    assertThat(finding.kind().category()).isEqualTo(Category.UNSUPPORTED);
                });
    }

    @Test
    void rejectsOtherFormatVersion() throws Exception {
        var file =
                SnapshotBuilder.small()
                        .build()
                        .setInt(20, 3)
                        .setInt(4096 + 20, 3)
                        .fixMetaChecksums();

        assertThat(SnapshotChecks.kinds(file.write(directory)))
                .containsExactly(Kind.FORMAT_UNSUPPORTED);
    }

    @Test
    void rejectsSparseTerabyteFileQuickly() throws Exception {
        var file = directory.resolve("sparse");
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(1L << 40);
        }

        assertThat(only(file).kind()).isEqualTo(Kind.NOT_A_SNAPSHOT);
    }

    @Test
    void rejectsNonRegularFiles() throws Exception {
        var pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();

        assertThat(only(directory).kind()).isEqualTo(Kind.NOT_A_REGULAR_FILE);
        assertThat(only(pipe).kind()).isEqualTo(Kind.NOT_A_REGULAR_FILE);
        assertThat(only(Path.of("/dev/zero")).kind()).isEqualTo(Kind.NOT_A_REGULAR_FILE);
        assertThatThrownBy(() -> SnapshotFile.open(directory.resolve("none")))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void reportsFileTruncatedWhileOpen() throws Exception {
        var file = SnapshotBuilder.small().build().write(directory);

        try (var snapshot = SnapshotFile.open(file)) {
            try (var cut = new RandomAccessFile(file.toFile(), "rw")) {
                cut.setLength(4096);
            }

            assertThat(snapshot.verify(TrailerRule.REQUIRED))
                    .isInstanceOfSatisfying(
                            SnapshotVerdict.Corrupt.class,
                            corrupt ->
                                    assertThat(corrupt.findings().getFirst().kind())
                                            .isEqualTo(Kind.CHANGED_WHILE_READ));
            assertThatThrownBy(snapshot::state)
                    .isInstanceOf(SnapshotException.class)
                    .hasMessageContaining("truncated while it was being read");
            assertThatThrownBy(() -> snapshot.hashKv(0, -1)).isInstanceOf(SnapshotException.class);
            assertThatThrownBy(snapshot::entries).isInstanceOf(SnapshotException.class);
        }
    }

    @Test
    void reportsFileExtendedWhileOpen() throws Exception {
        var file = SnapshotBuilder.small().build().write(directory);

        try (var snapshot = SnapshotFile.open(file)) {
            try (var grown = new RandomAccessFile(file.toFile(), "rw")) {
                grown.setLength(1 << 20);
            }

            assertThat(snapshot.verify(TrailerRule.REQUIRED))
                    .isInstanceOfSatisfying(
                            SnapshotVerdict.Corrupt.class,
                            corrupt ->
                                    assertThat(corrupt.findings())
                                            .extracting(Corruption::kind)
                                            .containsExactly(Kind.CHANGED_WHILE_READ));
        }
    }

    @Test
    void readsPagesBeyondTwoGibibytes() throws Exception {
        long far = (1L << 31) / 4096 + 5;
        var snapshot = SnapshotBuilder.small().build();
        int tree = snapshot.rootOffset();
        var page = Arrays.copyOfRange(snapshot.array(), tree, tree + 4096);
        ByteBuffer.wrap(page).order(ByteOrder.LITTLE_ENDIAN).putLong(0, far);
        snapshot.setLong(32, far).setLong(4096 + 32, far);
        snapshot.setLong(56, far + 1).setLong(4096 + 56, far + 1).fixMetaChecksums();
        var file = snapshot.write(directory);
        try (var large = new RandomAccessFile(file.toFile(), "rw")) {
            large.setLength(far * 4096);
            large.seek(far * 4096);
            large.write(page);
        }

        try (var read = SnapshotFile.open(file)) {
            assertThat(read.revision()).isEqualTo(15);
            assertThat(read.state().consistentIndex()).isEqualTo(7);
        }
    }

    private static Corruption only(Path file) throws IOException, InterruptedException {
        var findings = SnapshotChecks.findings(file);
        assertThat(findings).hasSize(1);
        return findings.getFirst();
    }
}

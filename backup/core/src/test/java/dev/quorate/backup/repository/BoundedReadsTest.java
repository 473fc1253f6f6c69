package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.store.ObjectKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Feeds every type of object padded, repeated and oversized to a process with the smallest heap
/// that the launcher sets.
class BoundedReadsTest {
    private static final int DOCUMENT_BYTES_MAX = 1 << 20;
    private static final int HEAP_MEBIBYTES = 128;

    /// The padded copies of any one type do not fit into the heap.
    private static final int COPIES = HEAP_MEBIBYTES + 2;

    private static final Pattern LAST_DIGITS = Pattern.compile("(.*)\\d{3}(.*)");

    @Test
    void paddedRepeatedAndOversizedObjectsFitTheSmallestHeap(@TempDir Path root) throws Exception {
        var process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx%dm".formatted(HEAP_MEBIBYTES),
                                "-XX:+ExitOnOutOfMemoryError",
                                "-XX:+UseSerialGC",
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                BoundedReadsTest.class.getName(),
                                root.toString())
                        .redirectErrorStream(true)
                        .start();

        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
    }

    public static void main(String[] arguments) throws Exception {
        var root = Path.of(arguments[0]);
        var padded = new CompleteRepository(Files.createDirectory(root.resolve("padded")));
        for (var object : padded.objects.values()) {
            pad(padded.file(object));
            repeat(padded, object);
        }
        useEverything(padded, root);

        var oversized = new CompleteRepository(Files.createDirectory(root.resolve("oversized")));
        for (var object : oversized.objects.values()) {
            enlarge(oversized.file(object));
        }
        enlarge(oversized.localIndex());
        useEverything(oversized, root);
    }

    /// Spaces leave the signature of a document valid.
    private static void pad(Path file) throws IOException {
        var content = Files.readAllBytes(file);
        var padded = Arrays.copyOf(content, DOCUMENT_BYTES_MAX);
        Arrays.fill(padded, content.length, padded.length, (byte) ' ');
        StoredCluster.replace(file, padded);
    }

    /// Changes the last digits of the name, so that each copy has a name of the same type.
    private static void repeat(CompleteRepository stored, ObjectKey object) throws IOException {
        var name = LAST_DIGITS.matcher(object.text());
        for (int copy = 500; copy < 500 + COPIES; copy++) {
            var other =
                    name.matches() ? name.group(1) + copy + name.group(2) : object.text() + copy;
            var link = stored.file(new ObjectKey(other));
            if (!Files.exists(link)) {
                Files.createDirectories(link.resolveSibling(""));
                Files.createLink(link, stored.file(object));
            }
        }
    }

    private static void enlarge(Path file) throws IOException {
        StoredCluster.replace(file, Files.readAllBytes(file));
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(3L << 30);
        }
    }

    private static void useEverything(CompleteRepository stored, Path root) throws Exception {
        var trusted = stored.key.verifyingKey();
        var fingerprints = List.of(trusted.fingerprint());
        var newest = stored.history.snapshots.getLast();
        var repository = stored.asOwner(stored.store);

        assertThat(repository.successions().trust(fingerprints)).isPresent();
        assertThat(stored.verify(repository, Optional.of(stored.key)).good()).contains(newest.id());
        assertThat(Files.size(stored.localIndex())).isLessThan(DOCUMENT_BYTES_MAX / 10);
        assertThat(DrillRecords.open(stored.store, GoldenBackup.CLUSTER).newest(trusted, COPIES))
                .hasSizeLessThan(2);
        assertThatThrownBy(() -> repository.escrow().open(AgeTestKeys.right(root), fingerprints))
                .hasMessageStartingWith("cannot use prod/escrow.age");
        assertThat(stored.copy(stored.store, stored.secondStore()).backups()).isEqualTo(5);
        repository.recordPruned(List.of(newest), List.of(), stored.key);
        repository.reader().fetch(newest, stored.scratch().newFile(), TransferListener.none());

        // An invalid succession record stops the backups on purpose.
        stored.store.delete(stored.object("succession"));
        stored.writeAsBackupDoes(repository);
    }
}

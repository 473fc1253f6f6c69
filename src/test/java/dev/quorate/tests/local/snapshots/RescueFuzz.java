package dev.quorate.tests.local.snapshots;

import static dev.quorate.backup.snapshot.SnapshotBuilder.utf8;

import dev.quorate.OperatorException;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.rescue.Rescue;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.StoppedMember;
import dev.quorate.restore.rescue.read.WalFile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/// The fuzzing entry point of a rescue, up to the start of etcd. Any input must give a result or an
/// [OperatorException].
///
/// An input is 1 KiB of log and then a database. The log is read as it is, and again as a list of
/// requests that get valid frames, because a fuzzer would otherwise never get past the checksums.
public final class RescueFuzz {

    private static final int LOG_BYTES = 1024;

    /// A log file with only its first checksum record.
    private static final byte[] NEW_LOG =
            HexFormat.of().parseHex("04000000000000840804100000000000");

    private static final Path DIRECTORY = directory();
    private static final Path LOG = DIRECTORY.resolve("member/wal/0-0.wal");

    private RescueFuzz() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException, InterruptedException {
        run(input, _ -> {});
    }

    /// @param reached receives the description of each damage, and each verdict
    static void run(byte[] input, Consumer<String> reached)
            throws IOException, InterruptedException {
        var log = Arrays.copyOf(input, LOG_BYTES);
        Files.write(
                DIRECTORY.resolve("member/snap/db"),
                Arrays.copyOfRange(input, Math.min(LOG_BYTES, input.length), input.length));
        Files.write(LOG, log);
        rescue(reached);
        frame(log);
        rescue(reached);
    }

    /// @param requests each has one byte for its length
    private static void frame(byte[] requests) throws IOException {
        var list = new ArrayList<Bytes>();
        for (int at = 0; at < requests.length && requests[at] > 0; at += 1 + requests[at]) {
            list.add(Bytes.of(Arrays.copyOfRange(requests, at + 1, at + 1 + requests[at])));
        }
        WalFile.append(Files.write(LOG, NEW_LOG), list.iterator());
    }

    private static void rescue(Consumer<String> reached) throws IOException, InterruptedException {
        try (var data = StoppedMember.open(DIRECTORY);
                var work = new TemporaryDirectory(new ScratchDirectory(DIRECTORY))) {
            data.damage().forEach(damage -> reached.accept(damage.description()));
            Rescue.Binaries none =
                    () -> {
                        throw new CancellationException();
                    };
            var options =
                    new Rescue.Options(
                            data.version().orElse("3.6"), none, true, Long.MAX_VALUE, work);
            var result = Rescue.run(List.of(data), options, work.resolve("rescued.db", 0));
            reached.accept("verdict " + result.verdict().label());
        } catch (OperatorException | CancellationException _) {
            // The input was refused, or its base was written and etcd would start now.
        }
    }

    static void writeSeeds(Path corpus) throws IOException {
        var requests = new ByteArrayOutputStream();
        for (int i = 5; i < 17; i++) {
            var key = utf8("key/" + i % 12);
            var put = new Message.Writer().bytes(1, key).bytes(2, utf8("value " + i)).toArray();
            var guard =
                    new Message.Writer().number(2, 2).bytes(3, key).number(6, i < 12 ? 0 : i - 10);
            var transaction =
                    new Message.Writer()
                            .bytes(1, guard.toArray())
                            .bytes(2, new Message.Writer().bytes(2, put).toArray());
            var request =
                    new Message.Writer()
                            .bytes(6, transaction.toArray())
                            .bytes(100, new byte[] {8, 1})
                            .toArray();
            requests.write(request.length);
            requests.writeBytes(request);
        }
        frame(requests.toByteArray());
        int number = 0;
        for (var log : List.of(requests.toByteArray(), Files.readAllBytes(LOG))) {
            for (var database :
                    List.of(
                            SnapshotBuilder.small(),
                            SnapshotBuilder.small().compacted(9, 9),
                            SnapshotBuilder.small().compacted(3, 9))) {
                var seed = new ByteArrayOutputStream();
                seed.writeBytes(Arrays.copyOf(log, LOG_BYTES));
                seed.writeBytes(database.pageBytes(1024).build().array());
                Files.write(corpus.resolve("seed-" + number++), seed.toByteArray());
            }
        }
    }

    private static Path directory() {
        try {
            var directory = Files.createTempDirectory("rescue-fuzz");
            Files.createDirectories(directory.resolve("member/wal"));
            Files.createDirectories(directory.resolve("member/snap"));
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

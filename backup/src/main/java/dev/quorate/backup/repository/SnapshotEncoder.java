package dev.quorate.backup.repository;

import com.github.luben.zstd.ZstdOutputStream;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.ThreadFailure;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.store.ObjectSource;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/// Compresses a snapshot file, and seals it where it is to be sealed, while it is checked. It ends
/// with the check, so that a store shows nothing of a file that is not sound.
final class SnapshotEncoder implements ObjectSource {
    /// Level 1 is faster than the wire and within a few percent of the default's size.
    private static final int COMPRESSION_LEVEL = 1;

    private static final int READ_BYTES = 1 << 20;

    private final Path file;
    private final Draft draft;
    private final String cluster;
    private final TransferListener listener;
    private final CRC32C sent = new CRC32C();
    private Optional<Checked> checked = Optional.empty();

    SnapshotEncoder(Path file, Draft draft, String cluster, TransferListener listener) {
        this.file = file;
        this.draft = draft;
        this.cluster = cluster;
        this.listener = listener;
    }

    /// What is known of the file once it is packed.
    Checked checked() {
        return checked.orElseThrow();
    }

    /// The checksum of all that was written, once it is packed.
    long sentCrc32c() {
        return sent.getValue();
    }

    @Override
    public void writeTo(OutputStream store) throws IOException, InterruptedException {
        var out = new CheckedOutputStream(store, sent);
        var check = new FutureTask<>(draft.check()::run);
        var thread = Thread.ofPlatform().name("snapshot-check").daemon().start(check);
        try {
            if (draft.recipients().any()) {
                try (var sealing = draft.recipients().seal(out)) {
                    pack(sealing, check);
                }
            } else {
                pack(out, check);
            }
        } finally {
            // Whoever is interrupted waits as well: the file goes once this has ended.
            var interrupted = Thread.interrupted();
            thread.interrupt();
            thread.join();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// The disk may give back other bytes than it took. It does not forge them, so a checksum is
    /// enough: a second sha256 would be a fifth of a backup where the processor has none built in.
    private void pack(OutputStream out, FutureTask<Checked> check)
            throws IOException, InterruptedException {
        var buffer = new byte[READ_BYTES];
        try (var in = new CheckedInputStream(Files.newInputStream(file), new CRC32C());
                var packed = new ZstdOutputStream(out, COMPRESSION_LEVEL)) {
            packed.setChecksum(true);
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                packed.write(buffer, 0, read);
                listener.moved(read);
            }
            if (!check.isDone()) {
                listener.begun("checking", 0);
            }
            var found = outcome(check);
            if ((int) in.getChecksum().getValue() != found.report().snapshotCrc32c()
                    || found.report().revision() != draft.revision()) {
                throw changed();
            }
            checked = Optional.of(found);
        }
    }

    private static Checked outcome(FutureTask<Checked> check)
            throws IOException, InterruptedException {
        try {
            return check.get();
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        }
    }

    private OperatorException changed() {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.CHANGED_ON_DISK,
                "this machine's disk does not give back the snapshot that it took",
                "There is no new backup; older ones are as they were.",
                "look after that disk, then: quorate backup now -c " + cluster);
    }
}

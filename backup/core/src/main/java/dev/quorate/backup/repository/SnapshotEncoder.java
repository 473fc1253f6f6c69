package dev.quorate.backup.repository;

import com.github.luben.zstd.ZstdOutputStream;

import dev.quorate.BackgroundTask;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.store.ObjectSource;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/// Compresses and optionally encrypts a snapshot file while another thread checks it. The upload
/// completes only after the check passes, so a corrupt snapshot never appears in the store.
final class SnapshotEncoder implements ObjectSource {
    /// Level 1 is faster than the network and within a few percent of the default level's size.
    private static final int COMPRESSION_LEVEL = 1;

    /// Each worker compresses about 400 MB/s, and needs a few MiB outside the heap.
    private static final int WORKERS_MAX = 4;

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

    /// Returns the check result. Valid after encoding.
    Checked checked() {
        return checked.orElseThrow();
    }

    /// Returns the checksum of the bytes sent. Valid after encoding.
    long sentCrc32c() {
        return sent.getValue();
    }

    @Override
    public void writeTo(OutputStream store) throws IOException, InterruptedException {
        var out = new CheckedOutputStream(store, sent);
        try (var check = new BackgroundTask<>("snapshot-check", draft.check()::run)) {
            if (draft.recipients().any()) {
                try (var encrypting = draft.recipients().encrypt(out)) {
                    compress(encrypting, check);
                }
            } else {
                compress(out, check);
            }
        }
    }

    /// Compresses the file and checks that the disk returned the same bytes that were verified. A
    /// CRC is enough to detect disk faults; a second SHA-256 would add 20% to the backup time on
    /// CPUs without SHA instructions.
    private void compress(OutputStream out, BackgroundTask<Checked> check)
            throws IOException, InterruptedException {
        var buffer = new byte[READ_BYTES];
        try (var in = new CheckedInputStream(Files.newInputStream(file), new CRC32C());
                var compressed = new ZstdOutputStream(out, COMPRESSION_LEVEL)) {
            compressed.setChecksum(true);
            compressed.setWorkers(
                    Math.min(Runtime.getRuntime().availableProcessors(), WORKERS_MAX));
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                compressed.write(buffer, 0, read);
                listener.transferred(read);
            }
            if (!check.isDone()) {
                listener.started("checking", 0);
            }
            var found = check.get();
            if ((int) in.getChecksum().getValue() != found.report().snapshotCrc32c()
                    || found.report().revision() != draft.revision()) {
                throw changed();
            }
            checked = Optional.of(found);
        }
    }

    private OperatorException changed() {
        return ErrorCode.UPLOAD_MISMATCH.error(
                "backup failed: the snapshot file changed on the local disk while it was being"
                        + " uploaded",
                "No backup was taken. Existing backups are unchanged.",
                Remedy.check("check the disk that holds the state directory")
                        .then(Subcommand.BACKUP_NOW.on(cluster)));
    }
}

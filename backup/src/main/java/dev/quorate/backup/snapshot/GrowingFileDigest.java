package dev.quorate.backup.snapshot;

import dev.quorate.BackgroundTask;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/// Computes the checksums of a database file on another thread, while the file is being written.
/// The writer must not change a byte that it has written.
///
/// @see SnapshotFile#verify(GrowingFileDigest)
public final class GrowingFileDigest implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 * 1024;
    private static final long POLL_MILLIS = 5;

    private final CountDownLatch written = new CountDownLatch(1);
    private final BackgroundTask<DatabaseDigest.Result> task;

    /// @param file must exist
    public GrowingFileDigest(Path file) {
        task = new BackgroundTask<>("snapshot-digest", () -> follow(file));
    }

    private DatabaseDigest.Result follow(Path file) throws IOException, InterruptedException {
        MessageDigest digest = Sha256.newDigest();
        var checksum = new CRC32C();
        var chunk = new byte[CHUNK_BYTES];
        try (FileChannel in = FileChannel.open(file)) {
            boolean complete = false;
            while (!complete) {
                complete = written.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
                int length = in.read(ByteBuffer.wrap(chunk));
                while (length >= 0) {
                    digest.update(chunk, 0, length);
                    checksum.update(chunk, 0, length);
                    length = in.read(ByteBuffer.wrap(chunk));
                }
            }
        }
        return DatabaseDigest.Result.of(digest, checksum, Optional.empty());
    }

    /// Waits for the checksums. The file must be complete.
    DatabaseDigest.Result finish() throws IOException, InterruptedException {
        written.countDown();
        return task.get();
    }

    @Override
    public void close() {
        task.close();
    }
}

package dev.quorate.app.host;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/// The time that a disk takes to make a small write durable. Every etcd write waits for this.
public record FsyncLatency(Duration median, Duration p99) {
    private static final int WRITES = 50;

    /// The approximate size that a small put adds to the WAL.
    private static final int WRITE_BYTES = 2048;

    /// Appends and syncs as etcd does with its WAL, then deletes the file.
    ///
    /// @param file a path that does not exist
    public static FsyncLatency measure(Path file) throws IOException {
        var nanos = new long[WRITES];
        try (var log = FileChannel.open(file, CREATE_NEW, WRITE, DELETE_ON_CLOSE)) {
            // etcd preallocates its WAL, so a sync does not have to update the file size.
            log.write(ByteBuffer.allocate(WRITES * WRITE_BYTES));
            log.force(true);
            log.position(0);
            for (int i = 0; i < WRITES; i++) {
                var begin = System.nanoTime();
                log.write(ByteBuffer.allocate(WRITE_BYTES));
                log.force(false);
                nanos[i] = System.nanoTime() - begin;
            }
        }
        return of(nanos);
    }

    /// Computes the percentiles of at least one sample.
    static FsyncLatency of(long[] nanos) {
        var sorted = nanos.clone();
        Arrays.sort(sorted);
        return new FsyncLatency(
                Duration.ofNanos(sorted[sorted.length / 2]),
                Duration.ofNanos(sorted[(int) Math.ceil(sorted.length * 0.99) - 1]));
    }
}

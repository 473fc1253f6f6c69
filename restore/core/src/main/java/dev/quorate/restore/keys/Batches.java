package dev.quorate.restore.keys;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Groups keys into transactions. etcd does not tell its limits, so a transaction is as large as
/// its defaults allow, and is halved if etcd refuses it.
final class Batches<T> {
    /// The default of `--max-txn-ops`.
    private static final int KEYS_MAX = 128;

    /// The default of `--max-request-bytes`.
    private static final long BYTES_MAX = 1536 << 10;

    /// More than protobuf adds to the comparison and the operation of one key.
    private static final int FRAMING_BYTES = 48;

    private final Transaction<T> transaction;
    private final List<T> waiting = new ArrayList<>();
    private long waitingBytes;

    interface Transaction<T> {
        /// @throws LiveKeys.TooLargeException only before it has had an effect
        void run(List<T> keys) throws IOException, InterruptedException;
    }

    Batches(Transaction<T> transaction) {
        this.transaction = transaction;
    }

    void add(T item, int keyBytes, int valueBytes) throws IOException, InterruptedException {
        long bytes = 2L * keyBytes + valueBytes + FRAMING_BYTES;
        if (waiting.size() == KEYS_MAX || waitingBytes + bytes > BYTES_MAX) {
            flush();
        }
        waiting.add(item);
        waitingBytes += bytes;
    }

    void flush() throws IOException, InterruptedException {
        run(List.copyOf(waiting));
        waiting.clear();
        waitingBytes = 0;
    }

    void run(List<T> keys) throws IOException, InterruptedException {
        if (keys.isEmpty()) {
            return;
        }
        try {
            transaction.run(keys);
        } catch (LiveKeys.TooLargeException _) {
            run(keys.subList(0, keys.size() / 2));
            run(keys.subList(keys.size() / 2, keys.size()));
        }
    }
}

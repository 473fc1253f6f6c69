package dev.quorate.manager.etcd;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A watch on the whole key space, read by one thread. The receive buffer is bounded, so a slow
/// reader applies back pressure to etcd.
public interface WatchStream extends AutoCloseable {
    /// Waits for the next message.
    ///
    /// @return empty if no message arrived in time
    /// @throws EtcdException if the stream has ended for any reason; it cannot be used again
    Optional<Message> next(Duration wait) throws EtcdException, InterruptedException;

    @Override
    void close();

    /// A message from the watch.
    sealed interface Message {
        /// Changes in revision order. Changes within one revision are in the order in which they
        /// were made.
        ///
        /// @param fragment whether the last revision may continue in the next message
        record Changed(List<Change> changes, boolean fragment) implements Message {
            public Changed {
                changes = List.copyOf(changes);
            }
        }

        /// A notice that everything up to this revision has been sent.
        record Progress(long revision) implements Message {}

        /// The client needs a new watch with other settings. Nothing has failed.
        record Reopen() implements Message {}

        /// A notice that etcd has canceled the watch.
        ///
        /// @param compactRevision the compact revision if the requested history was compacted,
        ///   otherwise 0
        record Canceled(long compactRevision, String reason) implements Message {}
    }

    /// A change to one key.
    ///
    /// @param revision the revision of the change
    /// @param lease the key's lease, or 0 for none
    /// @param keyValue the `mvccpb.KeyValue` as etcd encoded it; a deletion has only the key and
    ///   revision
    record Change(boolean deletion, long revision, long lease, byte[] keyValue) {}
}

package dev.quorate.tests.local.archive;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.WatchStream.Message.Changed;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/// A watch client that delegates to another and records the watched member and the revisions that
/// etcd split across messages.
final class RecordingWatchClient implements WatchClient {
    private final WatchClient members;
    private final UnaryOperator<WatchStream> streams;
    private final AtomicInteger splitRevisions = new AtomicInteger();
    private final AtomicInteger cutsBetweenFragments = new AtomicInteger();
    private volatile Optional<Endpoint> watchedMember = Optional.empty();

    /// @param members the delegate, which the caller must close
    RecordingWatchClient(WatchClient members) {
        this(members, UnaryOperator.identity());
    }

    /// @param streams wraps each watch
    RecordingWatchClient(WatchClient members, UnaryOperator<WatchStream> streams) {
        this.members = members;
        this.streams = streams;
    }

    /// Returns the member of the most recent watch.
    Endpoint watchedMember() {
        return watchedMember.orElseThrow();
    }

    /// Counts the messages that continued the last revision of the previous message.
    int splitRevisions() {
        return splitRevisions.get();
    }

    /// Counts the watches that failed between two fragments.
    int cutsBetweenFragments() {
        return cutsBetweenFragments.get();
    }

    @Override
    public WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline)
            throws EtcdException, InterruptedException {
        var watch = members.watch(endpoint, startRevision, deadline);
        watchedMember = Optional.of(endpoint);
        return new Watch(streams.apply(watch));
    }

    private final class Watch implements WatchStream {
        private final WatchStream watch;
        private long unfinished;

        Watch(WatchStream watch) {
            this.watch = watch;
        }

        @Override
        public Optional<Message> next(Duration wait) throws EtcdException, InterruptedException {
            try {
                var message = watch.next(wait);
                message.ifPresent(this::record);
                return message;
            } catch (EtcdException cut) {
                if (unfinished != 0) {
                    cutsBetweenFragments.incrementAndGet();
                }
                throw cut;
            }
        }

        private void record(Message message) {
            if (message instanceof Changed(var changes, var fragment)) {
                if (changes.getFirst().revision() == unfinished) {
                    splitRevisions.incrementAndGet();
                }
                unfinished = fragment ? changes.getLast().revision() : 0;
            }
        }

        @Override
        public void close() {
            watch.close();
        }
    }

    @Override
    public StoreRevision revision(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return members.revision(endpoint, deadline);
    }

    @Override
    public boolean readable(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException {
        return members.readable(endpoint, revision, deadline);
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline)
            throws EtcdException, InterruptedException {
        return members.grantedSeconds(endpoint, lease, deadline);
    }

    @Override
    public Set<Long> leases(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return members.leases(endpoint, deadline);
    }

    @Override
    public AuthState auth(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return members.auth(endpoint, deadline);
    }

    @Override
    public void close() {
        // The caller closes the delegate.
    }
}

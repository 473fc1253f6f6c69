package dev.quorate.backup.capture;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/// A fake watch client that supports only lease queries.
public final class FakeLeaseClient implements WatchClient {
    private final Map<Long, Long> seconds = new ConcurrentHashMap<>();
    private final List<Long> asked = new CopyOnWriteArrayList<>();
    private final AtomicBoolean failing = new AtomicBoolean();

    public void grant(long lease, long granted) {
        seconds.put(lease, granted);
    }

    public void revoke(long lease) {
        seconds.remove(lease);
    }

    /// Makes the next lease query fail.
    public void failOnce() {
        failing.set(true);
    }

    /// Returns the queried leases in order.
    public List<Long> asked() {
        return List.copyOf(asked);
    }

    @Override
    public Set<Long> leases(Endpoint endpoint, Duration deadline) {
        return Set.copyOf(seconds.keySet());
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline)
            throws EtcdException {
        asked.add(lease);
        if (failing.getAndSet(false)) {
            throw new EtcdException(EtcdException.Kind.OTHER, "no answer");
        }
        var granted = seconds.get(lease);
        return granted == null ? OptionalLong.empty() : OptionalLong.of(granted);
    }

    @Override
    public WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public StoreRevision revision(Endpoint endpoint, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean readable(Endpoint endpoint, long revision, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public AuthState auth(Endpoint endpoint, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}

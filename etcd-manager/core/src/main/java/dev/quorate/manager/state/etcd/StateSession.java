package dev.quorate.manager.state.etcd;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.manager.etcd.grpc.PrefixClient;
import dev.quorate.manager.etcd.grpc.PrefixClient.Change;
import dev.quorate.manager.etcd.grpc.PrefixClient.Guard;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/// A process's connection to the state cluster, its lease, and its optional copy of the keys.
final class StateSession implements AutoCloseable {
    /// The interval of background work.
    static final Duration TICK = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(StateSession.class);
    private static final String FULL = "etcdserver: mvcc: database space exceeded";
    private static final Duration LEASE_TTL = Duration.ofSeconds(8);
    private static final Duration DEADLINE = Duration.ofSeconds(10);

    /// Leaves time to try another member before the lease expires.
    private static final Duration RENEWAL_DEADLINE = Duration.ofSeconds(3);

    private final EtcdStateSettings settings;
    private final AtomicLong lease = new AtomicLong();
    private final Object loading = new Object();
    private volatile PrefixClient client;
    private volatile @Nullable WatchedCopy copy;
    private volatile @Nullable EtcdException outage;
    private volatile boolean opened;
    private volatile boolean closed;
    private int connections;

    /// The time until which etcd counts as full, after it has refused a write.
    private volatile Deadline fullUntil = Deadline.EXPIRED;

    private interface Call<T> {
        T on(PrefixClient client) throws EtcdException, InterruptedException;
    }

    StateSession(EtcdStateSettings settings) {
        this.settings = settings;
        try {
            this.client = connect();
        } catch (EtcdException unusable) {
            throw settings.failure(unusable, false);
        }
    }

    private PrefixClient connect() throws EtcdException {
        var endpoints = new ArrayList<>(settings.endpoints());
        Collections.rotate(endpoints, -connections++);
        return new PrefixClient(
                KeyValueClient.of(endpoints, settings.credentials(), DEADLINE), settings.prefix());
    }

    /// Starts the heartbeat, and runs a task at every tick while etcd is available. Both use
    /// platform threads, because hung disks can block all carriers of virtual threads.
    void start(Runnable task) {
        repeat("state-heartbeat", this::heartbeat);
        repeat(
                "state-writer",
                () -> {
                    if (outage == null) {
                        if (copy != null) {
                            cache();
                        }
                        task.run();
                    }
                });
    }

    private void repeat(String name, Runnable task) {
        Thread.ofPlatform()
                .daemon()
                .name(name)
                .start(() -> {
                    for (Deadline.park(TICK); !closed; Deadline.park(TICK)) {
                        try {
                            task.run();
                        } catch (RuntimeException failed) {
                            LOG.debug("a background request to the state cluster failed", failed);
                        }
                    }
                });
    }

    /// Keeps trying during an outage, because etcd extends all leases when it elects a leader.
    private void heartbeat() {
        long current = lease.get();
        try {
            if (current != 0) {
                client.renewLease(current, RENEWAL_DEADLINE);
            }
            if (copy != null || outage != null) {
                // A member renews leases for a moment after it has lost quorum.
                client.range("", "\0", false);
            }
            outage = null;
        } catch (EtcdException failed) {
            if (!forgetIfExpired(current, failed)) {
                outage = failed;
                reconnect();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Replaces the connection. gRPC would stay with a hung member, or back off for longer than the
    /// lease lasts after etcd returns.
    private void reconnect() {
        var previous = client;
        try {
            client = connect();
        } catch (EtcdException unusable) {
            outage = unusable;
            return;
        }
        Optional.ofNullable(copy).ifPresent(WatchedCopy::close);
        Thread.ofVirtual()
                .start(() -> {
                    // Calls in progress may still succeed.
                    Deadline.park(RENEWAL_DEADLINE);
                    previous.close();
                });
        if (closed) {
            client.close();
        }
    }

    private boolean forgetIfExpired(long used, EtcdException failure) {
        var expired = String.valueOf(failure.getMessage()).contains("lease not found");
        if (expired) {
            lease.compareAndSet(used, 0);
        }
        return expired;
    }

    Optional<Problem> problem() {
        Optional<Problem> failure =
                Optional.ofNullable(outage).map(EtcdException::getMessage).map(Problem::new);
        if (failure.isEmpty() && !fullUntil.expired()) {
            return Optional.of(new Problem(FULL));
        }
        return failure;
    }

    /// Runs a write that needs the lease. A new lease replaces one that has expired.
    <T> T withLease(LongFunction<T> write) {
        long used = lease();
        try {
            return write.apply(used);
        } catch (OperatorException failed) {
            if (failed.getCause() instanceof EtcdException cause && forgetIfExpired(used, cause)) {
                return write.apply(lease());
            }
            throw failed;
        }
    }

    private synchronized long lease() {
        return lease.updateAndGet(
                current -> current != 0 ? current : call(etcd -> etcd.grantLease(LEASE_TTL)));
    }

    /// Loads the copy, unless its watch is intact.
    void cache() {
        synchronized (loading) {
            var previous = copy;
            if (previous == null || previous.broken()) {
                copy = call(WatchedCopy::load);
                Optional.ofNullable(previous).ifPresent(WatchedCopy::close);
            }
        }
    }

    /// Reads a range from the copy, if there is one, or else from etcd.
    NavigableMap<String, Entry> read(String from, String to) {
        var local = copy;
        return local == null ? readLatest(from, to) : local.range(from, to);
    }

    Optional<Entry> read(String key) {
        return Optional.ofNullable(read(key, key + "\0").get(key));
    }

    NavigableMap<String, Entry> readLatest(String from, String to) {
        return call(etcd -> etcd.range(from, to, true)).entries();
    }

    Optional<Entry> readLatest(String key) {
        return Optional.ofNullable(readLatest(key, key + "\0").get(key));
    }

    /// Returns the names directly below a prefix that ends with a slash.
    SortedSet<String> names(String prefix) {
        var local = copy;
        return local != null
                ? local.names(prefix)
                : WatchedCopy.names(
                        call(etcd -> etcd.range(prefix, prefix + WatchedCopy.LAST, false))
                                .entries(),
                        prefix);
    }

    /// Runs a transaction, and waits until reads see it.
    ///
    /// @return as [PrefixClient#commit]
    OptionalLong commit(List<Guard> guards, List<Change> changes) {
        return call(etcd -> {
            var revision = etcd.commit(guards, changes);
            // A copy that was being loaded during the write may not have it yet.
            for (var local = copy;
                    local != null && !local.await(revision.orElse(0), RENEWAL_DEADLINE);
                    local = copy) {
                local.close();
                cache();
            }
            return revision;
        });
    }

    private <T> T call(Call<T> call) {
        var known = outage;
        if (known != null && copy != null) {
            // A daemon has other work to do, and retries.
            throw settings.failure(known, true);
        }
        try {
            var result = call.on(client);
            opened = true;
            return result;
        } catch (EtcdException failed) {
            if (String.valueOf(failed.getMessage()).contains(FULL)) {
                fullUntil = Deadline.after(TICK.multipliedBy(5));
            }
            throw settings.failure(failed, opened);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw interrupted(interrupted);
        }
    }

    static OperatorException interrupted(InterruptedException cause) {
        return ErrorCode.INTERRUPTED.error(
                "interrupted while waiting for the state cluster",
                "Completed steps are kept.",
                Remedy.check("run the same command to resume"),
                cause);
    }

    /// Runs cleanup even if the thread was interrupted. A failure is only logged.
    static void cleanUp(Runnable cleanup) {
        var interrupted = Thread.interrupted();
        try {
            cleanup.run();
        } catch (OperatorException failed) {
            LOG.debug("cannot clean up in the state cluster", failed);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Revokes the lease, which frees all locks.
    @Override
    public void close() {
        closed = true;
        long last = lease.getAndSet(0);
        if (last != 0 && outage == null) {
            cleanUp(() ->
                    call(etcd -> {
                        etcd.revokeLease(last);
                        return last;
                    }));
        }
        Optional.ofNullable(copy).ifPresent(WatchedCopy::close);
        client.close();
    }
}

package dev.quorate.manager.state.etcd;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.manager.etcd.grpc.PrefixClient.Change;
import dev.quorate.manager.etcd.grpc.PrefixClient.Guard;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.json.JsonRecord;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.YieldingLocks;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// The locks of one process. Each is a key on its lease, created by a transaction if it is absent.
///
/// A lock fences writes until it is closed, even after it is lost: a role's lock fences all writes
/// to its cluster, and a mutex all writes of its thread.
final class LeaseLocks {
    static final String EPOCHS = "epochs/";

    private static final String LOCKS = "locks/";
    private static final Duration MUTEX_TIMEOUT = Duration.ofSeconds(30);

    /// A request that has timed out may be applied later, so its key is deleted more than once.
    private static final int CLEANUP_ROUNDS = 15;

    private final StateSession session;
    private final ValueAuthenticator authenticator;
    private final Runnable beforeRelease;
    private final Set<Held> held = ConcurrentHashMap.newKeySet();

    /// Keys that may exist although nothing uses them, with the remaining rounds.
    private final Map<Guard.Holds, Integer> abandoned = new ConcurrentHashMap<>();

    LeaseLocks(StateSession session, ValueAuthenticator authenticator, Runnable beforeRelease) {
        this.authenticator = authenticator;
        this.session = session;
        this.beforeRelease = beforeRelease;
    }

    /// Returns the locks that fence a write to a key of the store by this thread.
    List<Held> fences(String key) {
        var path = key + "/";
        return held.stream().filter(lock -> lock.fences.test(path)).toList();
    }

    /// Runs a transaction on the condition that locks are still held.
    ///
    /// @return as [StateSession#commit]; empty if one of the other guards failed
    /// @throws OperatorException [ErrorCode#LOCK_LOST]
    OptionalLong commit(List<Held> fences, List<Guard> guards, List<Change> changes) {
        var all = new ArrayList<>(guards);
        fences.forEach(lock -> all.add(lock.guard()));
        var revision = session.commit(all, changes);
        if (revision.isPresent()) {
            return revision;
        }
        // Another thread may have released its lock in the meantime.
        var remaining = fences.stream().filter(lock -> !lock.releasedIfMissing()).toList();
        return remaining.size() < fences.size() ? commit(remaining, guards, changes) : revision;
    }

    /// Creates a key on the lease if it is absent.
    ///
    /// @return its revision, or empty if it exists or a guard failed
    private OptionalLong create(
            String key, byte[] value, List<Held> fences, List<Guard> guards, List<Change> changes) {
        var conditions = new ArrayList<>(guards);
        conditions.add(new Guard.CreatedAt(key, 0));
        try {
            return session.withLease(lease -> {
                var all = new ArrayList<>(changes);
                all.add(new Change.Put(key, value, lease));
                return commit(fences, conditions, all);
            });
        } catch (OperatorException unknown) {
            if (unknown.code() != ErrorCode.LOCK_LOST) {
                abandoned.put(new Guard.Holds(key, value), CLEANUP_ROUNDS);
            }
            throw unknown;
        }
    }

    /// Deletes a key that this process has created, now or in the background.
    ///
    /// @return whether the key still existed
    private boolean remove(Guard.Holds mine) {
        try {
            return delete(mine);
        } catch (OperatorException unknown) {
            abandoned.put(mine, 1);
            throw unknown;
        }
    }

    private boolean delete(Guard.Holds mine) {
        return session.commit(
                        List.of(mine), List.of(new Change.Delete(mine.key(), mine.key() + "\0")))
                .isPresent();
    }

    void removeAbandoned() {
        for (var mine : abandoned.keySet()) {
            var _ = delete(mine);
            abandoned.computeIfPresent(mine, (_, rounds) -> rounds > 1 ? rounds - 1 : null);
        }
    }

    Closeable mutex(String name) throws IOException {
        var key = LOCKS + name;
        var thread = Thread.currentThread();
        var user = System.getProperty("user.name");
        var taken = new ArrayList<Held>();
        try {
            Deadline.after(MUTEX_TIMEOUT)
                    .await(() -> {
                        if (session.read(key).isEmpty()) {
                            var mine =
                                    Holder.self(
                                            "update of " + name + " in thread " + thread.threadId(),
                                            user,
                                            false,
                                            0);
                            create(key, signed(key, mine), List.of(), List.of(), List.of())
                                    .ifPresent(revision ->
                                            taken.add(
                                                    new Held(
                                                            key,
                                                            mine,
                                                            revision,
                                                            _ ->
                                                                    Thread.currentThread()
                                                                            .equals(thread))));
                        }
                        return !taken.isEmpty();
                    });
        } catch (InterruptedException interrupted) {
            thread.interrupt();
            throw StateSession.interrupted(interrupted);
        }
        if (taken.isEmpty()) {
            throw ErrorCode.BUSY.error(
                    "cannot lock %s: %s has held the lock for more than %s"
                            .formatted(
                                    name,
                                    session.readLatest(key)
                                            .map(entry -> holder(key, entry))
                                            .map(Holder::process)
                                            .orElse("another process"),
                                    Text.duration(MUTEX_TIMEOUT)),
                    Remedy.check("run the same command again"));
        }
        held.addAll(taken);
        return taken.getFirst()::close;
    }

    /// Verifies an entry without its counter, and returns its content. A lock or an epoch can be
    /// replayed, which only delays others: hosts enforce the epochs.
    private byte[] content(String key, Entry entry) {
        return authenticator.verify(key, ValueAuthenticator.UNCOUNTED, entry.value());
    }

    private Holder holder(String key, Entry entry) {
        return JsonFormat.mapper().readValue(content(key, entry), Holder.class);
    }

    private byte[] signed(String key, Object value) {
        return authenticator.sign(key, ValueAuthenticator.UNCOUNTED, JsonRecord.json(value));
    }

    private Change epoch(String key, long epoch) {
        return new Change.Put(epochKey(key), signed(epochKey(key), epoch), 0);
    }

    private static String epochKey(String lock) {
        return EPOCHS + lock.substring(LOCKS.length());
    }

    /// The locks of the roles in one directory.
    final class Roles implements YieldingLocks {
        private final String directory;
        private final StateStore store;
        private final StateStore.EpochSource past;
        private final Map<Role, Guard.Holds> yieldRequests = new ConcurrentHashMap<>();

        Roles(String directory, StateStore store, StateStore.EpochSource past) {
            this.directory = directory;
            this.store = store;
            this.past = past;
        }

        private String key(Role role) {
            return LOCKS + directory + "/" + role.name().toLowerCase(Locale.ROOT);
        }

        @Override
        public HeldLock take(Role role, String what, String user, boolean yields)
                throws IOException {
            store.requireWritable();
            var key = key(role);
            // A cluster keeps its locks in its directory of records.
            var scope = directory.replaceFirst("/records$", "");
            var current = session.read(key);
            while (current.isEmpty()) {
                var last = session.readLatest(epochKey(key));
                long epoch;
                if (last.isPresent()) {
                    epoch =
                            Long.parseLong(
                                    new String(
                                            content(epochKey(key), last.get()),
                                            StandardCharsets.UTF_8));
                } else if (role == Role.OPERATION) {
                    epoch = past.highestEpoch();
                } else {
                    epoch = 0;
                }
                var mine = Holder.self(what, user, yields, epoch + 1);
                var unchanged =
                        new Guard.ModifiedAt(
                                epochKey(key), last.map(Entry::modRevision).orElse(0L));
                var revision =
                        create(
                                key,
                                signed(key, mine),
                                fences(scope),
                                List.of(unchanged),
                                List.of(epoch(key, mine.epoch())));
                if (revision.isPresent()) {
                    var lock =
                            new Held(
                                    key,
                                    mine,
                                    revision.getAsLong(),
                                    path -> path.startsWith(scope + "/"));
                    held.add(lock);
                    return lock;
                }
                current = session.readLatest(key);
            }
            throw LockManager.busy(LeaseLocks.this.holder(key, current.get()));
        }

        @Override
        public void requestYield(Role role, String what, String user) {
            if (waiter(role).isEmpty()) {
                var request =
                        new Guard.Holds(
                                key(role) + ".yield",
                                signed(key(role) + ".yield", Holder.self(what, user, false, 0)));
                create(request.key(), request.value(), List.of(), List.of(), List.of())
                        .ifPresent(_ -> yieldRequests.put(role, request));
            }
        }

        @Override
        public void withdrawYieldRequest(Role role) {
            Optional.ofNullable(yieldRequests.remove(role))
                    .ifPresent(request -> StateSession.cleanUp(() -> remove(request)));
        }

        @Override
        public Optional<Holder> waiter(Role role) {
            return read(key(role) + ".yield");
        }

        @Override
        public Optional<Holder> holder(Role role) {
            return read(key(role));
        }

        private Optional<Holder> read(String key) {
            return session.read(key).map(entry -> LeaseLocks.this.holder(key, entry));
        }
    }

    /// A lock that was handed out. The revision at which its key was created identifies it.
    final class Held implements LockManager.HeldLock {
        private final String key;
        private final long created;
        private final Predicate<String> fences;
        private volatile Holder mine;
        private boolean released;

        private Held(String key, Holder mine, long created, Predicate<String> fences) {
            this.key = key;
            this.mine = mine;
            this.created = created;
            this.fences = fences;
        }

        Guard guard() {
            return new Guard.CreatedAt(key, created);
        }

        @Override
        public long epoch() {
            return mine.epoch();
        }

        private boolean exists() {
            return session.readLatest(key)
                    .filter(entry -> entry.createRevision() == created)
                    .isPresent();
        }

        @Override
        public void check() {
            Shutdown.blockIfExiting();
            if (!exists()) {
                throw LockManager.lockLost();
            }
        }

        /// Returns whether the lock was held until it was closed, or false if it is still held.
        ///
        /// @throws OperatorException if it was lost
        private synchronized boolean releasedIfMissing() {
            if (!released) {
                check();
            }
            return released;
        }

        @Override
        public synchronized void raiseAbove(long seen) {
            var raised =
                    Holder.self(
                            mine.command(),
                            mine.user(),
                            mine.yields(),
                            Math.max(seen, epoch()) + 1);
            var value = signed(key, raised);
            long lease = session.readLatest(key).orElseThrow(LockManager::lockLost).lease();
            try {
                session.commit(
                                List.of(guard()),
                                List.of(
                                        new Change.Put(key, value, lease),
                                        LeaseLocks.this.epoch(key, raised.epoch())))
                        .orElseThrow(LockManager::lockLost);
            } catch (OperatorException unknown) {
                abandoned.put(new Guard.Holds(key, value), CLEANUP_ROUNDS);
                throw unknown;
            }
            mine = raised;
        }

        @Override
        public void close() {
            if (!held.contains(this)) {
                return;
            }
            StateSession.cleanUp(beforeRelease);
            synchronized (this) {
                StateSession.cleanUp(
                        () -> released |= remove(new Guard.Holds(key, signed(key, mine))));
                held.remove(this);
            }
        }
    }
}

package dev.quorate.backup.store;

import dev.quorate.Deadline;
import dev.quorate.MonotonicClock;
import dev.quorate.manager.spec.value.StoreAddress;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/// Keeps the stores of a daemon's clusters open, with their connections and credentials. It caches
/// no object and no listing.
///
/// A store is opened again after a failed call, after [#reopen] and after an hour, so that changed
/// credentials and CAs take effect. The earlier store is closed when its last call has ended.
public final class KeptStores implements StoreOpener {
    private static final Duration LIFETIME = Duration.ofHours(1);

    private final StoreOpener stores;
    private final MonotonicClock clock;
    private final Map<Key, Shared> current = new HashMap<>();
    private final Map<String, UploadJournal> journals = new ConcurrentHashMap<>();

    /// Clusters share no store, so that one cannot use up the connections of another.
    record Key(String cluster, StoreAddress address, StoreSettings settings) {}

    /// An open store and the number of its users. Being the current store counts as one.
    static final class Shared {
        final BackupStore store;
        private final Deadline end;
        private final AtomicInteger users = new AtomicInteger(1);
        private volatile boolean failed;

        private Shared(BackupStore store, Deadline end) {
            this.store = store;
            this.end = end;
        }

        void failed() {
            failed = true;
        }

        void release() {
            if (users.decrementAndGet() == 0) {
                store.close();
            }
        }
    }

    public KeptStores(StoreOpener stores, MonotonicClock clock) {
        this.stores = stores;
        this.clock = clock;
    }

    @Override
    public BackupStore open(StoreAddress address, StoreSettings settings) {
        return stores.open(address, settings);
    }

    @Override
    public BackupStore openFor(String cluster, StoreAddress address, StoreSettings settings) {
        var key = new Key(cluster, address, settings);
        // Invalid settings fail here, as they do for any other store.
        acquire(key).release();
        return new KeptStore(this, key, uploads(cluster, address));
    }

    /// Returns the journal of this process's uploads to a cluster's repository.
    public UploadJournal uploads(String cluster, StoreAddress address) {
        return journals.computeIfAbsent(cluster + " " + address.id(), _ -> new UploadJournal());
    }

    /// Makes the next call to each store of a cluster open it again.
    public void reopen(String cluster) {
        retire(entry -> entry.getKey().cluster().equals(cluster));
    }

    /// Returns the current store. The caller releases it.
    Shared acquire(Key key) {
        retire(entry -> entry.getValue().failed || entry.getValue().end.expired());
        synchronized (current) {
            Shared kept = current.get(key);
            if (kept != null) {
                kept.users.incrementAndGet();
                return kept;
            }
        }
        // Opening may wait for a disk or a metadata service, which must not delay other clusters.
        var opened =
                new Shared(
                        stores.open(key.address(), key.settings()),
                        Deadline.after(LIFETIME, clock));
        synchronized (current) {
            if (current.putIfAbsent(key, opened) == null) {
                opened.users.incrementAndGet();
            }
        }
        return opened;
    }

    private void retire(Predicate<Map.Entry<Key, Shared>> which) {
        List<Shared> retired = new ArrayList<>();
        synchronized (current) {
            current.entrySet().stream()
                    .filter(which)
                    .map(Map.Entry::getValue)
                    .forEach(retired::add);
            current.values().removeAll(retired);
        }
        retired.forEach(Shared::release);
    }
}

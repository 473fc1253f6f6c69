package dev.quorate.manager.state.etcd;

import dev.quorate.Deadline;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.manager.etcd.grpc.PrefixClient;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/// A copy in memory of all keys, which a watch keeps current. It stays readable after the watch has
/// ended.
final class WatchedCopy {
    /// Sorts after every character of a key.
    static final String LAST = "\uffff";

    private final NavigableMap<String, Entry> entries;
    private long revision;
    private volatile boolean broken;
    private volatile Closeable watch = () -> {};

    private WatchedCopy(PrefixClient.Range range) {
        this.entries = range.entries();
        this.revision = range.revision();
    }

    static WatchedCopy load(PrefixClient client) throws EtcdException, InterruptedException {
        var range = client.range("", LAST, true);
        var copy = new WatchedCopy(range);
        copy.watch = client.watch(range.revision(), copy::apply, copy::markBroken);
        return copy;
    }

    private synchronized void apply(Map<String, Entry> changes) {
        changes.forEach((key, entry) -> {
            if (entry.version() == 0) {
                entries.remove(key);
            } else {
                entries.put(key, entry);
            }
            revision = Math.max(revision, entry.modRevision());
        });
        notifyAll();
    }

    private synchronized void markBroken() {
        broken = true;
        notifyAll();
    }

    boolean broken() {
        return broken;
    }

    /// Returns whether the copy has reached a revision before the timeout.
    synchronized boolean await(long wanted, Duration timeout) throws InterruptedException {
        var deadline = Deadline.after(timeout);
        while (revision < wanted && !broken && !deadline.expired()) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
        }
        return revision >= wanted;
    }

    synchronized NavigableMap<String, Entry> range(String from, String to) {
        return new TreeMap<>(entries.subMap(from, to));
    }

    synchronized SortedSet<String> names(String prefix) {
        return names(entries, prefix);
    }

    /// Returns the names directly below a prefix, without visiting the keys of subdirectories.
    static SortedSet<String> names(NavigableMap<String, ?> keys, String prefix) {
        var names = new TreeSet<String>();
        var key = keys.ceilingKey(prefix);
        while (key != null && key.startsWith(prefix)) {
            int slash = key.indexOf('/', prefix.length());
            names.add(key.substring(prefix.length(), slash < 0 ? key.length() : slash));
            key = keys.higherKey(slash < 0 ? key : key.substring(0, slash + 1) + LAST);
        }
        return names;
    }

    void close() {
        markBroken();
        try {
            watch.close();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }
}

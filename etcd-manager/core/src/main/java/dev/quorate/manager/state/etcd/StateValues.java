package dev.quorate.manager.state.etcd;

import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.manager.etcd.grpc.PrefixClient.Change;
import dev.quorate.manager.etcd.grpc.PrefixClient.Guard;
import dev.quorate.manager.state.StateStamp;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Reads and writes authenticated values in chunks: `data/KEY`, `data/KEY#00000001` and so on.
///
/// A chunk is signed for its counter, which depends on its creation revision. So a new chunk is
/// first created empty, and an empty chunk counts as missing.
record StateValues(StateSession session, LeaseLocks locks, ValueAuthenticator authenticator) {
    static final String DATA = "data/";

    /// An append rewrites the last chunk, and etcd keeps each version until it is compacted.
    private static final int APPEND_BYTES_MAX = 8 << 10;

    /// Returns the end of the range of a value's chunks.
    static String end(String key) {
        return DATA + key + "$";
    }

    static String chunk(String key, int index) {
        return index == 0 ? DATA + key : DATA + key + "#%08d".formatted(index);
    }

    /// @param latest whether to bypass this process's cache
    private NavigableMap<String, Entry> range(String from, String to, boolean latest) {
        return latest ? session.readLatest(from, to) : session.read(from, to);
    }

    static NavigableMap<String, Entry> written(NavigableMap<String, Entry> chunks) {
        var written = new TreeMap<>(chunks);
        written.values().removeIf(chunk -> chunk.value().length == 0);
        return written;
    }

    byte[] content(String chunk, Entry entry) {
        return authenticator.verify(chunk, ValueAuthenticator.counter(entry), entry.value());
    }

    private NavigableMap<String, Entry> complete(String key, NavigableMap<String, Entry> found) {
        var chunks = written(found);
        int index = 0;
        for (var name : chunks.keySet()) {
            if (!name.equals(chunk(key, index++))) {
                throw authenticator.refused(name, "it does not continue " + DATA + key);
            }
        }
        return chunks;
    }

    Optional<byte[]> read(String key, boolean latest) {
        var chunks = complete(key, range(DATA + key, end(key), latest));
        var value = new ByteArrayOutputStream();
        chunks.forEach((name, chunk) -> value.writeBytes(content(name, chunk)));
        return chunks.isEmpty() ? Optional.empty() : Optional.of(value.toByteArray());
    }

    /// Authenticates nothing, so that a forged value cannot prevent the listing of all clusters.
    StateStamp stamp(String key) {
        var chunks = written(session.read(DATA + key, end(key))).values();
        return chunks.isEmpty()
                ? StateStamp.MISSING
                : new StateStamp(
                        chunks.stream()
                                .mapToLong(chunk ->
                                        Math.max(
                                                0,
                                                chunk.value().length
                                                        - ValueAuthenticator.HEADER_BYTES))
                                .sum(),
                        chunks.stream().mapToLong(Entry::modRevision).max().orElseThrow());
    }

    /// Signs the values of the changes, and applies them in one transaction.
    void commit(List<LeaseLocks.Held> fences, List<Change> changes) {
        var latest = false;
        while (!tryCommit(fences, changes, latest)) {
            latest = true;
        }
    }

    /// @return false if a key has changed since it was read
    private boolean tryCommit(List<LeaseLocks.Held> fences, List<Change> changes, boolean latest) {
        var guards = new ArrayList<Guard>();
        var signed = new ArrayList<Change>();
        for (var change : changes) {
            if (change instanceof Change.Put(var key, var content, var _)) {
                var before = range(key, key + "\0", latest).get(key);
                if (!put(key, Optional.ofNullable(before), content, fences, guards, signed)) {
                    return false;
                }
            } else {
                signed.add(change);
            }
        }
        return locks.commit(fences, guards, signed).isPresent();
    }

    /// Adds a signed put to a transaction, with the guard that keeps its counter valid.
    ///
    /// @return false if the key was missing, and another process has created it
    private boolean put(
            String key,
            Optional<Entry> before,
            byte[] content,
            List<LeaseLocks.Held> fences,
            List<Guard> guards,
            List<Change> changes) {
        long modified =
                before.isPresent()
                        ? before.get().modRevision()
                        : locks.commit(
                                        fences,
                                        List.of(new Guard.CreatedAt(key, 0)),
                                        List.of(new Change.Put(key, new byte[0], 0)))
                                .orElse(0);
        long counter = before.map(ValueAuthenticator::counter).orElse(modified + 1) + 1;
        guards.add(new Guard.ModifiedAt(key, modified));
        changes.add(new Change.Put(key, authenticator.sign(key, counter, content), 0));
        return modified != 0;
    }

    /// @return false if the value has changed since its chunks were read
    boolean tryAppend(String key, String line, List<LeaseLocks.Held> fences, boolean latest) {
        var found = range(DATA + key, end(key), latest);
        var chunks = complete(key, found);
        var guards = new ArrayList<Guard>();
        var target = chunk(key, chunks.size());
        var content = new ByteArrayOutputStream();
        if (!chunks.isEmpty()) {
            for (var known : List.of(chunks.firstEntry(), chunks.lastEntry())) {
                guards.add(new Guard.ModifiedAt(known.getKey(), known.getValue().modRevision()));
            }
            var last = content(chunks.lastKey(), chunks.lastEntry().getValue());
            if (last.length < APPEND_BYTES_MAX && !found.containsKey(target)) {
                guards.add(new Guard.CreatedAt(target, 0));
                target = chunks.lastKey();
                content.writeBytes(last);
            }
            if (last.length > 0 && last[last.length - 1] != '\n') {
                content.write('\n');
            }
        }
        content.writeBytes((line + "\n").getBytes(StandardCharsets.UTF_8));
        var changes = new ArrayList<Change>();
        var before = Optional.ofNullable(found.get(target));
        return put(target, before, content.toByteArray(), fences, guards, changes)
                && locks.commit(fences, guards, changes).isPresent();
    }
}

package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;

import java.io.Closeable;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/// Reads, changes and watches the keys below one prefix. Keys are relative to the prefix, and
/// ranges exclude their end. Reads are linearizable.
public final class PrefixClient implements AutoCloseable {
    private static final int PAGE_VALUES = 256;
    private static final long PAGE_KEYS = 16_384;

    private final KeyValueClient connection;
    private final String prefix;

    /// Takes ownership of the connection.
    public PrefixClient(KeyValueClient connection, String prefix) {
        this.connection = connection;
        this.prefix = prefix;
    }

    /// The keys of a range at one revision.
    public record Range(long revision, NavigableMap<String, Entry> entries) {}

    /// A condition of a transaction. The revisions of a missing key are 0.
    public sealed interface Guard {
        record CreatedAt(String key, long revision) implements Guard {}

        record ModifiedAt(String key, long revision) implements Guard {}

        record Holds(String key, byte[] value) implements Guard {}
    }

    /// A part of a transaction.
    public sealed interface Change {
        /// @param lease 0 for a permanent key
        record Put(String key, byte[] value, long lease) implements Change {}

        record Delete(String from, String to) implements Change {}
    }

    /// Reads a range in pages. For each page, etcd counts all remaining keys of the range. After
    /// the first page, values are therefore read in short ranges, whose keys are listed first.
    ///
    /// @param values false to leave the values empty
    public Range range(String from, String to, boolean values)
            throws EtcdException, InterruptedException {
        var entries = new TreeMap<String, Entry>();
        var page = page(from, to, 0, values);
        long revision = page.getHeader().getRevision();
        page.getKvs().forEach(pair -> entries.put(name(pair), Entry.of(pair)));
        while (page.isMore()) {
            page = page(name(page.getKvs().getLast()) + "\0", to, revision, false);
            for (var keys :
                    page.getKvs().stream().gather(Gatherers.windowFixed(PAGE_VALUES)).toList()) {
                var end = name(keys.getLast()) + "\0";
                var pairs =
                        values ? page(name(keys.getFirst()), end, revision, true).getKvs() : keys;
                pairs.forEach(pair -> entries.put(name(pair), Entry.of(pair)));
            }
        }
        return new Range(revision, entries);
    }

    private GetResponse page(String from, String to, long revision, boolean values)
            throws EtcdException, InterruptedException {
        var option =
                GetOption.builder()
                        .withRange(key(to))
                        .withRevision(revision)
                        .withKeysOnly(!values)
                        .withLimit(values ? PAGE_VALUES : PAGE_KEYS)
                        .build();
        return connection.await(
                "read", () -> connection.client().getKVClient().get(key(from), option));
    }

    /// Runs a transaction.
    ///
    /// @return its revision; 0 if it had nothing to change; empty if a guard failed
    public OptionalLong commit(List<Guard> guards, List<Change> changes)
            throws EtcdException, InterruptedException {
        var conditions = guards.stream().map(this::condition).toArray(Cmp[]::new);
        var operations = changes.stream().map(this::operation).toArray(Op[]::new);
        var response =
                connection.await(
                        "write",
                        () ->
                                connection
                                        .client()
                                        .getKVClient()
                                        .txn()
                                        .If(conditions)
                                        .Then(operations)
                                        .commit());
        if (!response.isSucceeded()) {
            return OptionalLong.empty();
        }
        var changed =
                !response.getPutResponses().isEmpty()
                        || response.getDeleteResponses().stream()
                                .anyMatch(one -> one.getDeleted() > 0);
        return OptionalLong.of(changed ? response.getHeader().getRevision() : 0);
    }

    private Cmp condition(Guard guard) {
        return switch (guard) {
            case Guard.CreatedAt(var key, var revision) ->
                    new Cmp(key(key), Cmp.Op.EQUAL, CmpTarget.createRevision(revision));
            case Guard.ModifiedAt(var key, var revision) ->
                    new Cmp(key(key), Cmp.Op.EQUAL, CmpTarget.modRevision(revision));
            case Guard.Holds(var key, var value) ->
                    new Cmp(key(key), Cmp.Op.EQUAL, CmpTarget.value(ByteSequence.from(value)));
        };
    }

    private Op operation(Change change) {
        return switch (change) {
            case Change.Put(var key, var value, var lease) ->
                    Op.put(
                            key(key),
                            ByteSequence.from(value),
                            PutOption.builder().withLeaseId(lease).build());
            case Change.Delete(var from, var to) ->
                    Op.delete(key(from), DeleteOption.builder().withRange(key(to)).build());
        };
    }

    /// Reports all changes after a revision, in whole transactions.
    ///
    /// @param changes receives each key's last entry; a deleted key has version 0
    /// @param broken runs if changes may have been missed, for example after a compaction
    public Closeable watch(long after, Consumer<Map<String, Entry>> changes, Runnable broken) {
        var option =
                WatchOption.builder()
                        .isPrefix(true)
                        .withRevision(after + 1)
                        .withRequireLeader(true)
                        .build();
        return connection
                .client()
                .getWatchClient()
                .watch(
                        key(""),
                        option,
                        response -> {
                            var entries = new HashMap<String, Entry>();
                            response.getEvents()
                                    .forEach(event ->
                                            entries.put(
                                                    name(event.getKeyValue()),
                                                    Entry.of(event.getKeyValue())));
                            changes.accept(entries);
                        },
                        _ -> broken.run(),
                        broken);
    }

    public long grantLease(Duration ttl) throws EtcdException, InterruptedException {
        return connection.grantLease(ttl);
    }

    public long renewLease(long lease, Duration timeout)
            throws EtcdException, InterruptedException {
        return connection
                .await(
                        "lease renewal",
                        timeout,
                        () -> connection.client().getLeaseClient().keepAliveOnce(lease))
                .getTTL();
    }

    public void revokeLease(long lease) throws EtcdException, InterruptedException {
        connection.revokeLease(lease);
    }

    private ByteSequence key(String name) {
        return ByteSequence.from(prefix + name, StandardCharsets.UTF_8);
    }

    private String name(KeyValue pair) {
        return pair.getKey().toString(StandardCharsets.UTF_8).substring(prefix.length());
    }

    @Override
    public void close() {
        connection.close();
    }
}

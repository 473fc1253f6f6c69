package dev.quorate.tests.local.snapshots;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.CompactOption;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.grpc.netty.GrpcSslContexts;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/// Applies seeded random changes to a member that has no other writers: puts, key and range
/// deletions, transactions, lease grants and revocations, and compactions.
public final class RandomChanges implements AutoCloseable {
    private static final int KEYS = 60;
    private static final int VALUE_BYTES_MAX = 3_000;
    private static final int OPERATIONS_MAX = 12;
    private static final int LEASES_MAX = 5;
    private static final long LEASE_SECONDS = 3_600;
    private static final long DEADLINE_SECONDS = 30;
    private static final ByteSequence ALL = bytes("\0");

    private final Random random;
    private final Client client;
    private final KV keys;
    private final List<Long> leases = new ArrayList<>();
    private long revision = 1;
    private long compactRevision;
    private long lastTombstone;

    private RandomChanges(Random random, Client client) {
        this.random = random;
        this.client = client;
        this.keys = client.getKVClient();
    }

    public static RandomChanges of(Endpoint endpoint, ClientCredentials tls, long seed)
            throws IOException {
        var client =
                Client.builder()
                        .endpoints("https://" + endpoint)
                        .sslContext(
                                GrpcSslContexts.forClient()
                                        .trustManager(tls.caFile().orElseThrow().toFile())
                                        .keyManager(
                                                tls.client().orElseThrow().certFile().toFile(),
                                                tls.client().orElseThrow().keyFile().toFile())
                                        .build())
                        .build();
        return new RandomChanges(new Random(seed), client);
    }

    /// Returns the revision of the last change.
    public long revision() {
        return revision;
    }

    /// Returns the compact revision, or 0 if the member was never compacted.
    public long compactRevision() {
        return compactRevision;
    }

    /// Applies one change.
    public void next() throws InterruptedException {
        switch (random.nextInt(20)) {
            case 0, 1, 2, 3, 4, 5, 6, 7 -> put();
            case 8, 9, 10 -> delete(key(), DeleteOption.DEFAULT);
            case 11, 12 -> deleteRange();
            case 13, 14, 15, 16 -> transaction();
            case 17, 18 -> lease();
            default -> compact();
        }
    }

    private void put() throws InterruptedException {
        revision = await(keys.put(key(), value(), lease(random))).getHeader().getRevision();
    }

    private PutOption lease(Random chosen) {
        return leases.isEmpty() || chosen.nextInt(3) > 0
                ? PutOption.DEFAULT
                : PutOption.builder()
                        .withLeaseId(leases.get(chosen.nextInt(leases.size())))
                        .build();
    }

    private void delete(ByteSequence key, DeleteOption option) throws InterruptedException {
        var deleted = await(keys.delete(key, option));
        revision = deleted.getHeader().getRevision();
        if (deleted.getDeleted() > 0) {
            lastTombstone = revision;
        }
    }

    /// Deletes a few adjacent keys, or occasionally all keys.
    private void deleteRange() throws InterruptedException {
        var first = random.nextInt(KEYS);
        if (random.nextInt(6) == 0) {
            delete(ALL, DeleteOption.builder().withRange(ALL).build());
        } else {
            var end = key(first + random.nextInt(1, 10));
            delete(key(first), DeleteOption.builder().withRange(end).build());
        }
    }

    /// Uses distinct keys, because etcd rejects a transaction that changes a key twice.
    private void transaction() throws InterruptedException {
        var numbers = new ArrayList<>(IntStream.range(0, KEYS).boxed().toList());
        Collections.shuffle(numbers, random);
        var operations =
                numbers.stream()
                        .limit(random.nextInt(2, OPERATIONS_MAX + 1))
                        .map(number ->
                                random.nextInt(4) == 0
                                        ? Op.delete(key(number), DeleteOption.DEFAULT)
                                        : Op.put(key(number), value(), lease(random)))
                        .toArray(Op[]::new);
        var done = await(keys.txn().Then(operations).commit());
        revision = done.getHeader().getRevision();
        if (done.getDeleteResponses().stream().anyMatch(deleted -> deleted.getDeleted() > 0)) {
            lastTombstone = revision;
        }
    }

    /// Grants or revokes a lease. Revoking deletes the attached keys.
    private void lease() throws InterruptedException {
        if (leases.size() < LEASES_MAX && random.nextInt(3) > 0) {
            leases.add(await(client.getLeaseClient().grant(LEASE_SECONDS)).getID());
        } else if (!leases.isEmpty()) {
            var lease = leases.remove(random.nextInt(leases.size()));
            var before = revision;
            revision = await(client.getLeaseClient().revoke(lease)).getHeader().getRevision();
            if (revision > before) {
                lastTombstone = revision;
            }
        }
    }

    /// Compacts, half of the time at the last tombstone, and waits for the compaction to finish.
    private void compact() throws InterruptedException {
        var at =
                lastTombstone > compactRevision && random.nextBoolean()
                        ? lastTombstone
                        : random.nextLong(compactRevision, revision + 1);
        if (at > compactRevision) {
            await(keys.compact(at, CompactOption.builder().withCompactPhysical(true).build()));
            compactRevision = at;
        }
    }

    private ByteSequence key() {
        return key(random.nextInt(KEYS));
    }

    private static ByteSequence key(int number) {
        return bytes("key/%03d".formatted(number));
    }

    private ByteSequence value() {
        var value = new byte[random.nextInt(VALUE_BYTES_MAX)];
        random.nextBytes(value);
        return ByteSequence.from(value);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private static <T> T await(CompletableFuture<T> pending) throws InterruptedException {
        try {
            return pending.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IllegalStateException("a change failed", failed);
        }
    }

    @Override
    public void close() {
        client.close();
    }
}

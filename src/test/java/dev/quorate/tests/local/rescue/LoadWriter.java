package dev.quorate.tests.local.rescue;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;

import dev.quorate.manager.etcd.proto.CompactionRequest;
import dev.quorate.manager.etcd.proto.Compare;
import dev.quorate.manager.etcd.proto.DeleteRangeRequest;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.PutRequest;
import dev.quorate.manager.etcd.proto.RangeRequest;
import dev.quorate.manager.etcd.proto.RequestOp;
import dev.quorate.manager.etcd.proto.TxnRequest;

import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.grpc.Channel;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Writes to a cluster in rounds of concurrent requests, either as the Kubernetes API server does
/// or with a mix of unguarded requests.
final class LoadWriter {
    /// Matches the start of a value. No two values have the same number.
    static final Pattern STAMP = Pattern.compile("stamp-\\d{8}");

    static final int ROUND = 50;

    private static final int CHANGING_KEYS = 3_000;
    private static final List<String> RESOURCES =
            List.of("pods", "secrets", "configmaps", "events");

    private final Channel channel;
    private final KeyHistory history;
    private final Workload workload;
    private final boolean kubernetes;
    private final Random random = new Random(1);
    private final Deque<Long> leases = new ArrayDeque<>();
    private int stamps;
    private int rounds;
    private long nextCompaction;

    LoadWriter(Channel channel, KeyHistory history, Workload workload) {
        this.channel = channel;
        this.history = history;
        this.workload = workload;
        this.kubernetes = workload != Workload.YOUNG && workload != Workload.MIXED;
    }

    /// Creates keys that never change again.
    void createConstantKeys(int count) throws Exception {
        for (var i = 0; i < count; i += ROUND) {
            finish(
                    Stream.iterate(CHANGING_KEYS + i, n -> n + 1)
                            .limit(ROUND)
                            .map(this::key)
                            .map(key -> guarded(key, 0, put(key, 0)))
                            .toList());
        }
    }

    /// Changes keys, and regularly replaces a lease and compacts.
    void write(int requests) throws Exception {
        for (var i = 0; i < requests; i += ROUND, rounds++) {
            if (rounds % 8 == 0) {
                replaceLease();
            }
            if (rounds % 20 == 19) {
                compact();
            }
            finish(startRound());
        }
    }

    /// Fills one log file with transactions that fail, which leaves the database small.
    void fillLogFile() throws Exception {
        var bytes = new byte[1_000_000];
        random.nextBytes(bytes);
        var large = put(key(0), 0).toBuilder();
        large.getRequestPutBuilder().setValue(ByteString.copyFrom(bytes));
        for (var i = 0; i < 16; i++) {
            finish(Stream.generate(() -> guarded(key(0), 1, large.build())).limit(4).toList());
        }
    }

    /// Sends one round of requests without waiting for the responses.
    List<Future<?>> startRound() {
        return startRound(true);
    }

    /// Sends the round that the kill interrupts. A workload that retries its conflicts has none in
    /// this round, because the kill could come before the retry.
    List<Future<?>> startLastRound() {
        return startRound(workload == Workload.CONFLICTS);
    }

    private List<Future<?>> startRound(boolean conflicts) {
        var pending = new ArrayList<Future<?>>();
        random.ints(0, CHANGING_KEYS)
                .distinct()
                .limit(ROUND)
                .boxed()
                .toList()
                .forEach(n ->
                        pending.addAll(
                                kubernetes
                                        ? kubernetesRequests(key(n), conflicts)
                                        : List.of(mixedRequest(n))));
        return pending;
    }

    void finish(List<? extends Future<?>> pending) throws Exception {
        for (var response : pending) {
            response.get(1, TimeUnit.MINUTES);
        }
        history.awaitRevision(
                kv().range(RangeRequest.newBuilder().setKey(KeyHistory.ALL_KEYS).build())
                        .get()
                        .getHeader()
                        .getRevision());
    }

    private List<Future<?>> kubernetesRequests(String key, boolean conflicts) {
        var current = history.latest(key);
        var lease = key.startsWith("/registry/events/") ? leases.getLast() : 0;
        var choice = random.nextInt(100);
        if (conflicts && choice < 8 && current.getVersion() > 0) {
            // A conflict: the key exists already, or another client has updated it.
            var conflict =
                    guarded(
                            key,
                            current.getVersion() == 1 ? 0 : current.getCreateRevision(),
                            put(key, lease));
            return workload == Workload.CONFLICTS
                    ? List.of(conflict)
                    : List.of(conflict, guarded(key, current.getModRevision(), put(key, lease)));
        }
        return List.of(
                guarded(
                        key,
                        current.getModRevision(),
                        choice < 25 && current.getVersion() > 0
                                ? delete(key, "")
                                : put(key, lease)));
    }

    private Future<?> mixedRequest(int n) {
        var key = key(n);
        var other = key((n + 1 + random.nextInt(100)) % CHANGING_KEYS);
        var compare = Compare.newBuilder().setKey(copyFromUtf8(key));
        var txn = TxnRequest.newBuilder();
        return switch (random.nextInt(20)) {
            case 0, 1 -> kv().deleteRange(delete(key, "").getRequestDeleteRange());
            case 2 ->
                    kv().deleteRange(
                                    delete(key, key(Math.min(n + 4, CHANGING_KEYS)))
                                            .getRequestDeleteRange());
            case 3, 4 -> kv().put(put(key, leases.getLast()).getRequestPut());
            case 5, 6 -> kv().txn(txn.addSuccess(put(key, 0)).addSuccess(put(other, 0)).build());
            case 7, 8 ->
                    kv().txn(
                                    txn.addCompare(
                                                    compare.setTarget(Compare.CompareTarget.VERSION)
                                                            .setResult(
                                                                    Compare.CompareResult.GREATER)
                                                            .setVersion(1))
                                            .addSuccess(delete(key, ""))
                                            .addSuccess(put(other, 0))
                                            .addFailure(put(key, 0))
                                            .build());
            case 9 ->
                    kv().txn(
                                    txn.addCompare(
                                                    compare.setTarget(Compare.CompareTarget.VALUE)
                                                            .setValue(
                                                                    history.latest(key).getValue()))
                                            .addSuccess(put(key, 0))
                                            .addFailure(delete(other, ""))
                                            .build());
            default -> kv().put(put(key, 0).getRequestPut());
        };
    }

    /// The TTL is so long that no lease expires during a test.
    private void replaceLease() {
        var stub = LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
        leases.add(stub.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(86_400).build()).getID());
        if (leases.size() > 4) {
            history.awaitRevision(
                    stub.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(leases.remove()).build())
                            .getHeader()
                            .getRevision());
        }
    }

    /// Compacts to the revision of the previous call, as `compact.go` of the API server does.
    private void compact() throws Exception {
        var key = "compact_rev_key";
        var compare =
                Compare.newBuilder()
                        .setKey(copyFromUtf8(key))
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setVersion(history.latest(key).getVersion());
        var put =
                PutRequest.newBuilder()
                        .setKey(copyFromUtf8(key))
                        .setValue(copyFromUtf8(Long.toString(nextCompaction)));
        finish(
                List.of(
                        kv().txn(
                                        TxnRequest.newBuilder()
                                                .addCompare(compare)
                                                .addSuccess(
                                                        RequestOp.newBuilder().setRequestPut(put))
                                                .addFailure(get(key))
                                                .build())));
        if (nextCompaction > 0) {
            kv().compact(
                            CompactionRequest.newBuilder()
                                    .setRevision(nextCompaction)
                                    .setPhysical(true)
                                    .build())
                    .get();
        }
        nextCompaction = history.revision();
    }

    private Future<?> guarded(String key, long modRevision, RequestOp change) {
        var compare =
                Compare.newBuilder()
                        .setKey(copyFromUtf8(key))
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(modRevision);
        var txn = TxnRequest.newBuilder().addCompare(compare).addSuccess(change);
        return kv().txn((modRevision == 0 ? txn : txn.addFailure(get(key))).build());
    }

    private String key(int n) {
        return kubernetes
                ? "/registry/%s/team-%d/object-%d".formatted(RESOURCES.get(n % 4), n % 7, n)
                : "/app/%05d".formatted(n);
    }

    /// One value in 50 is larger than a page.
    private RequestOp put(String key, long lease) {
        var value = new StringBuilder("stamp-%08d".formatted(stamps++));
        random.ints(random.nextInt(50) == 0 ? 6_000 : random.nextInt(100, 900), 'a', 'z')
                .forEach(value::appendCodePoint);
        return RequestOp.newBuilder()
                .setRequestPut(
                        PutRequest.newBuilder()
                                .setKey(copyFromUtf8(key))
                                .setValue(copyFromUtf8(value.toString()))
                                .setLease(lease))
                .build();
    }

    private static RequestOp delete(String key, String end) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(copyFromUtf8(key))
                                .setRangeEnd(copyFromUtf8(end)))
                .build();
    }

    private static RequestOp get(String key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(copyFromUtf8(key)))
                .build();
    }

    private KVGrpc.KVFutureStub kv() {
        return KVGrpc.newFutureStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(1, TimeUnit.MINUTES);
    }
}

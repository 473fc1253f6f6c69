package dev.quorate.tests.bench;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/// Simulates a busy Kubernetes cluster: many writers update the status of the same pods as fast as
/// the member allows. `PodWrites COUNT` sends COUNT puts to the cluster that the `ETCDCTL_*`
/// variables identify.
public final class PodWrites implements AutoCloseable {
    /// The number of puts per transaction.
    public static final int OPERATIONS = 100;

    /// The number of writers used for the published comparison.
    private static final int WRITERS = 128;

    static final int HOT_KEYS = 20_000;
    private static final int VALUE_BYTES = 256;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final Client client;

    private PodWrites(Client client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws Exception {
        try (var writes = fromEnvironment()) {
            writes.put(Integer.parseInt(arguments[0]));
        }
    }

    /// Connects to the cluster that the `ETCDCTL_*` variables identify.
    static PodWrites fromEnvironment() throws Exception {
        var tls =
                ClientCredentials.mutualTls(
                        Path.of(System.getenv("ETCDCTL_CACERT")),
                        Path.of(System.getenv("ETCDCTL_CERT")),
                        Path.of(System.getenv("ETCDCTL_KEY")));
        var address = URI.create(System.getenv("ETCDCTL_ENDPOINTS"));
        return to(new Endpoint(address.getHost(), address.getPort()), tls);
    }

    public static PodWrites to(Endpoint endpoint, ClientCredentials tls) throws Exception {
        return new PodWrites(
                Client.builder()
                        .endpoints("https://" + endpoint)
                        .sslContext(builder ->
                                builder.trustManager(tls.caFile().orElseThrow().toFile())
                                        .keyManager(
                                                tls.client().orElseThrow().certFile().toFile(),
                                                tls.client().orElseThrow().keyFile().toFile()))
                        .waitForReady(false)
                        .build());
    }

    /// Sends single puts, one per revision.
    void put(int count) throws Exception {
        load(count, (keys, number) -> await(keys.put(key(number), value(number))));
    }

    /// Sends transactions of [#OPERATIONS] puts.
    void transactions(int count) throws Exception {
        load(
                count,
                (_, number) -> {
                    var puts = new ArrayList<Op>();
                    for (int i = 0; i < OPERATIONS; i++) {
                        var event = number * OPERATIONS + i;
                        puts.add(Op.put(key(event), value(event), PutOption.DEFAULT));
                    }
                    commit(puts);
                });
    }

    /// Creates keys below a prefix, in transactions of [#OPERATIONS] puts.
    public void create(String prefix, int count) throws Exception {
        load(
                count / OPERATIONS,
                (_, number) -> {
                    var puts = new ArrayList<Op>();
                    for (int key = number * OPERATIONS; puts.size() < OPERATIONS; key++) {
                        puts.add(
                                Op.put(
                                        bytes(prefix + "default/workload-7d9f8c6b5d." + key),
                                        value(key),
                                        PutOption.DEFAULT));
                    }
                    commit(puts);
                });
    }

    /// Commits the puts in one transaction.
    public void commit(List<Op> puts) throws Exception {
        await(client.getKVClient().txn().Then(puts.toArray(Op[]::new)).commit());
    }

    /// Commits each change in its own revision, in any order.
    void commitEach(List<Op> changes) throws Exception {
        var calls = new ArrayList<Future<?>>();
        for (Op change : changes) {
            calls.add(client.getKVClient().txn().Then(change).commit());
        }
        for (Future<?> call : calls) {
            await(call);
        }
    }

    /// One request of a writer.
    private interface Write {
        void write(KV keys, int number) throws Exception;
    }

    private void load(int calls, Write write) throws Exception {
        var next = new AtomicInteger();
        var keys = client.getKVClient();
        Callable<Boolean> writer =
                () -> {
                    for (int call = next.getAndIncrement();
                            call < calls;
                            call = next.getAndIncrement()) {
                        write.write(keys, call);
                    }
                    return true;
                };
        try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var done : writers.invokeAll(Collections.nCopies(WRITERS, writer))) {
                done.get();
            }
        }
    }

    private static <T> T await(Future<T> call)
            throws InterruptedException, ExecutionException, TimeoutException {
        return call.get(CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /// Spreads the writes deterministically over the hot keys.
    private static ByteSequence key(int number) {
        var hot = Math.floorMod(number * 2_654_435_761L, HOT_KEYS);
        return bytes("/registry/pods/default/workload-%06d".formatted(hot));
    }

    private static ByteSequence value(int number) {
        var text =
                "{\"kind\":\"Pod\",\"uid\":\"%016x\",\"phase\":\"Running\"}"
                        .formatted(number * 31L);
        return bytes(text.repeat(1 + VALUE_BYTES / text.length()).substring(0, VALUE_BYTES));
    }

    public static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        client.close();
    }
}

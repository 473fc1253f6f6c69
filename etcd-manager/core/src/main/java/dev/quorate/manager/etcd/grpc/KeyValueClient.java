package dev.quorate.manager.etcd.grpc;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.Waiting;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;

import java.io.Closeable;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Reads and writes keys through any reachable endpoint of a cluster. Reads are linearizable. Keys
/// are UTF-8 text and values are bytes.
///
/// Every call has a deadline. A failed write may still have been applied, unless the kind of
/// failure shows that etcd was never reached.
public final class KeyValueClient implements KeyClient {
    /// The lowest key when used as a range start, and "no limit" when used as a range end.
    private static final ByteSequence ZERO = ByteSequence.from(new byte[1]);

    private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);
    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration RETRY_FIRST = Duration.ofMillis(50);
    private static final Duration RETRY_MAX = Duration.ofSeconds(1);

    private final Client client;
    private final KV keys;
    private final PasswordLogin login;
    private final String where;
    private final Duration deadline;

    private KeyValueClient(Client client, PasswordLogin login, String where, Duration deadline) {
        this.login = login;
        this.client = client;
        this.keys = client.getKVClient();
        this.where = where;
        this.deadline = deadline;
    }

    /// @param endpoints at least one, all of the same cluster
    /// @param deadline for each call, including retries
    /// @throws EtcdException of kind `TLS_FILES` if the TLS files cannot be used
    public static KeyValueClient of(
            List<Endpoint> endpoints, ClientCredentials credentials, Duration deadline)
            throws EtcdException {
        if (endpoints.isEmpty()) {
            throw new EtcdException(EtcdException.Kind.UNREACHABLE, "no member can be reached");
        }
        var where = endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(","));
        // jetcd's own login reads the password once, and fails if authentication is disabled.
        var login = new PasswordLogin(credentials.login());
        var route = credentials.route(endpoints.getFirst());
        var direct = route.equals(endpoints.getFirst());
        var client =
                Client.builder()
                        .authority(direct ? null : endpoints.getFirst().toString())
                        // jetcd's `endpoints` does not escape the brackets of IPv6 addresses.
                        .target(
                                "ip:///"
                                        + (direct ? where : route.toString())
                                                .replace("[", "%5B")
                                                .replace("]", "%5D"))
                        .sslContext(credentials.tls() ? credentials.context() : null)
                        // By default, a call to a cluster that is down would wait forever.
                        .waitForReady(false)
                        .interceptor(new Deadlines(deadline), login)
                        .maxInboundMessageSize(ResponseLimit.USUAL_BYTES)
                        .keepaliveTime(KEEP_ALIVE)
                        .keepaliveTimeout(KEEP_ALIVE_TIMEOUT)
                        .build();
        return new KeyValueClient(client, login, where, deadline);
    }

    /// @return the revision at which the value was written
    public long put(String key, byte[] value) throws EtcdException, InterruptedException {
        var response = await("put " + key, () -> keys.put(bytes(key), ByteSequence.from(value)));
        return response.getHeader().getRevision();
    }

    /// @return whether the key existed
    public boolean delete(String key) throws EtcdException, InterruptedException {
        return await("delete " + key, () -> keys.delete(bytes(key))).getDeleted() > 0;
    }

    /// Deletes all keys with a prefix, and returns the revision afterward.
    public long deletePrefix(String prefix) throws EtcdException, InterruptedException {
        var option = DeleteOption.builder().isPrefix(true).build();
        return await("delete " + prefix, () -> keys.delete(bytes(prefix), option))
                .getHeader()
                .getRevision();
    }

    /// Counts all keys at a revision that has not been compacted.
    public long countAt(long revision) throws EtcdException, InterruptedException {
        var option = GetOption.builder().withCountOnly(true).withRange(ZERO).withRevision(revision);
        return await("count at " + revision, () -> keys.get(ZERO, option.build())).getCount();
    }

    /// Returns the first keys of the whole key space at a revision, without their values.
    public List<Entry> firstKeysAt(long revision, int limit)
            throws EtcdException, InterruptedException {
        var option =
                GetOption.builder()
                        .withKeysOnly(true)
                        .withRange(ZERO)
                        .withRevision(revision)
                        .withLimit(limit)
                        .build();
        return await("range read", () -> keys.get(ZERO, option)).getKvs().stream()
                .map(Entry::of)
                .toList();
    }

    /// A key with its value and metadata.
    ///
    /// @param version the number of puts since the key was created
    /// @param lease the key's lease, or 0
    public record Entry(
            byte[] key,
            byte[] value,
            long createRevision,
            long modRevision,
            long version,
            long lease) {
        static Entry of(KeyValue pair) {
            return new Entry(
                    pair.getKey().getBytes(),
                    pair.getValue().getBytes(),
                    pair.getCreateRevision(),
                    pair.getModRevision(),
                    pair.getVersion(),
                    pair.getLease());
        }
    }

    /// Looks up a binary key. Returns empty if it does not exist.
    public Optional<Entry> find(byte[] key) throws EtcdException, InterruptedException {
        return await("get", () -> keys.get(ByteSequence.from(key))).getKvs().stream()
                .findFirst()
                .map(Entry::of);
    }

    @Override
    public List<Optional<Value>> read(List<byte[]> names)
            throws EtcdException, InterruptedException {
        Op[] reads =
                names.stream()
                        .map(name -> Op.get(ByteSequence.from(name), GetOption.DEFAULT))
                        .toArray(Op[]::new);
        return await("get", () -> keys.txn().Then(reads).commit()).getGetResponses().stream()
                .map(response ->
                        response.getKvs().stream().findFirst().map(KeyValueClient::valueOf))
                .toList();
    }

    private static Value valueOf(KeyValue pair) {
        return new Value(pair.getValue().getBytes(), pair.getModRevision(), pair.getLease());
    }

    @Override
    public OptionalLong writeUnlessChanged(List<Write> writes)
            throws EtcdException, InterruptedException {
        var unchanged = new Cmp[writes.size()];
        var changes = new Op[writes.size()];
        for (int i = 0; i < changes.length; i++) {
            Write write = writes.get(i);
            var name = ByteSequence.from(write.key());
            unchanged[i] = new Cmp(name, Cmp.Op.EQUAL, CmpTarget.modRevision(write.modRevision()));
            if (write.value().isPresent()) {
                changes[i] =
                        Op.put(name, ByteSequence.from(write.value().get()), PutOption.DEFAULT);
            } else {
                changes[i] = Op.delete(name, DeleteOption.DEFAULT);
            }
        }
        var response = await("write", () -> keys.txn().If(unchanged).Then(changes).commit());
        return response.isSucceeded()
                ? OptionalLong.of(response.getHeader().getRevision())
                : OptionalLong.empty();
    }

    /// The revision of a put, and the mod revision that the key had before, or 0 if it did not
    /// exist.
    public record Replaced(long revision, long previousRevision) {}

    /// Writes a key that is deleted when the lease ends.
    public Replaced replace(String key, byte[] value, long lease)
            throws EtcdException, InterruptedException {
        var option = PutOption.builder().withLeaseId(lease).withPrevKV().build();
        var response =
                await("put " + key, () -> keys.put(bytes(key), ByteSequence.from(value), option));
        return new Replaced(
                response.getHeader().getRevision(),
                response.hasPrevKv() ? response.getPrevKv().getModRevision() : 0);
    }

    /// Returns the first keys with a prefix.
    public List<Entry> list(String prefix, int limit) throws EtcdException, InterruptedException {
        var option = GetOption.builder().isPrefix(true).withLimit(limit).build();
        return await("list " + prefix, () -> keys.get(bytes(prefix), option)).getKvs().stream()
                .map(Entry::of)
                .toList();
    }

    /// Passes the value of every put under a prefix to a consumer. The watch moves to another
    /// member if its member fails.
    public Closeable watch(String prefix, long fromRevision, Consumer<byte[]> values) {
        var option =
                WatchOption.builder()
                        .isPrefix(true)
                        .withRevision(fromRevision)
                        .withNoDelete(true)
                        .build();
        return client.getWatchClient()
                .watch(
                        bytes(prefix),
                        option,
                        response ->
                                response.getEvents()
                                        .forEach(event ->
                                                values.accept(
                                                        event.getKeyValue()
                                                                .getValue()
                                                                .getBytes())));
    }

    public long grantLease(Duration ttl) throws EtcdException, InterruptedException {
        return await("lease grant", () -> client.getLeaseClient().grant(ttl.toSeconds())).getID();
    }

    /// @return the new TTL in seconds
    public long renewLease(long lease) throws EtcdException, InterruptedException {
        return await("lease renewal", () -> client.getLeaseClient().keepAliveOnce(lease)).getTTL();
    }

    /// Deletes a lease and its keys.
    public void revokeLease(long lease) throws EtcdException, InterruptedException {
        await("lease revocation", () -> client.getLeaseClient().revoke(lease));
    }

    Client client() {
        return client;
    }

    <T> T await(String call, Supplier<CompletableFuture<T>> request)
            throws EtcdException, InterruptedException {
        return await(call, deadline, request);
    }

    <T> T await(String call, Duration timeout, Supplier<CompletableFuture<T>> request)
            throws EtcdException, InterruptedException {
        try (var _ = Waiting.on("etcd at " + where)) {
            return login.run(GrpcEtcd.within(timeout), () -> send(request, timeout));
        } catch (StatusException e) {
            throw GrpcFailures.of(where, call, timeout, e.getStatus(), e);
        }
    }

    /// Sends a request, and repeats it within the timeout while etcd asks for that.
    private static <T> T send(Supplier<CompletableFuture<T>> request, Duration timeout)
            throws StatusException, InterruptedException {
        var end = Deadline.after(timeout);
        var pauses = new Backoff(RETRY_FIRST, RETRY_MAX);
        while (true) {
            try {
                return await(request.get(), Duration.ofNanos(end.remainingNanos()));
            } catch (StatusException failed) {
                if (!GrpcFailures.asksForRetry(failed.getStatus())
                        || end.remainingNanos() < 2 * pauses.current().toNanos()) {
                    throw failed;
                }
                Deadline.pause(pauses.next());
            }
        }
    }

    private static <T> T await(CompletableFuture<T> pending, Duration timeout)
            throws StatusException, InterruptedException {
        try {
            return pending.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw Status.DEADLINE_EXCEEDED.withCause(e).asException();
        } catch (ExecutionException e) {
            throw Status.fromThrowable(e).asException();
        } finally {
            pending.cancel(true);
        }
    }

    private static ByteSequence bytes(String key) {
        return ByteSequence.from(key, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        client.close();
    }

    /// Adds a deadline to each call. jetcd sets none, so a call to a frozen member would continue
    /// after the caller gave up.
    private record Deadlines(Duration deadline) implements ClientInterceptor {
        @Override
        public <RequestT, ResponseT> ClientCall<RequestT, ResponseT> interceptCall(
                MethodDescriptor<RequestT, ResponseT> method, CallOptions options, Channel next) {
            var watch = method.getFullMethodName().endsWith("/Watch");
            return next.newCall(
                    method,
                    watch
                            ? options
                            : options.withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS));
        }
    }
}

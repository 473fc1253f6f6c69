package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Writes at a fixed rate and records every acknowledged write. Each write has a unique key and
/// value and is sent once, to one endpoint. An unacknowledged write may or may not have been
/// applied, unless the client was denied access.
public final class RecordingWriter implements AutoCloseable {
    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final Duration PROGRESS_DEADLINE = Duration.ofMinutes(2);
    private static final int PER_SECOND = 25;
    private static final int IN_FLIGHT_MAX = 256;
    private static final JsonMapper JSON = new JsonMapper();

    private final String prefix = "writer/" + UUID.randomUUID() + "/";
    private final ClientCredentials tls;
    private final Map<Endpoint, KeyValueClient> connections = new HashMap<>();
    private final Map<String, Acknowledged> acknowledged = new ConcurrentHashMap<>();
    private final Map<String, String> refused = new ConcurrentHashMap<>();
    private final AtomicInteger unknown = new AtomicInteger();
    private final AtomicLong lastAcknowledged = new AtomicLong();
    private final AtomicLong longestGap = new AtomicLong();
    private final AtomicInteger next = new AtomicInteger();
    private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    private volatile List<Endpoint> endpoints;

    /// A write that etcd acknowledged.
    private record Acknowledged(String value, long revision) {}

    private RecordingWriter(List<Endpoint> endpoints, ClientCredentials tls) {
        this.endpoints = List.copyOf(endpoints);
        this.tls = tls;
    }

    /// Starts writing to the cluster's current members.
    public static RecordingWriter to(CreatedCluster cluster)
            throws IOException, InterruptedException {
        return to(cluster, cluster.tls());
    }

    /// Starts writing as another client than Quorate.
    public static RecordingWriter to(CreatedCluster cluster, ClientCredentials tls) {
        return to(cluster.endpoints(), tls);
    }

    public static RecordingWriter to(List<Endpoint> endpoints, ClientCredentials tls) {
        var writer = new RecordingWriter(endpoints, tls);
        var _ =
                writer.clock.scheduleAtFixedRate(
                        writer::startWrite, 0, 1_000_000 / PER_SECOND, TimeUnit.MICROSECONDS);
        writer.awaitProgress();
        return writer;
    }

    /// Sends further writes to these endpoints. The writer does not discover new members.
    public void redirect(List<Endpoint> members) {
        endpoints = List.copyOf(members);
    }

    /// Returns the keys of all acknowledged writes.
    public List<String> keys() {
        return List.copyOf(acknowledged.keySet());
    }

    /// Returns the revision of each acknowledged write by its key.
    public Map<String, Long> revisions() {
        var revisions = new HashMap<String, Long>();
        acknowledged.forEach((key, write) -> revisions.put(key, write.revision()));
        return revisions;
    }

    /// Drops all connections. New ones read the TLS files again and have no backoff.
    public void reconnect() {
        synchronized (connections) {
            connections.values().forEach(KeyValueClient::close);
            connections.clear();
        }
    }

    public int acknowledged() {
        return acknowledged.size();
    }

    /// Returns the longest time between two acknowledged writes.
    public Duration longestGap() {
        return Duration.ofNanos(longestGap.get());
    }

    public int unknown() {
        return unknown.get();
    }

    /// Waits for more acknowledged writes, which shows that the cluster is available.
    public void awaitProgress() {
        var before = acknowledged();
        Awaitility.await("further acknowledged writes")
                .atMost(PROGRESS_DEADLINE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> acknowledged() >= before + PER_SECOND / 2);
    }

    private void startWrite() {
        if (inFlight.tryAcquire()) {
            var number = next.getAndIncrement();
            Thread.ofVirtual().start(() -> write(number));
        }
    }

    private void write(int number) {
        var key = prefix + number;
        var value = number + "-" + UUID.randomUUID();
        var members = endpoints;
        try {
            var revision =
                    connection(members.get(number % members.size()))
                            .put(key, value.getBytes(StandardCharsets.UTF_8));
            acknowledged.put(key, new Acknowledged(value, revision));
            var now = System.nanoTime();
            var before =
                    lastAcknowledged.getAndUpdate(last -> last == 0 ? now : Math.max(last, now));
            longestGap.accumulateAndGet(before == 0 ? 0 : now - before, Math::max);
        } catch (EtcdException failed) {
            if (failed.kind().concernsTls() || failed.kind() == EtcdException.Kind.DENIED) {
                refused.put(key, value);
            } else {
                unknown.incrementAndGet();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            inFlight.release();
        }
    }

    /// Returns the cached connection to an endpoint. Connecting is expensive.
    private KeyValueClient connection(Endpoint endpoint) throws EtcdException {
        synchronized (connections) {
            var known = connections.get(endpoint);
            if (known != null) {
                return known;
            }
            var made = KeyValueClient.of(List.of(endpoint), tls, DEADLINE);
            connections.put(endpoint, made);
            return made;
        }
    }

    /// Stops writing and reads everything back with a linearizable read.
    ///
    /// @throws AssertionError if an acknowledged write is missing or has a different value or
    ///   revision, or if a denied write is present
    public void verifyAllPresent(CreatedCluster cluster) throws IOException, InterruptedException {
        stop();
        assertThat(acknowledged).as("acknowledged writes").isNotEmpty();
        assertThat(losses(cluster)).as("of %d acknowledged writes", acknowledged()).isEmpty();
    }

    /// Describes each difference between the acknowledged writes and the cluster's data.
    public List<String> losses(CreatedCluster cluster) throws IOException, InterruptedException {
        var serving =
                Awaitility.await("a healthy member")
                        .atMost(PROGRESS_DEADLINE)
                        .pollInSameThread()
                        .pollDelay(Duration.ZERO)
                        .until(() -> serving(cluster), Optional::isPresent)
                        .orElseThrow();
        return losses(cluster.etcdctl(serving, "get", "--prefix", prefix, "-w", "json"));
    }

    /// Describes each difference between the acknowledged writes and the output of `etcdctl get
    /// --prefix writer/ -w json`.
    public List<String> losses(String json) {
        var found = parse(json);
        var losses = new ArrayList<String>();
        acknowledged.forEach((key, expected) -> {
            var actual = found.get(key);
            if (actual == null) {
                losses.add("%s of revision %d is missing".formatted(key, expected.revision()));
            } else if (!actual.equals(expected)) {
                losses.add("%s is %s, expected %s".formatted(key, actual, expected));
            }
        });
        refused.keySet().stream()
                .filter(found::containsKey)
                .forEach(key -> losses.add(key + " is present but was denied"));
        return losses;
    }

    private static Map<String, Acknowledged> parse(String json) {
        var answer = JSON.readTree(json);
        var found = new HashMap<String, Acknowledged>();
        for (var pair : answer.path("kvs")) {
            found.put(
                    text(pair.path("key")),
                    new Acknowledged(text(pair.path("value")), pair.path("mod_revision").asLong()));
        }
        return found;
    }

    private static Optional<Endpoint> serving(CreatedCluster cluster)
            throws IOException, InterruptedException {
        return CreatedCluster.members(cluster.status())
                .filter(member -> member.path("state").asString().equals("healthy"))
                .map(CreatedCluster::endpoint)
                .findFirst();
    }

    private static String text(JsonNode base64) {
        return new String(Base64.getDecoder().decode(base64.stringValue()), StandardCharsets.UTF_8);
    }

    /// Stops writing and waits for writes in progress.
    public void stop() throws InterruptedException {
        clock.shutdownNow();
        assertThat(clock.awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        if (inFlight.tryAcquire(IN_FLIGHT_MAX, 2 * DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            inFlight.release(IN_FLIGHT_MAX);
        }
    }

    @Override
    public void close() {
        clock.shutdownNow();
        synchronized (connections) {
            connections.values().forEach(KeyValueClient::close);
        }
    }
}

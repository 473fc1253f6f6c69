package dev.quorate.tests.local.gameday;

import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.support.RecordingWriter;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// The cluster's client. It has its own certificate, writes to every host all the time, and knows
/// the revision of each acknowledged write.
final class RealApplication extends Application {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final List<Endpoint> endpoints;
    private final ClientCredentials tls;
    private final RecordingWriter writer;
    private final Map<String, Long> written = new HashMap<>();

    /// @param certificate the directory that `certs issue` wrote
    RealApplication(Site site, Path certificate) {
        endpoints = site.hosts().stream().map(site::endpoint).toList();
        tls =
                ClientCredentials.mutualTls(
                        certificate.resolve("ca.pem"),
                        certificate.resolve("cert.pem"),
                        certificate.resolve("key.pem"));
        writer = RecordingWriter.to(endpoints, tls);
    }

    /// Reconnects, with the current certificate, and waits for more acknowledged writes.
    @Override
    public void awaitProgress() {
        writer.reconnect();
        writer.awaitProgress();
    }

    /// Writes to each host that serves now, so that any later replacement of its data is noticed.
    @Override
    public void writeWherePossible() throws InterruptedException {
        writer.reconnect();
        writeTo(endpoints);
    }

    /// Writes to each of these hosts, and returns the last acknowledged revision, or 0.
    @Override
    public long writeTo(List<Endpoint> hosts) throws InterruptedException {
        long revision = 0;
        for (var endpoint : hosts) {
            try (var client = KeyValueClient.of(List.of(endpoint), tls, Duration.ofSeconds(1))) {
                revision = Math.max(revision, put(client, new byte[1]));
            } catch (EtcdException _) {
                // Only acknowledged writes count.
            }
        }
        return revision;
    }

    @Override
    public void write(byte[] value) throws EtcdException, InterruptedException {
        try (var client = KeyValueClient.of(endpoints, tls, DEADLINE)) {
            put(client, value);
        }
    }

    private long put(KeyValueClient client, byte[] value)
            throws EtcdException, InterruptedException {
        var key = "direct/" + UUID.randomUUID();
        long revision = client.put(key, value);
        written.put(key, revision);
        return revision;
    }

    @Override
    public Map<String, Long> acknowledged() {
        var all = new HashMap<>(written);
        all.putAll(writer.revisions());
        return all;
    }

    private Map<String, Long> read() throws EtcdException, InterruptedException {
        var present = new HashMap<String, Long>();
        try (var client = KeyValueClient.of(endpoints, tls, DEADLINE)) {
            for (var prefix : List.of("writer/", "direct/")) {
                client.list(prefix, 0)
                        .forEach(entry ->
                                present.put(
                                        new String(entry.key(), StandardCharsets.UTF_8),
                                        entry.modRevision()));
            }
        }
        return present;
    }

    @Override
    public void close() {
        writer.close();
    }

    @Override
    public Map<String, Long> present() {
        return await("a linearizable read")
                .atMost(DEADLINE)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreException(EtcdException.class)
                .until(this::read, _ -> true);
    }

    @Override
    public void compact() throws EtcdException, InterruptedException {
        try (var etcd = new GrpcEtcd(tls)) {
            for (Endpoint endpoint : endpoints) {
                if (etcd.probe(endpoint, DEADLINE).linearizable()) {
                    etcd.maintain(endpoint, new Etcd.Maintenance.Compact(revision()), DEADLINE);
                    return;
                }
            }
        }
        throw new AssertionError("no member serves");
    }
}

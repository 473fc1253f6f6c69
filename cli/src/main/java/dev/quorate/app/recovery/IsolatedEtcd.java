package dev.quorate.app.recovery;

import dev.quorate.Await;
import dev.quorate.Text;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Turns a copy of a member's data into a snapshot, by running etcd on it with
/// `--force-new-cluster`. etcd then replays the committed part of its log and drops the rest.
///
/// The copy has the IDs of a real member. It listens on loopback and has its own CAs, so it can
/// reach no peer and no client can reach it.
///
/// @param directory has the copy in `data/member`
record IsolatedEtcd(EtcdBinaries binaries, Path directory) {
    /// Kills etcd when standard input closes, so that it ends even if this process is killed.
    private static final String SUPERVISE =
            "exec 3<&0; (read -r line <&3; kill -9 $$) & exec \"$@\"";

    private static final String LOOPBACK = "127.0.0.1";
    private static final Duration START_MAX = Duration.ofMinutes(5);
    private static final Duration CALL_MAX = Duration.ofMinutes(1);
    private static final Duration PROBE_MAX = Duration.ofSeconds(2);
    private static final Duration VALIDITY = Duration.ofDays(1);

    /// Writes the snapshot, and returns the member's status just before it.
    EndpointProbe.Status snapshotTo(Path file) throws IOException, InterruptedException {
        var now = Instant.now();
        var pki =
                ClusterPki.create(
                        directory.resolve("pki"),
                        "recovery",
                        new ClusterPki.Validity(VALIDITY, VALIDITY),
                        now);
        // With authentication enabled, only root may take a snapshot.
        pki.issueClient(ClusterPki.OWN_CLIENT, "root", VALIDITY, now);
        var command =
                new ArrayList<>(
                        List.of(
                                "/bin/sh",
                                "-c",
                                SUPERVISE,
                                "sh",
                                binaries.verified(EtcdBinary.ETCD).toString()));
        command.addAll(
                pki.issueMember("recovery", List.of(AlternativeName.parse(LOOPBACK)), VALIDITY, now)
                        .etcdFlags());
        command.addAll(
                List.of(
                        "--name=recovery",
                        "--force-new-cluster",
                        "--data-dir=" + directory.resolve("data"),
                        "--quota-backend-bytes=-1"));
        Endpoint endpoint;
        try (var client = freePort();
                var peer = freePort()) {
            endpoint = new Endpoint(LOOPBACK, client.getLocalPort());
            List.of("--listen-client-urls=", "--advertise-client-urls=")
                    .forEach(flag -> command.add(flag + url(client)));
            List.of("--listen-peer-urls=", "--initial-advertise-peer-urls=")
                    .forEach(flag -> command.add(flag + url(peer)));
        }
        var log = directory.resolve("etcd.log");
        var builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().clear();
        var process = builder.start();
        try (var etcd = new GrpcEtcd(Cluster.tls(pki));
                var out = Channels.newOutputStream(DurableFiles.create(file))) {
            var deadline = System.nanoTime() + START_MAX.toNanos();
            while (true) {
                var probe = etcd.probe(endpoint, PROBE_MAX);
                // The status of an earlier probe may predate the replay.
                var status =
                        probe.linearizable()
                                ? etcd.probe(endpoint, CALL_MAX).status()
                                : probe.status().filter(_ -> false);
                if (status.isPresent()) {
                    etcd.snapshot(endpoint, out, CALL_MAX);
                    return status.get();
                }
                if (Await.until(Duration.ofMillis(100), () -> !process.isAlive())) {
                    var lines =
                            HostFacts.logLines(
                                    new String(Files.readAllBytes(log), StandardCharsets.UTF_8));
                    throw new IOException(
                            "etcd exited with code %d: %s"
                                    .formatted(
                                            process.exitValue(),
                                            FailureClassifier.classify(lines).evidence()));
                }
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "etcd did not start within %s: %s"
                                    .formatted(Text.duration(START_MAX), probe.problem()));
                }
            }
        } catch (EtcdException failed) {
            throw new IOException("cannot take a snapshot: " + failed.getMessage(), failed);
        } finally {
            process.getOutputStream().close();
            process.waitFor();
        }
    }

    private static ServerSocket freePort() throws IOException {
        return new ServerSocket(0, 1, InetAddress.ofLiteral(LOOPBACK));
    }

    private static String url(ServerSocket socket) {
        return "https://%s:%d".formatted(LOOPBACK, socket.getLocalPort());
    }
}

package dev.quorate.tests.bench;

import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.SystemdEtcd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Measures the repair of an emptied member of an adopted cluster, and how long the other members'
/// clients wait.
final class ReplaceBench {
    private ReplaceBench() {}

    /// @param arguments the size of the large database in MiB
    public static void main(String[] arguments) throws Exception {
        long mebibytes = arguments.length > 0 ? Long.parseLong(arguments[0]) : 1024;
        var quorate = Quorate.forTheClass();
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION)) {
            etcd.adopt(quorate);
            Path files = quorate.stateRoot().resolve("client");
            etcd.copyCertificate(files);
            var tls =
                    ClientCredentials.mutualTls(
                            files.resolve("ca.pem"),
                            files.resolve("cert.pem"),
                            files.resolve("key.pem"));
            measure(quorate, etcd, tls, "small database (goal 30s)");
            try (var writes = PodWrites.to(endpoint(etcd, 2), tls)) {
                Filler.fill(writes, mebibytes, "words");
            }
            measure(quorate, etcd, tls, mebibytes + " MiB (goal 180s for 1024 MiB)");
        } finally {
            quorate.remove();
        }
    }

    private static Endpoint endpoint(SystemdEtcd etcd, int node) {
        return new Endpoint(etcd.hosts().host(node).address(), 2379);
    }

    private static void measure(
            Quorate quorate, SystemdEtcd etcd, ClientCredentials tls, String label)
            throws Exception {
        quorate.succeed("cluster", "leader", "move", "h2", "-c", "prod");
        etcd.wipe(etcd.hosts().host(1));
        try (var leader = RecordingWriter.to(List.of(endpoint(etcd, 2)), tls);
                var follower = RecordingWriter.to(List.of(endpoint(etcd, 3)), tls)) {
            var watch = Stopwatch.start();
            System.out.print(
                    quorate.start("member", "replace", "h1", "-c", "prod", "--yes")
                            .await(Duration.ofHours(1))
                            .expect(0)
                            .err());
            Duration took = watch.elapsed();
            follower.awaitProgress();
            System.out.printf(
                    "member replace, %s: %s; longest wait of a client %s on the leader and %s on"
                            + " the follower (goal: one election, 1s to 2s)%n",
                    label,
                    Text.seconds(took),
                    Text.seconds(leader.longestGap()),
                    Text.seconds(follower.longestGap()));
        }
    }
}

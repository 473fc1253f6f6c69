package dev.quorate.tests.bench;

import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/// Measures how long writes stall while a three-member cluster changes its etcd version and its
/// CAs. `UpgradeBench RUNS` exits with 1 if any gap is longer than one election.
final class UpgradeBench {
    /// An election starts one to two election timeouts (1s each) after the last heartbeat.
    private static final Duration ELECTION_MAX = Duration.ofSeconds(2);

    private static final List<String> VERSIONS =
            List.of("3.4.23", "3.5.35", "3.6.16", "3.7.3", "3.6.16", "3.5.35");

    private UpgradeBench() {}

    public static void main(String[] arguments) throws Exception {
        var worst = Duration.ZERO;
        System.out.printf("%-20s %9s %9s%n", "", "took s", "gap s");
        for (var run = 0; run < Integer.parseInt(arguments[0]); run++) {
            var gap = measureChain();
            worst = gap.compareTo(worst) > 0 ? gap : worst;
        }
        var met = worst.compareTo(ELECTION_MAX) <= 0;
        System.out.printf(
                "Goal: no write gap longer than an election (%ds): %s%n",
                ELECTION_MAX.toSeconds(), met ? "met" : "MISSED");
        if (!met) {
            System.exit(1);
        }
    }

    /// Returns the longest gap.
    private static Duration measureChain() throws Exception {
        var gaps = new ArrayList<Duration>();
        var quorate = Quorate.forTheClass();
        try {
            var cluster = quorate.create("upgrade", 3, VERSIONS.getFirst());
            for (var i = 1; i < VERSIONS.size(); i++) {
                gaps.add(
                        measure(
                                VERSIONS.get(i - 1) + " to " + VERSIONS.get(i),
                                cluster,
                                cluster.tls(),
                                "cluster upgrade %s -c upgrade --yes".formatted(VERSIONS.get(i))));
            }
            gaps.add(
                    measure(
                            "rotate-ca start",
                            cluster,
                            cluster.tls(),
                            "certs rotate-ca start -c upgrade --yes"));
            var out = quorate.stateRoot().resolve("client");
            quorate.succeed(
                    "certs", "issue", "client", "-c", "upgrade", "--to-dir", out.toString());
            var client =
                    ClientCredentials.mutualTls(
                            out.resolve("ca.pem"), out.resolve("cert.pem"), out.resolve("key.pem"));
            gaps.add(
                    measure(
                            "rotate-ca finish",
                            cluster,
                            client,
                            "certs rotate-ca finish -c upgrade --confirm upgrade"));
        } finally {
            quorate.remove();
        }
        return Collections.max(gaps);
    }

    private static Duration measure(
            String label, CreatedCluster cluster, ClientCredentials client, String command)
            throws Exception {
        try (var writer = RecordingWriter.to(cluster, client)) {
            var begun = System.nanoTime();
            cluster.quorate().succeed(command.split(" "));
            var took = System.nanoTime() - begun;
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
            System.out.printf(
                    Locale.ROOT,
                    "%-20s %9.2f %9.2f%n",
                    label,
                    took / 1e9,
                    writer.longestGap().toNanos() / 1e9);
            return writer.longestGap();
        }
    }
}

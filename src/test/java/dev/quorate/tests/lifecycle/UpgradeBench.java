package dev.quorate.tests.lifecycle;

import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RecordingWriter;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Measures how long writes stall while a three-member cluster changes its etcd version.
/// `UpgradeBench RUNS` exits with 1 if any gap is longer than one election.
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
        var worst = Duration.ZERO;
        var quorate = Quorate.forTheClass();
        try {
            var cluster = quorate.create("upgrade", 3, VERSIONS.getFirst());
            for (var i = 1; i < VERSIONS.size(); i++) {
                try (var writer = RecordingWriter.to(cluster)) {
                    var begun = System.nanoTime();
                    quorate.succeed(
                            "cluster", "upgrade", VERSIONS.get(i), "-c", cluster.name(), "--yes");
                    var took = System.nanoTime() - begun;
                    writer.awaitProgress();
                    writer.verifyAllPresent(cluster);
                    var gap = writer.longestGap();
                    System.out.printf(
                            Locale.ROOT,
                            "%-20s %9.2f %9.2f%n",
                            VERSIONS.get(i - 1) + " to " + VERSIONS.get(i),
                            took / 1e9,
                            gap.toNanos() / 1e9);
                    worst = gap.compareTo(worst) > 0 ? gap : worst;
                }
            }
        } finally {
            quorate.remove();
        }
        return worst;
    }
}

package dev.quorate.tests.bench;

import dev.quorate.Text;
import dev.quorate.tests.support.BusyProcessors;
import dev.quorate.tests.support.Quorate;

import java.time.Duration;

/// Runs `cluster status` 50 times on busy processors. Exits with 1 if it reports a false problem.
final class StatusBench {
    private static final int RUNS = 50;

    private StatusBench() {}

    public static void main(String[] arguments) throws Exception {
        var quorate = Quorate.forTheClass();
        var wrong = 0;
        try {
            quorate.create("prod", 3, "3.6.16");
            try (var _ = BusyProcessors.start()) {
                var begun = System.nanoTime();
                for (var run = 0; run < RUNS; run++) {
                    var status = quorate.start("cluster", "status").await();
                    if (status.exitCode() != 0) {
                        wrong++;
                        System.out.println(status.out());
                    }
                }
                System.out.printf(
                        "%d of %d runs were not HEALTHY (goal 0); %s per run%n",
                        wrong,
                        RUNS,
                        Text.seconds(Duration.ofNanos((System.nanoTime() - begun) / RUNS)));
            }
        } finally {
            quorate.remove();
        }
        System.exit(wrong == 0 ? 0 : 1);
    }
}

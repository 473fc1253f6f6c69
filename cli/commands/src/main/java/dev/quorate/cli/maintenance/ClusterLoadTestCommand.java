package dev.quorate.cli.maintenance;

import dev.quorate.Failure;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.maintenance.LoadTestResult;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.spec.value.ByteSize;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/// Implements `quorate cluster loadtest`.
@Command(
        name = "loadtest",
        description = {
            "Measure throughput and latency under a Kubernetes-like load",
            "Sends puts, gets and lists at a fixed rate and watches the changes, under a key prefix"
                + " of its own that is deleted afterward. Exits with 3 if the cluster is too slow"
                + " or requests fail, and with 13 if an acknowledged write is lost."
        },
        footer = {
            "  quorate cluster loadtest -c prod",
            "  quorate cluster loadtest -c prod --rate 2000 --duration 1m --yes",
            "  quorate cluster loadtest -c staging --failover"
        })
public final class ClusterLoadTestCommand extends ChangeCommand {
    @Mixin private ClusterArgument option;

    @Option(
            names = "--duration",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "How long to send requests, from 1s to 1h (default: 30s).")
    private Duration duration = Duration.ofSeconds(30);

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Requests per second, from 10 to 20000; half are puts (default: 500).")
    private int rate = 500;

    @Option(
            names = "--failover",
            description =
                    "Restart the leader during the test. Not available for an adopted cluster.")
    private boolean failover;

    @Option(
            names = "--quota",
            paramLabel = "SIZE",
            description = "The database quota of an adopted cluster (default: 2GiB, as in etcd).")
    private String quota = "2GiB";

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Confirm by repeating the cluster's name. Required for an adopted cluster.")
    private @Nullable String confirm;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (rate < 10
                || rate > 20_000
                || duration.toSeconds() < 1
                || duration.toSeconds() > 3_600) {
            throw usageError("--rate must be from 10 to 20000, and --duration from 1s to 1h");
        }
        var quotaBytes = quotaBytes();
        var terminal = terminal();
        var service = services().loadTests();
        try (var cluster =
                failover
                        ? clusters().openManaged(option.required())
                        : clusters().open(option.required())) {
            switch (cluster) {
                case ManagedCluster _ ->
                        givenOptions().refuse("applies only to an adopted cluster", "--quota");
                case AdoptedCluster _ -> {}
            }
            if (failover) {
                awaitReady(cluster);
            }
            Clusters.requireNotDestroyed(cluster);
            var plan = service.plan(cluster, rate, duration, failover, quotaBytes);
            terminal.note(
                    "Plan: send %s requests per second for %s to keys under %s"
                            .formatted(Text.number(rate), Text.duration(duration), plan.prefix()));
            terminal.note(
                    "  The writes add about %s of history to the database and the archive."
                            .formatted(Text.size(plan.growthBytes())));
            plan.stoppedLeader()
                    .ifPresent(leader ->
                            terminal.note(
                                    "  The leader (now %s) is restarted after %s."
                                            .formatted(
                                                    leader, Text.duration(duration.dividedBy(3)))));
            if (change.dryRun) {
                terminal.print(
                        plan,
                        output.format,
                        _ -> terminal.data("Would run the load test. Nothing was changed."));
                return ExitCode.DONE;
            }
            boolean byName =
                    switch (cluster) {
                        case ManagedCluster _ -> confirm != null;
                        case AdoptedCluster _ -> true;
                    };
            if (byName) {
                terminal.confirmByName(
                        change,
                        confirm,
                        cluster.name(),
                        "This writes to cluster \"%s\", which Quorate does not manage, and slows down its clients."
                                .formatted(cluster.name()));
            } else {
                terminal.confirm(change, "Run the load test");
            }
            var result = service.run(cluster, plan, change.timeouts(), caller(), terminal);
            terminal.print(result, output.format, this::print);
            if (result.lostWrites() > 0) {
                return Failure.MISMATCH.exitCode();
            }
            return result.passed() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private long quotaBytes() {
        try {
            return ByteSize.parse(quota).bytes();
        } catch (IllegalArgumentException malformed) {
            throw usageError("Invalid value for option '--quota': " + malformed.getMessage());
        }
    }

    private void print(LoadTestResult result) {
        var terminal = terminal();
        terminal.data(
                "Verdict     "
                        + (result.passed()
                                ? "PASSED"
                                : "FAILED: " + String.join("\n            ", result.problems())));
        terminal.data(
                "Throughput  %s of %s requests per second, for %s"
                        .formatted(
                                Text.number(result.achievedRate()),
                                Text.number(result.targetRate()),
                                Text.seconds(result.took())));
        terminal.data(
                "Writes      %s acknowledged, %s lost, longest gap %s"
                        .formatted(
                                Text.number(result.operations().getFirst().succeeded()),
                                Text.number(result.lostWrites()),
                                Text.seconds(result.longestWriteGap())));
        result.stoppedLeader()
                .ifPresent(leader -> terminal.data("Failover    restarted leader " + leader));
        result.firstError()
                .ifPresent(error -> terminal.data("Error       " + Text.printable(error.text())));
        terminal.data("");
        var table = new Table("OPERATION", "SUCCEEDED", "FAILED", "P50", "P90", "P99", "MAX");
        for (var each : result.operations()) {
            table.row(
                    each.operation(),
                    Text.number(each.succeeded()),
                    Text.number(each.failed()),
                    millis(each.p50Millis()),
                    millis(each.p90Millis()),
                    millis(each.p99Millis()),
                    millis(each.maxMillis()));
        }
        terminal.data(table);
    }

    private static String millis(double millis) {
        return String.format(Locale.ROOT, "%.1fms", millis);
    }
}

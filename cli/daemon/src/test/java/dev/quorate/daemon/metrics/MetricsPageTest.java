package dev.quorate.daemon.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Checks that the metrics reference matches the metrics endpoint.
class MetricsPageTest {
    private static final Path PAGE = Checkout.file("docs/reference/metrics.md");
    private static final Pattern ROW =
            Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| (.*?) \\| (.*) \\|$");
    private static final Pattern CODE = Pattern.compile("`(\\w+)`");
    private static final Pattern HELP = Pattern.compile("(?m)^# HELP (\\w+) (.*)$");
    private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\w+) (\\w+)$");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{([^}]*)})? ");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");
    private static final Pattern NAME = Pattern.compile("\\b(quorate|process)_[a-z_]+\\b");

    @TempDir Path root;

    /// The description of one metric.
    ///
    /// @param labels without a histogram's `le`
    private record Description(String type, Set<String> labels, String help) {}

    @Test
    void documentsExactlyTheServedMetrics() throws Exception {
        var served = served(scraped());
        var documented = documented();

        assertThat(served.keySet()).hasSizeGreaterThan(40);
        assertThat(documented).containsExactlyInAnyOrderEntriesOf(served);
    }

    @Test
    void alertRulesAndDashboardUseOnlyServedMetrics() throws IOException {
        var known = documented().keySet();
        var files = Checkout.file("cli/dist/src/monitoring");
        var rules =
                Files.readString(files.resolve("quorate.rules.yml"))
                        + Files.readString(files.resolve("grafana-dashboard.json"));

        assertThat(rules)
                .contains(
                        "alert: QuorateQuorumLost",
                        "expr: quorate_rpo_seconds > quorate_rpo_objective_seconds");
        Set<String> used =
                NAME.matcher(rules)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.toCollection(TreeSet::new));
        assertThat(used).hasSizeGreaterThan(8).isSubsetOf(known);
    }

    /// Scrapes a cluster that has a value for every metric.
    private String scraped() throws IOException, InterruptedException {
        var known = ClusterFixture.in(root, "dev").withBackup();
        Optional<Double> one = Optional.of(1.0);
        var member =
                new Performance.Measured(
                        "dev-1", new MemberFigures(one, one, one, one, one, one), Optional.empty());
        var growth =
                new Performance.Growth(
                        1, ClusterFixture.NOW, false, Optional.empty(), Optional.empty());
        var performance =
                new Performance(
                        ClusterFixture.NOW, List.of(member), Optional.empty(), Optional.of(growth));
        PerformanceReport.file(known.state())
                .write(new PerformanceReport(1, performance, List.of()));
        var metrics = new Metrics("1.2.3", InstantSource.fixed(ClusterFixture.NOW));
        metrics.heartbeat(true);
        metrics.notifications(() -> Map.of("command /bin/true", 1));
        metrics.archives(_ -> Optional.of(ClusterFixture.archive()));
        var collector = metrics.register(known.state());
        var backup = known.spec().backup();
        var copied =
                new BackupSettings(
                        backup.store(),
                        Optional.of(new StoreAddress.Directory(root.resolve("second"))),
                        backup.recipients(),
                        backup.encryptionDisabled(),
                        backup.escrow(),
                        backup.snapshots(),
                        backup.archive(),
                        backup.retention(),
                        backup.verification());
        StoreRequests.count(copied.secondary().orElseThrow(), StoreRequests.Kind.LIST);
        collector.observed(
                known.spec().withBackup(copied), known.healthyView(), Duration.ofMillis(20));
        collector.decided(ClusterFixture.decision("refused", "PAUSED"));
        collector.read(known.operations());
        collector.storeProbed(new StoreProbeResult(Optional.empty(), Optional.of(Duration.ZERO)));
        try (var server = Scrape.serve(metrics, root)) {
            return Scrape.get(server, "/metrics").body();
        }
    }

    private static Map<String, Description> documented() throws IOException {
        var descriptions = new TreeMap<String, Description>();
        ROW.matcher(Files.readString(PAGE))
                .results()
                .forEach(row ->
                        descriptions.put(
                                row.group(1),
                                new Description(
                                        row.group(2),
                                        CODE.matcher(row.group(3))
                                                .results()
                                                .map(label -> label.group(1))
                                                .collect(Collectors.toCollection(TreeSet::new)),
                                        row.group(4))));
        return descriptions;
    }

    private static Map<String, Description> served(String text) {
        var helpTexts =
                HELP.matcher(text)
                        .results()
                        .collect(Collectors.toMap(help -> help.group(1), help -> help.group(2)));
        var descriptions = new TreeMap<String, Description>();
        TYPE.matcher(text)
                .results()
                .forEach(type ->
                        descriptions.put(
                                type.group(1),
                                new Description(
                                        type.group(2),
                                        labels(text, type.group(1)),
                                        helpTexts.getOrDefault(type.group(1), ""))));
        return descriptions;
    }

    private static Set<String> labels(String text, String name) {
        return SAMPLE.matcher(text)
                .results()
                .filter(sample -> sample.group(1).matches(name + "(_bucket|_sum|_count)?"))
                .filter(sample -> sample.group(2) != null)
                .flatMap(sample -> LABEL.matcher(sample.group(2)).results())
                .map(label -> label.group(1))
                .filter(label -> !label.equals("le"))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}

package dev.quorate.tests.local.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Checkout;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.DebianPrograms;
import dev.quorate.tests.support.Quorate;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Debian's Prometheus and Alertmanager, on loopback.
final class MonitoringStack implements AutoCloseable {
    static final Path FILES = Checkout.file("cli/dist/src/monitoring");

    private final DebianPrograms programs = DebianPrograms.unpack();
    private final Path directory;
    private final String alertmanager = "127.0.0.1:" + TestPorts.free();
    private final String prometheus = "127.0.0.1:" + TestPorts.free();
    private final Map<String, Process> processes = new HashMap<>();
    private final long started = Instant.now().getEpochSecond();

    MonitoringStack(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
    }

    String alertmanagerUrl() {
        return "http://" + alertmanager;
    }

    /// Forwards the daemon's own alerts to `/direct`, and those of Prometheus to `/rules`. If it is
    /// running, it is replaced and forgets all alerts.
    void startAlertmanager(Receiver receiver) throws IOException {
        var stateRoot = Files.createTempDirectory(directory, "alertmanager");
        Files.writeString(
                stateRoot.resolve("config.yml"),
                """
                route:
                  receiver: rules
                  group_by: ['...']
                  group_wait: 0s
                  group_interval: 1s
                  routes: [{receiver: direct, matchers: ['condition != ""']}]
                receivers:
                  - {name: rules, webhook_configs: [{url: "%s"}]}
                  - {name: direct, webhook_configs: [{url: "%s"}]}
                """
                        .formatted(receiver.url("/rules"), receiver.url("/direct")));
        start(
                "prometheus-alertmanager",
                "--config.file=" + stateRoot.resolve("config.yml"),
                "--storage.path=" + stateRoot,
                "--cluster.listen-address=",
                "--web.listen-address=" + alertmanager);
    }

    /// Scrapes the daemon and the cluster `prod` as the guide describes. The rules fire sooner than
    /// the shipped ones, whose durations `promtool` tests.
    void startPrometheus(Quorate quorate, String daemon) throws IOException {
        var certs = directory.resolve("certs").toString();
        quorate.succeed("certs", "issue", "prometheus", "-c", "prod", "--to-dir", certs);
        var etcd =
                quorate.succeed(
                        "cluster",
                        "endpoints",
                        "prod",
                        "--format",
                        "prometheus",
                        "--cert-dir",
                        certs);
        for (var name : List.of("quorate.rules.yml", "etcd.rules.yml")) {
            Files.writeString(
                    directory.resolve(name),
                    Files.readString(FILES.resolve(name))
                            .replaceAll("for: (30s|1m)\n", "for: 1s\n"));
        }
        Files.writeString(
                directory.resolve("prometheus.yml"),
                """
                global: {scrape_interval: 2s, evaluation_interval: 1s}
                rule_files: ["*.rules.yml"]
                alerting: {alertmanagers: [{static_configs: [{targets: ["%s"]}]}]}
                %s
                  - job_name: quorate
                    static_configs: [{targets: ["%s"]}]
                """
                        .formatted(alertmanager, etcd.out(), daemon));
        start(
                "prometheus",
                "--config.file=" + directory.resolve("prometheus.yml"),
                "--storage.tsdb.path=" + directory.resolve("tsdb"),
                "--rules.alert.resend-delay=1s",
                "--web.listen-address=" + prometheus);
    }

    /// Returns the numbers that a query has had since this stack was created.
    List<String> values(String query) throws IOException {
        var url =
                "http://%s/api/v1/query_range?step=1&start=%d&end=%d&query=%s"
                        .formatted(
                                prometheus,
                                started,
                                Instant.now().getEpochSecond(),
                                URLEncoder.encode(query, UTF_8));
        return get(url).at("/data/result")
                .valueStream()
                .flatMap(series -> series.path("values").valueStream())
                .map(point -> point.path(1).asString())
                .filter(value -> !value.equals("NaN"))
                .toList();
    }

    /// Returns the alerts that Alertmanager considers active.
    JsonNode activeAlerts() throws IOException {
        return get(alertmanagerUrl() + "/api/v2/alerts");
    }

    private static JsonNode get(String url) throws IOException {
        try (var body = URI.create(url).toURL().openStream()) {
            return new JsonMapper().readTree(body);
        }
    }

    private void start(String program, String... arguments) throws IOException {
        stop(program);
        var builder =
                new ProcessBuilder(programs.root().resolve("usr/bin").resolve(program).toString());
        builder.command().addAll(List.of(arguments));
        processes.put(
                program,
                builder.directory(programs.root().toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve(program + ".log").toFile())
                        .start());
    }

    private void stop(String program) {
        var process = processes.remove(program);
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void close() {
        List.copyOf(processes.keySet()).forEach(this::stop);
    }
}

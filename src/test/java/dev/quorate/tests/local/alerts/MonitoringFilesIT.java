package dev.quorate.tests.local.alerts;

import static dev.quorate.tests.local.alerts.MonitoringStack.FILES;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.DebianPrograms;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Tests the alert rules and the Grafana dashboard that ship in the packages.
class MonitoringFilesIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    void everyRulePassesAPromtoolTest(String name) throws Exception {
        var tests = FILES.resolve(name + ".test.yml");

        assertThat(matches("alertname: (\\w+)\n", Files.readString(tests)))
                .isNotEmpty()
                .isEqualTo(matches("- alert: (\\w+)", rules(name)));
        DebianPrograms.unpack()
                .shell(directory, "promtool test rules '%s'".formatted(tests))
                .expect(0);
    }

    @Test
    void everyDashboardQueryAndEveryMetricOfTheEtcdRulesReturnsData() throws Exception {
        var dashboard = new JsonMapper().readTree(FILES.resolve("grafana-dashboard.json"));
        var queries = new ArrayList<>(dashboard.findValuesAsString("expr"));
        queries.replaceAll(query ->
                query.replace("$cluster", "prod")
                        .replace("$job", "etcd-prod")
                        .replace("$__rate_interval", "1m"));
        assertThat(queries).hasSizeGreaterThan(20);
        for (var variable : dashboard.at("/templating/list").findValuesAsString("query")) {
            if (!variable.equals("prometheus")) {
                queries.add(
                        variable.replaceFirst("label_values\\((\\w+), (\\w+)\\)", "$1{$2!=\"\"}"));
            }
        }
        queries.addAll(matches("\\b((?:etcd|grpc_server)_\\w+)", rules("etcd")));
        try (var stack = new MonitoringStack(directory)) {
            var cluster = quorate.create("prod", 3, "3.6.18");
            var endpoint = cluster.endpoints().getFirst();
            var spec = cluster.directory().resolve("cluster.yaml");
            Files.writeString(spec, Files.readString(spec) + "  objectives: {rpo: 1m}\n");
            quorate.succeed("backup", "now", "-c", "prod");
            quorate.succeed("dr", "drill", "-c", "prod");
            // Gives the cluster a condition.
            quorate.succeed("cluster", "pause", "prod", "--reason", "test", "--yes");
            var address = "127.0.0.1:" + TestPorts.free();
            quorate.start("daemon", "run", "--listen", address);
            stack.startPrometheus(quorate, address);

            for (var query : queries) {
                cluster.etcdctl(endpoint, "put", "key", "value");
                await(query)
                        .atMost(Receiver.DEADLINE)
                        .pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofSeconds(1))
                        .ignoreExceptions()
                        .until(() -> !stack.values(query).isEmpty());
            }
        }
    }

    private static String rules(String name) throws Exception {
        return Files.readString(FILES.resolve(name + ".rules.yml"));
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(each -> each.group(1)).toList();
    }
}

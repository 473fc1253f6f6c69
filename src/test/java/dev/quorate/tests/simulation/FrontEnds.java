package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.app.ResultJson;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Statement;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.web.Api;
import dev.quorate.web.Request;
import dev.quorate.web.Response;
import dev.quorate.web.pages.Pages;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Checks that the command line, the API and the dashboard say the same about a cluster.
final class FrontEnds {
    private static final String PAGE = "/clusters/" + Deployment.CLUSTER;

    private FrontEnds() {}

    /// Like [Story#expect], and then compares the front ends.
    static JsonNode expect(Story story, String health, String... reasons) throws Exception {
        JsonNode status = story.expect(health, reasons);
        compare(story);
        return status;
    }

    /// Asks each front end for the status, and returns the text of the cluster's page.
    static String compare(Story story) throws Exception {
        var page = new AtomicReference<>("");
        story.deployment.manager.runInProcess((model, services) -> {
            LiveStatus live = services.liveStatus(probe(services));
            ActivityService activity = services.activity(AgeIdentities.NONE);
            var pages = new Pages(live, activity, services.clock());
            page.set(text(pages.handle(get(PAGE))));
            String recovery = text(pages.handle(get(PAGE + "/recovery")));
            String overview = text(pages.handle(get("/")));
            ClusterStatus shown = live.cluster(Deployment.CLUSTER).status().orElseThrow();
            Response response = new Api(services, live, activity).handle(get("/api/v1" + PAGE));
            List<String> api = statements(ResultJson.mapper().readTree(response.body()));

            assertThat(comparable(commandLine(story, model)))
                    .contains(
                            api.stream()
                                    .filter(FrontEnds::isKnown)
                                    .map(FrontEnds::comparable)
                                    .toList());
            // A page is always served by a daemon, and says so.
            boolean daemonRuns = story.deployment.manager.daemon().isPresent();
            List<String> expected =
                    daemonRuns ? api : statements(ResultJson.mapper().valueToTree(shown));
            assertThat(comparable(page.get()))
                    .contains(expected.stream().map(FrontEnds::comparable).toList());
            Statement window = shown.statement(Statement.Topic.WINDOW);
            assertThat(recovery).contains(window.text());
            assertThat(overview).contains((window.value() + " " + window.detail()).strip());
        });
        return page.get();
    }

    private static List<String> statements(JsonNode status) {
        List<String> texts = status.path("statements").findValuesAsString("text");
        assertThat(texts).isNotEmpty();
        return texts;
    }

    /// The status of a healthy cluster leaves out what is unknown.
    private static boolean isKnown(String text) {
        return !text.matches("(earliest expiry )?unknown.*");
    }

    private static String commandLine(Story story, ModelPorts model) {
        return new InProcessCli(story.deployment.home(), model.program.clock(), Map.of())
                .execute(
                        _ -> "",
                        _ -> model.ports(),
                        new String[] {"cluster", "status", "-c", Deployment.CLUSTER, "-o", "wide"})
                .out();
    }

    /// Removes the layout, and the numbers that change from one probe to the next.
    private static String comparable(String text) {
        return text.replaceAll("([\\d.]+(ms|[smhd]))+\\b", "AGE ")
                .replaceAll("revision\\s+\\d+|[\\d.]+\\s+(B|[KM]iB)", "NUMBER")
                .replaceAll("\\s", "");
    }

    private static LiveStatus.Probes probe(Services services)
            throws IOException, InterruptedException {
        try (Cluster cluster = services.clusters().open(Deployment.CLUSTER)) {
            ClusterView view = cluster.observeForStatus(Cluster.STATUS_TIMEOUT);
            return new OneProbe(
                    new LiveStatus.Probe(
                            view,
                            CertificateValidity.read(cluster.spec(), cluster.pki(), view.at()),
                            new ClusterFacts.Checks(false, Optional.empty())));
        }
    }

    /// Stands in for the daemon's loop, which the model does not run.
    private record OneProbe(LiveStatus.Probe probe) implements LiveStatus.Probes {
        @Override
        public boolean standby() {
            return false;
        }

        @Override
        public Optional<LiveStatus.Probe> last(String cluster) {
            return Optional.of(probe);
        }

        @Override
        public Optional<Problem> failure(String cluster) {
            return Optional.empty();
        }
    }

    private static Request get(String path) {
        return new Request(path, Map.of(), Map.of());
    }

    private static String text(Response page) {
        return new String(page.body(), StandardCharsets.UTF_8)
                .replaceAll("<[^>]*>", " ")
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&amp;", "&")
                .replaceAll("\\s+", " ");
    }
}

package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/// Runs `quorate demo` from start to finish.
class DemoIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void restoresEveryAcknowledgedWriteInAtMost60Lines() throws Exception {
        var demo = quorate.run("demo").expect(0);

        var output = demo.out() + demo.err();
        assertThat(output.lines()).as(output).hasSizeLessThanOrEqualTo(60);
        assertThat(demo.out())
                .containsSubsequence(
                        "3 members are running",
                        "The daemon replaced demo-",
                        "It overwrote 1 key, deleted 2 and created 1",
                        "$ quorate revert -c demo --prefix config/ --revisions ",
                        "the junk is gone, and the later write is kept",
                        "$ quorate restore run -c demo --latest");
        var written =
                Pattern.compile("stopped after (\\d{3,}) acknowledged writes").matcher(output);
        assertThat(written.find()).as(output).isTrue();
        assertThat(demo.out().lines().toList().getLast())
                .isEqualTo(
                        "All %s acknowledged writes are in the restored cluster.",
                        written.group(1));
    }

    @Test
    void servesDashboardWithHistoryUntilInterrupted() throws Exception {
        var demo = quorate.start("demo", "--ui");
        assertThat(demo.awaitCondition(() -> demo.output().contains("Press Ctrl-C")))
                .as(demo.errors())
                .isTrue();
        var link = URI.create(find("(http://\\S+)", demo.output()));
        var stateRoot = Path.of(find("export QUORATE_HOME=(\\S+)", demo.output()));
        try (var browser = HttpClient.newHttpClient()) {
            assertThat(
                            browser.send(
                                            HttpRequest.newBuilder(link).build(),
                                            BodyHandlers.discarding())
                                    .statusCode())
                    .isLessThan(400);
            var token = new InProcessCli(stateRoot).succeed("ui", "--token").out().strip();
            for (var expected :
                    Map.of(
                                    "history",
                                    "repair",
                                    "timeline",
                                    "\"restored\"",
                                    "keys",
                                    "/heartbeats/",
                                    "deletion-plan",
                                    "--deleted /customers/eu/ --revisions ")
                            .entrySet()) {
                var request =
                        HttpRequest.newBuilder(
                                        link.resolve("/api/v1/clusters/demo/" + expected.getKey()))
                                .header("Authorization", "Bearer " + token)
                                .build();
                await().atMost(Duration.ofSeconds(60))
                        .pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() ->
                                assertThat(browser.send(request, BodyHandlers.ofString()).body())
                                        .contains(expected.getValue()));
            }
        } finally {
            ProcessHandle.of(demo.pid()).ifPresent(ProcessHandle::destroy);
            demo.await();
        }
        assertThat(demo.errors()).doesNotContain("error", "warning", "Exception");
        assertThat(stateRoot).doesNotExist();
        assertThat(MemberProcess.under(stateRoot)).isEmpty();
    }

    private static String find(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
    }
}

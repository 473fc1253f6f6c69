package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests the messages for Slack, and that its URL stays secret.
class SlackChannelTest {
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
    private static final Alert ALERT =
            new Alert(
                    Map.of("cluster", "prod", "severity", "critical", "site", "eu-1"),
                    Map.of(
                            "summary", "prod: <!channel> & more",
                            "description", "Run: quorate dr runbook >book.md\n```",
                            "runbook_url", "https://example.com/?a&b#quorumlost"),
                    NOON,
                    Optional.empty());

    private final List<String> texts = new CopyOnWriteArrayList<>();
    private volatile int status = 200;
    private volatile String answer = "/services/s3cret";
    private HttpServer server;
    private Channel slack;

    @BeforeEach
    void startServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext(
                "/services/s3cret",
                exchange -> {
                    try (exchange) {
                        texts.add(
                                new JsonMapper()
                                        .readTree(exchange.getRequestBody())
                                        .path("text")
                                        .asString());
                        exchange.sendResponseHeaders(status, 0);
                        exchange.getResponseBody().write(answer.getBytes(UTF_8));
                    }
                });
        server.start();
        slack =
                new Channel.Slack(
                        ReceiverUrl.parse(
                                "http://127.0.0.1:%d/services/s3cret"
                                        .formatted(server.getAddress().getPort())));
    }

    @AfterEach
    void stopServer() {
        server.stop(0);
    }

    @Test
    void escapesTheTextAndLinksOnlyToTheRunbook() throws Exception {
        slack.send(List.of(ALERT), NOON);
        slack.send(List.of(ALERT.endingAt(NOON)), NOON);

        assertThat(texts.getFirst())
                .isEqualTo(
                        """
                        [critical] prod: &lt;!channel&gt; &amp; more
                        ```
                        Run: quorate dr runbook &gt;book.md
                        '''
                        ```
                        site=eu-1
                        <https://example.com/?a&amp;b#quorumlost|Runbook>\
                        """);
        assertThat(texts.getLast()).startsWith("[resolved] prod: ").doesNotContain("Runbook");
    }

    @Test
    void keepsThePathOutOfTheNameTheErrorAndTheOutbox(@TempDir Path stateRoot) throws Exception {
        status = 404;
        var outbox = new Outbox(stateRoot, slack);
        outbox.announce(ALERT);

        assertThatIOException()
                .isThrownBy(() -> outbox.deliver(InstantSource.fixed(NOON)))
                .withMessage("HTTP status 404");

        assertThat(slack.name())
                .isEqualTo("slack http://127.0.0.1:" + server.getAddress().getPort());
        try (var files = Files.list(stateRoot.resolve("outbox"))) {
            Path file = files.findFirst().orElseThrow();
            assertThat(file + Files.readString(file)).contains("prod").doesNotContain("s3cret");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "channel_is_archived, HTTP status 410: channel_is_archived",
        "services, HTTP status 410",
        "no such hook, HTTP status 410"
    })
    void showsAReasonOfOneWordThatIsNoPartOfTheUrl(String body, String message) {
        status = 410;
        answer = body;

        assertThatIOException()
                .isThrownBy(() -> slack.send(List.of(ALERT), NOON))
                .withMessage(message);
    }

    @Test
    void announcementSurvivesARestartAndIsSentOnce(@TempDir Path stateRoot) throws Exception {
        new Outbox(stateRoot, slack).announce(ALERT);

        for (int start = 0; start < 2; start++) {
            var outbox = new Outbox(stateRoot, slack);
            outbox.retain(Set.of(), NOON);
            outbox.deliver(InstantSource.fixed(NOON));
        }

        assertThat(texts).hasSize(1);
    }
}

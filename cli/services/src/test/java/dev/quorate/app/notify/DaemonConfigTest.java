package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Checkout;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests the reading of `daemon.yaml`.
class DaemonConfigTest {
    @TempDir Path stateRoot;

    private DaemonConfig read(String text) throws IOException {
        Files.writeString(stateRoot.resolve("daemon.yaml"), text);
        return DaemonConfig.read(stateRoot);
    }

    @Test
    void readsAndEditsAFileInUtf16() throws IOException {
        String text = "labels: {site: eu-1}\n";
        DaemonConfig clean = read(text);
        Path file =
                Files.writeString(stateRoot.resolve("daemon.yaml"), text, StandardCharsets.UTF_16);

        assertThat(DaemonConfig.read(stateRoot)).isEqualTo(clean);
        assertThat(clean.edited(file, clean.options())).contains(text);
    }

    @Test
    void readsTheExampleInTheReference() throws IOException {
        var page = Files.readString(Checkout.file("docs/reference/daemon-config.md"));

        var config = read(page.split("```(yaml)?", -1)[1]);

        assertThat(config.channels())
                .extracting(Channel::name)
                .containsExactly(
                        "slack https://hooks.slack.com",
                        "webhook https://hooks.example.com",
                        "alertmanager http://alertmanager-1.example.com:9093",
                        "alertmanager http://alertmanager-2.example.com:9093",
                        "command /usr/local/bin/page-me");
        assertThat(config.massDeletions()).isTrue();
        assertThat(config.labels()).containsEntry("site", "eu-1");
        assertThat(config.heartbeat().orElseThrow().every()).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void editsOnlyTheOptionsThatChange() throws IOException {
        var config = read("identities:\n- /old\n# Site\nlabels: {site: a}\nlisten: off");
        var given =
                new DaemonOptions(
                        Optional.empty(), List.of("/a \"b"), Optional.empty(), Optional.empty());
        var file = stateRoot.resolve("daemon.yaml");

        assertThat(config.edited(file, given.or(config.options())))
                .contains("# Site\nlabels: {site: a}\nlisten: off\nidentities: [\"/a \\\"b\"]\n");
        assertThat(read("{labels: {site: a}}").edited(file, given)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "# nothing yet\n", "---\n"})
    void emptyFileConfiguresNothing(String text) throws IOException {
        assertThat(read(text)).isEqualTo(DaemonConfig.read(stateRoot.resolve("missing")));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    notifications: [{webhook: {url: "ftp://h/s3cret"}}]   | webhook.url: is not an http or https URL
                    notifications: [{webhook: {url: "http://h/ s3cret"}}] | is not an http or https URL
                    notifications: [{webhook: {url: "http://h:99999/"}}]  | is not an http or https URL
                    notifications: [{webhook: "http://h/s3cret"}]         | expected a mapping
                    notifications: [{webhook: {}}]                        | webhook.url: is missing
                    notifications: [{slack: {url: "h/services/s3cret"}}]  | slack.url: is not an http or https URL
                    massDeletions: 100                                    | massDeletions
                    notifications: [{alertmanager: {url: "http://h"}}]    | did you mean urls?
                    notifications: [{command: [page-me, s3cret]}]         | not an absolute path
                    notifications: [{command: /bin/true}]                 | expected a non-empty list
                    notifications: [{}]                                   | has no channel
                    runbookUrl: "https://h/conditions.html#top"           | without a fragment
                    runbookUrl: conditions.html                           | is not an http, https or file URL
                    heartbeat: {url: "http://h/s3cret", every: 0s}        | is shorter than 1s
                    heartbeat: {url: "http://h/s3cret", enabled: true}    | valid keys in heartbeat are url, every
                    labels: {cluster: prod}                               | is reserved
                    labels: {a-b: c}                                      | not a valid label name
                    heartbeat: {url: "http://h/s3cret"]                   | invalid YAML
                    [a]                                                   | is not a mapping
                    """)
    void reportsTheFileAndLineButNoSecret(String text, String message) {
        var error = catchThrowableOfType(OperatorException.class, () -> read("# comment\n" + text));

        assertThat(error.failure()).isEqualTo(Failure.BAD_INPUT);
        assertThat(error.problem())
                .startsWith(stateRoot.resolve("daemon.yaml") + ":2:")
                .contains(message)
                .doesNotContain("s3cret");
    }

    @Test
    void alertsLinkToTheEntryOfTheirCondition() throws IOException {
        assertThat(runbookUrlOfAlert(read("runbookUrl: https://example.com/conditions.html")))
                .isEqualTo("https://example.com/conditions.html#quorumlost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"labels: {site: a}", "runbookUrl: file:///docs/conditions.md"})
    void alertsNeverLinkToAFile(String text) throws IOException {
        assertThat(runbookUrlOfAlert(read(text))).isEmpty();
    }

    private static String runbookUrlOfAlert(DaemonConfig config) {
        Condition condition = Condition.of(Condition.Reason.QUORUM_LOST, "quorum is lost");
        Incident incident = Incident.of(List.of(condition), Optional.empty()).getFirst();
        Alert alert =
                Alert.of(
                        new ClusterCheck(
                                "prod",
                                List.of(incident),
                                _ -> false,
                                Repairs.UNKNOWN,
                                _ -> List.of(),
                                config,
                                Instant.EPOCH),
                        "Members",
                        condition,
                        incident);
        return alert.annotations().getOrDefault("runbook_url", "");
    }
}

package dev.quorate.tests.local.model;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/// Calls a member's JSON gateway, which returns etcd's error messages without Quorate's
/// interpretation.
record Gateway(HttpClient http, int port) {
    private static final String ETCD_ERROR_PREFIX = "etcdserver: ";

    sealed interface Answer {
        record Done(JsonNode body) implements Answer {}

        /// An error from etcd.
        ///
        /// @param message the message without the `etcdserver: ` prefix
        record Refused(String message) implements Answer {}

        record NoResponse() implements Answer {}
    }

    Answer call(String path, String json, Duration deadline) throws InterruptedException {
        var request =
                HttpRequest.newBuilder(
                                URI.create("http://127.0.0.1:%d/v3/%s".formatted(port, path)))
                        .timeout(deadline)
                        .POST(HttpRequest.BodyPublishers.ofString(json))
                        .build();
        try {
            var response = http.send(request, BodyHandlers.ofString());
            var body = JsonMapper.shared().readTree(response.body());
            if (response.statusCode() == 200) {
                return new Answer.Done(body);
            }
            var words = body.path("message").asString("");
            // Other errors come from the gateway while it waits for the server to become ready.
            return words.startsWith(ETCD_ERROR_PREFIX)
                    ? refusal(words.substring(ETCD_ERROR_PREFIX.length()))
                    : new Answer.NoResponse();
        } catch (IOException e) {
            return new Answer.NoResponse();
        }
    }

    private static Answer refusal(String words) {
        return switch (words) {
            // These all mean that the outcome is unknown. The message depends on which timeout
            // expires first.
            case "request timed out",
                    "no leader",
                    "leader changed",
                    "server stopped",
                    "request timed out, leader transfer took too long",
                    "request timed out, possibly due to previous leader failure",
                    "request timed out, possibly due to connection lost" ->
                    new Answer.NoResponse();
            default -> new Answer.Refused(words);
        };
    }
}

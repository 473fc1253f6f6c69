package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Waiting;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Sends JSON requests to a Kubernetes API server.
public final class KubeClient implements AutoCloseable {
    private static final JsonMapper JSON = new JsonMapper();

    /// Longer than the 30s that an admission webhook may take.
    private static final Duration TIMEOUT = Duration.ofSeconds(70);

    private final Kubeconfig config;
    private final HttpClient http;
    private boolean written;

    /// @param warnings the server's warnings, such as those about unknown fields
    record Response(int status, JsonNode body, List<String> warnings) {
        boolean ok() {
            return status / 100 == 2;
        }

        boolean notFound() {
            return status == 404;
        }

        boolean alreadyExists() {
            return body.path("reason").asString("").equals("AlreadyExists");
        }

        String message() {
            return body.path("message")
                    .asString(
                            "HTTP status "
                                    + status
                                    + (notFound() ? ": the server does not have this kind" : ""));
        }
    }

    public KubeClient(Kubeconfig config) {
        this.config = config;
        this.http =
                HttpClient.newBuilder()
                        .sslContext(config.tls())
                        .version(HttpClient.Version.HTTP_1_1)
                        .connectTimeout(Duration.ofSeconds(10))
                        .build();
    }

    /// Returns the UID of `kube-system`, which identifies a cluster; empty if access is denied.
    public Optional<String> clusterUid() throws InterruptedException {
        return get(path("v1", "", "namespaces", "kube-system"))
                .body()
                .at("/metadata/uid")
                .stringValueOpt();
    }

    /// Returns the path of an object, or of its collection if the name is empty.
    static String path(String apiVersion, String namespace, String resource, String name) {
        return (apiVersion.contains("/") ? "/apis" : "/api")
                + Stream.concat(
                                Arrays.stream(apiVersion.split("/", 2)),
                                Stream.of(
                                        namespace.isEmpty() ? "" : "namespaces",
                                        namespace,
                                        resource,
                                        name))
                        .filter(part -> !part.isEmpty())
                        .map(part ->
                                "/"
                                        + URLEncoder.encode(part, StandardCharsets.UTF_8)
                                                .replace("+", "%20"))
                        .collect(Collectors.joining());
    }

    Response get(String path) throws InterruptedException {
        return send(request(path));
    }

    /// @param strict whether an unknown field is an error instead of a warning
    Response create(String collection, JsonNode object, boolean dryRun, boolean strict)
            throws InterruptedException {
        written |= !dryRun;
        return send(
                request(
                                collection
                                        + "?fieldValidation="
                                        + (strict ? "Strict" : "Warn")
                                        + (dryRun ? "&dryRun=All" : ""))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(object.toString())));
    }

    /// Applies a JSON merge patch (RFC 7386).
    Response patch(String path, JsonNode patch) throws InterruptedException {
        written = true;
        return send(
                request(path)
                        .header("Content-Type", "application/merge-patch+json")
                        .method("PATCH", HttpRequest.BodyPublishers.ofString(patch.toString())));
    }

    private HttpRequest.Builder request(String path) {
        var request =
                HttpRequest.newBuilder(URI.create(config.server() + path))
                        .timeout(TIMEOUT)
                        .header("Accept", "application/json")
                        .header("User-Agent", "quorate");
        config.token().ifPresent(token -> request.header("Authorization", "Bearer " + token));
        return request;
    }

    private Response send(HttpRequest.Builder request) throws InterruptedException {
        HttpResponse<String> response;
        try (var _ = Waiting.on("the Kubernetes API server")) {
            response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException failed) {
            // The JDK's client gives a refused connection no message.
            throw unavailable(
                    failed.getMessage() == null
                            ? "connection refused, or unknown host"
                            : failed.getMessage());
        }
        if (response.statusCode() == 401) {
            throw unavailable("401 Unauthorized");
        }
        var warnings =
                response.headers().allValues("Warning").stream()
                        .map(text ->
                                text.replaceFirst("^299 - \"(.*)\"$", "$1").replace("\\\"", "\""))
                        .toList();
        try {
            return new Response(response.statusCode(), JSON.readTree(response.body()), warnings);
        } catch (JacksonException plainText) {
            return new Response(response.statusCode(), JSON.missingNode(), warnings);
        }
    }

    private OperatorException unavailable(String reason) {
        return ErrorCode.KUBE_API_UNAVAILABLE.error(
                "cannot use the API server at %s: %s".formatted(config.server(), reason),
                written
                        ? "Objects that were already created remain, and a second run skips them."
                        : "Nothing was changed.",
                "check that kubectl works with the same kubeconfig, then run the same command"
                        + " again");
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}

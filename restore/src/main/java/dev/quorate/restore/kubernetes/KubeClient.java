package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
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
import java.net.http.WebSocketHandshakeException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Sends JSON requests to a Kubernetes API server.
public final class KubeClient implements AutoCloseable {
    private static final JsonMapper JSON = new JsonMapper();

    /// Longer than the 30s that an admission webhook may take.
    public static final Duration TIMEOUT = Duration.ofSeconds(70);

    private volatile Kubeconfig config;
    private final Duration timeout;
    private final HttpClient http;
    private boolean written;

    /// @param warnings the server's warnings, such as those about unknown fields
    public record Response(int status, JsonNode body, List<String> warnings) {
        public boolean ok() {
            return status / 100 == 2;
        }

        public boolean notFound() {
            return status == 404;
        }

        public boolean alreadyExists() {
            return body.path("reason").asString("").equals("AlreadyExists");
        }

        public String message() {
            return body.path("message")
                    .asString(
                            "HTTP status "
                                    + status
                                    + (notFound() ? ": the server does not have this kind" : ""));
        }
    }

    public KubeClient(Kubeconfig config) {
        this(config, TIMEOUT);
    }

    /// @param timeout for each request
    public KubeClient(Kubeconfig config, Duration timeout) {
        this.config = config;
        this.timeout = timeout;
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
    public static String path(String apiVersion, String namespace, String resource, String name) {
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

    public String server() {
        return config.server();
    }

    public Response get(String path) throws InterruptedException {
        return send(request(path));
    }

    /// Sends a request whose effect the caller reports after a failure.
    ///
    /// @param method `POST`, `DELETE`, or `PATCH` for a JSON merge patch (RFC 7386)
    public Response send(String method, String path, JsonNode body) throws InterruptedException {
        return send(
                request(path)
                        .header(
                                "Content-Type",
                                method.equals("PATCH")
                                        ? "application/merge-patch+json"
                                        : "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body.toString())));
    }

    /// Opens a pod's `exec` or `portforward` subresource.
    ///
    /// @throws IOException with the server's reason, if it refuses
    public KubeStream stream(String path, KubeStream.Receiver receiver)
            throws IOException, InterruptedException {
        var builder =
                http.newWebSocketBuilder()
                        .subprotocols(KubeStream.PROTOCOL)
                        .connectTimeout(timeout);
        config.token().ifPresent(token -> builder.header("Authorization", "Bearer " + token));
        var stream = new KubeStream(receiver);
        try {
            builder.buildAsync(
                            URI.create(config.server().replaceFirst("https", "wss") + path), stream)
                    .get();
            return stream;
        } catch (ExecutionException failed) {
            throw new IOException(
                    failed.getCause() instanceof WebSocketHandshakeException refused
                            ? "HTTP status %d: %s"
                                    .formatted(
                                            refused.getResponse().statusCode(),
                                            String.valueOf(refused.getResponse().body())
                                                    .strip()
                                                    .replaceFirst(
                                                            "(?s).*\"message\": ?\"(.*?)\",.*",
                                                            "$1"))
                            : String.valueOf(failed.getCause()),
                    failed);
        }
    }

    /// @param strict whether an unknown field is an error instead of a warning
    Response create(String collection, JsonNode object, boolean dryRun, boolean strict)
            throws InterruptedException {
        written |= !dryRun;
        return send(
                "POST",
                collection
                        + "?fieldValidation="
                        + (strict ? "Strict" : "Warn")
                        + (dryRun ? "&dryRun=All" : ""),
                object);
    }

    /// Applies a JSON merge patch (RFC 7386).
    Response patch(String path, JsonNode patch) throws InterruptedException {
        written = true;
        return send("PATCH", path, patch);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(config.server() + path))
                .timeout(timeout)
                .header("Accept", "application/json")
                .header("User-Agent", "quorate");
    }

    private HttpResponse<String> exchange(HttpRequest.Builder request)
            throws IOException, InterruptedException {
        config.token().ifPresent(token -> request.setHeader("Authorization", "Bearer " + token));
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private Response send(HttpRequest.Builder request) throws InterruptedException {
        HttpResponse<String> response;
        try (var _ = Waiting.on("the Kubernetes API server")) {
            response = exchange(request);
            // Some tokens last only 15 minutes.
            if (response.statusCode() == 401 && config.token().isPresent()) {
                var renewed = config.source().read();
                config = renewed.server().equals(config.server()) ? renewed : config;
                response = exchange(request);
            }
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
                Remedy.check(
                        "check that kubectl works with the same kubeconfig, then run the same"
                                + " command again"));
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}

package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Waiting;
import dev.quorate.http.HttpRoute;
import dev.quorate.http.RetryAfter;

import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.WebSocketHandshakeException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;

/// Sends JSON requests to a Kubernetes API server, through fabric8's HTTP client.
public final class KubeClient implements AutoCloseable {
    private static final JsonMapper JSON = new JsonMapper();

    /// Longer than the 30s that an admission webhook may take.
    public static final Duration TIMEOUT = Duration.ofSeconds(70);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /// Load balancers close a connection that is idle for a minute.
    private static final Duration PING_INTERVAL = Duration.ofSeconds(20);

    private volatile Kubeconfig config;
    private final Duration timeout;
    private final HttpClient http;
    private volatile boolean written;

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

        /// Returns whether the object has another version or UID than the request expects.
        public boolean outdated() {
            return body.path("reason").asString("").equals("Conflict");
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
        this.http = httpClient(config.tls());
    }

    /// Builds the HTTP client without fabric8's defaults. A client from fabric8's `Config` would
    /// follow redirects and read Java's trust store.
    private static HttpClient httpClient(SSLContext tls) {
        var factory =
                new JdkHttpClientFactory() {
                    @Override
                    protected void additionalConfig(java.net.http.HttpClient.Builder builder) {
                        HttpRoute.direct(builder, tls);
                    }
                };
        // By default, fabric8 repeats even a POST that the server may have applied.
        var noRetries = new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build();
        HttpClient.Builder builder = factory.newBuilder();
        return builder.preferHttp11()
                .proxyType(HttpClient.ProxyType.DIRECT)
                .connectTimeout(CONNECT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .websocketPingInterval(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
                .tag(noRetries)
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

    /// Returns a plain text, such as a pod's log, or empty if the request fails.
    public Optional<String> text(String path) throws InterruptedException {
        try (var _ = Waiting.on("the Kubernetes API server")) {
            HttpResponse<String> response = exchange(request(path));
            return response.isSuccessful()
                    ? Optional.ofNullable(response.body())
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /// Sends a request whose effect the caller reports after a failure.
    ///
    /// @param method `POST`, `DELETE`, or `PATCH` for a JSON merge patch (RFC 7386)
    public Response send(String method, String path, JsonNode body) throws InterruptedException {
        var type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
        return send(request(path).method(method, type, body.toString()));
    }

    /// Opens a pod's `exec` or `portforward` subresource.
    ///
    /// @throws IOException with the server's reason, if it refuses
    public KubeStream stream(String path, KubeStream.Receiver receiver)
            throws IOException, InterruptedException {
        var builder =
                http.newWebSocketBuilder()
                        .uri(URI.create(config.server() + path))
                        .subprotocol(KubeStream.PROTOCOL)
                        .connectTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        config.token().ifPresent(token -> builder.header("Authorization", "Bearer " + token));
        var stream = new KubeStream(receiver);
        await(builder.buildAsync(stream));
        return stream;
    }

    /// @param strict whether an unknown field is an error instead of a warning
    Response create(String collection, JsonNode object, boolean dryRun, boolean strict)
            throws InterruptedException {
        noteWrite(dryRun);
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

    /// Like [#patch], but a field that the server does not know is an error.
    public Response patchStrictly(String path, JsonNode patch, boolean dryRun)
            throws InterruptedException {
        noteWrite(dryRun);
        return send(
                "PATCH", path + "?fieldValidation=Strict" + (dryRun ? "&dryRun=All" : ""), patch);
    }

    /// Deletes one version of an object. Its dependents follow, as with kubectl.
    public Response delete(String path, String uid, String resourceVersion, boolean dryRun)
            throws InterruptedException {
        noteWrite(dryRun);
        ObjectNode options = JSON.createObjectNode().put("propagationPolicy", "Background");
        options.putObject("preconditions").put("uid", uid).put("resourceVersion", resourceVersion);
        if (dryRun) {
            // With a body, the server ignores the options in the query.
            options.putArray("dryRun").add("All");
        }
        return send("DELETE", path, options);
    }

    private void noteWrite(boolean dryRun) {
        if (!dryRun) {
            written = true;
        }
    }

    private HttpRequest.Builder request(String path) {
        return http.newHttpRequestBuilder()
                .uri(config.server() + path)
                .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .header("Accept", "application/json")
                .header("User-Agent", "quorate");
    }

    private HttpResponse<String> exchange(HttpRequest.Builder request)
            throws IOException, InterruptedException {
        config.token().ifPresent(token -> request.setHeader("Authorization", "Bearer " + token));
        // A busy API server rejects requests with 429, and one that starts or stops with 429 or
        // 503.
        var retries = new RetryAfter(timeout);
        HttpResponse<String> response;
        do {
            response = await(http.sendAsync(request.build(), String.class));
        } while (retries.await(response.code(), response.header(RetryAfter.HEADER)));
        return response;
    }

    private <T> T await(Future<T> answer) throws IOException, InterruptedException {
        try {
            // The request's own timeout covers only the headers. The body gets as much again.
            return answer.get(2 * timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(reason(Objects.requireNonNull(failed.getCause())), failed);
        } catch (TimeoutException late) {
            throw new IOException(reason(late), late);
        } finally {
            answer.cancel(true);
        }
    }

    private static String reason(Throwable failure) {
        // Only the JDK's exception, which fabric8 wraps, has the body of the response.
        if (failure.getCause() instanceof WebSocketHandshakeException refused) {
            var body = String.valueOf(refused.getResponse().body()).strip();
            return "HTTP status %d: %s"
                    .formatted(
                            refused.getResponse().statusCode(),
                            json(body).path("message").asString(body));
        }
        if (failure instanceof TimeoutException) {
            return "request timed out";
        }
        // The JDK's client gives a refused connection no message.
        return Objects.requireNonNullElse(
                failure.getMessage(), "connection refused, or unknown host");
    }

    private Response send(HttpRequest.Builder request) throws InterruptedException {
        HttpResponse<String> response;
        try (var _ = Waiting.on("the Kubernetes API server")) {
            response = exchange(request);
            // Some bearer tokens last only 15 minutes.
            if (response.code() == 401 && config.token().isPresent()) {
                var renewed = config.source().read();
                config = renewed.server().equals(config.server()) ? renewed : config;
                response = exchange(request);
            }
        } catch (IOException failed) {
            throw unavailable(String.valueOf(failed.getMessage()));
        }
        if (response.code() == 401) {
            throw unavailable("401 Unauthorized");
        }
        var warnings =
                response.headers("Warning").stream()
                        .map(text ->
                                text.replaceFirst("^299 - \"(.*)\"$", "$1").replace("\\\"", "\""))
                        .toList();
        return new Response(response.code(), json(response.body()), warnings);
    }

    private static JsonNode json(String body) {
        try {
            return JSON.readTree(body);
        } catch (JacksonException plainText) {
            return JSON.missingNode();
        }
    }

    private OperatorException unavailable(String reason) {
        return ErrorCode.KUBE_API_UNAVAILABLE.error(
                "cannot use the API server at %s: %s".formatted(config.server(), reason),
                written
                        ? "Objects that were already written remain, and a second run skips them."
                        : "Nothing was changed.",
                Remedy.check(
                        "check that kubectl works with the same kubeconfig, then run the same"
                                + " command again"));
    }

    @Override
    public void close() {
        http.close();
    }
}

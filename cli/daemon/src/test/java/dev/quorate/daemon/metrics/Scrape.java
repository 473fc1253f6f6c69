package dev.quorate.daemon.metrics;

import dev.quorate.app.access.Credentials;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.web.AccessControl;
import dev.quorate.web.Response;
import dev.quorate.web.WebServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/// An HTTP client for the metrics server.
final class Scrape {
    private Scrape() {}

    /// Starts a server without any login.
    static WebServer serve(Metrics metrics, Path root) throws IOException {
        var access =
                new AccessControl(new Credentials(root, InstantSource.system()), Optional.empty());
        return new WebServer(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                new WebServer.Routes(
                        MetricsRoutes.of(metrics),
                        access,
                        _ -> Response.text(200, "page"),
                        new RequestBudget(RequestBudget.Times.DEFAULT)));
    }

    static HttpResponse<String> get(WebServer server, String path)
            throws IOException, InterruptedException {
        return ask(server, path, "GET");
    }

    static HttpResponse<String> ask(WebServer server, String path, String method)
            throws IOException, InterruptedException {
        try (var client = HttpClient.newHttpClient()) {
            return client.send(
                    HttpRequest.newBuilder(
                                    URI.create(
                                            "http://127.0.0.1:%d%s"
                                                    .formatted(server.address().getPort(), path)))
                            .timeout(Duration.ofSeconds(60))
                            .method(method, HttpRequest.BodyPublishers.noBody())
                            .build(),
                    BodyHandlers.ofString());
        }
    }
}

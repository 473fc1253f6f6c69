package dev.quorate.tests.local.dashboard;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// A web server on another loopback port, such as a forwarded one. It records what a browser sends.
final class OtherPort implements AutoCloseable {
    private final HttpServer server;
    private final List<Headers> received = new CopyOnWriteArrayList<>();

    /// @param link the target of the only link on its page
    OtherPort(String link) throws IOException {
        byte[] page = "<a href=\"%s\">dashboard</a>".formatted(link).getBytes(UTF_8);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        received.add(exchange.getRequestHeaders());
                        exchange.getResponseHeaders().add("Content-Type", "text/html");
                        exchange.sendResponseHeaders(200, page.length);
                        exchange.getResponseBody().write(page);
                    }
                });
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    /// Sends the headers of each recorded request to a URL, and returns the statuses.
    List<Integer> replay(String url) throws IOException, InterruptedException {
        var statuses = new ArrayList<Integer>();
        try (var client = HttpClient.newHttpClient()) {
            for (Headers headers : received) {
                var request = HttpRequest.newBuilder(URI.create(url));
                headers.forEach((name, values) -> {
                    // These name the other server, and would have the request refused anyway.
                    if (!name.matches("(?i)Host|Origin|Connection")) {
                        values.forEach(value -> request.header(name, value));
                    }
                });
                statuses.add(client.send(request.build(), BodyHandlers.discarding()).statusCode());
            }
        }
        return statuses;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

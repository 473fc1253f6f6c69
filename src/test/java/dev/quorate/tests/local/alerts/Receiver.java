package dev.quorate.tests.local.alerts;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.tests.local.installation.Guide;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/// An HTTP server that records the requests that it accepts.
public final class Receiver implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofMinutes(2);

    private final HttpServer server;
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private volatile int status = 200;

    record Call(String path, String authorization, JsonNode body) {}

    public Receiver() throws IOException {
        this(HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0));
    }

    /// Listens at an address that test hosts can reach.
    public Receiver(String address) throws IOException {
        this(HttpServer.create(new InetSocketAddress(address, 0), 0));
    }

    Receiver(HttpServer server) {
        this.server = server;
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        var body = new JsonMapper().readTree(exchange.getRequestBody());
                        var login = exchange.getRequestHeaders().getFirst("Authorization");
                        var answer = status;
                        if (answer == 200) {
                            calls.add(
                                    new Call(
                                            exchange.getRequestURI().getPath(),
                                            String.valueOf(login),
                                            body));
                        }
                        exchange.getResponseHeaders().add("Location", "/moved");
                        exchange.sendResponseHeaders(answer, -1);
                    }
                });
        server.start();
    }

    String address() {
        return server.getAddress().getAddress().getHostAddress()
                + ":"
                + server.getAddress().getPort();
    }

    public String url(String path) {
        return "http://" + address() + path;
    }

    void respondWith(int code) {
        status = code;
    }

    public boolean wasCalled(String path) {
        return !calls(path).isEmpty();
    }

    /// Fills this server into the webhook and the heartbeat of a start page.
    public Guide fill(Guide page) {
        return page.with("https://hooks.example.com", url(""))
                .with("https://ping.example.com", url(""));
    }

    /// Waits for the test notification and the heartbeat of a page from [#fill].
    public void awaitTestAndHeartbeat() {
        await("/etcd", "QuorateTest", "firing");
        Awaitility.await("a heartbeat").atMost(DEADLINE).until(() -> wasCalled("/abc"));
    }

    public List<String> bodies(String path) {
        return calls(path).stream().map(call -> call.body().toString()).toList();
    }

    List<Call> calls(String path) {
        return calls.stream().filter(call -> call.path().equals(path)).toList();
    }

    /// Returns the alerts of this name in all webhook bodies, in the order of their arrival.
    public List<JsonNode> alerts(String path, String name) {
        return calls(path).stream()
                .flatMap(call -> call.body().path("alerts").valueStream())
                .filter(alert -> alert.at("/labels/alertname").asString().equals(name))
                .toList();
    }

    public JsonNode await(String path, String name, String state) {
        return Awaitility.await("%s is %s at %s".formatted(name, state, path))
                .atMost(DEADLINE)
                .until(
                        () ->
                                alerts(path, name).stream()
                                        .filter(alert ->
                                                alert.path("status").asString().equals(state))
                                        .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

package dev.quorate.web;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.ErrorResult;
import dev.quorate.app.Errors;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// The daemon's only HTTP server. It answers GET and HEAD requests.
public final class WebServer implements AutoCloseable {
    static final int MAX_CONNECTIONS = 128;

    /// Includes the handler's time, so it must exceed the 120s that a page waits for a restore
    /// plan.
    static final int RESPONSE_SECONDS = 150;

    private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);
    private static final Map<String, String> HEADERS =
            Map.of(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                            + " connect-src 'self'; base-uri 'none'; form-action 'self';"
                            + " frame-ancestors 'none'",
                    "Cache-Control",
                    "no-store",
                    "Cross-Origin-Resource-Policy",
                    "same-origin",
                    "Referrer-Policy",
                    "no-referrer",
                    "X-Content-Type-Options",
                    "nosniff",
                    "X-Frame-Options",
                    "DENY");

    static {
        // The JDK's server reads these once. Without limits, an incomplete request stays open
        // forever.
        System.setProperty("sun.net.httpserver.maxReqTime", "5");
        System.setProperty("sun.net.httpserver.maxRspTime", Integer.toString(RESPONSE_SECONDS));
        // The relay enforces the limit. The server notices a closed connection only later.
        System.setProperty("jdk.httpserver.maxConnections", Integer.toString(16 * MAX_CONNECTIONS));
        System.setProperty("sun.net.httpserver.nodelay", "true");
    }

    private final InetSocketAddress requested;
    private final Routes routes;
    private final HttpServer server;
    private final HttpRelay relay;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /// The content of the server.
    ///
    /// @param open the paths that need no login, no TLS and no particular Host
    /// @param restricted receives the requests for all other paths that `access` lets through
    public record Routes(Map<String, Handler> open, AccessControl access, Handler restricted) {}

    /// Starts the server.
    ///
    /// @param address port 0 selects a free port
    /// @throws IOException if the address cannot be bound
    public WebServer(InetSocketAddress address, Routes routes) throws IOException {
        this.requested = address;
        this.routes = routes;
        server =
                HttpServer.create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        MAX_CONNECTIONS);
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        try {
            relay = new HttpRelay(address, server.getAddress(), routes.access().certificate());
        } catch (IOException taken) {
            // The JDK closes the selector only if the server has run.
            server.start();
            server.stop(0);
            throw taken;
        }
        server.start();
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(requested.getAddress(), relay.port());
    }

    /// Returns the URL of the dashboard, or empty if no request could pass the access control.
    public Optional<String> url() {
        var bound = requested.getAddress();
        var port = address().getPort();
        var secure = routes.access().certificate().flatMap(this::certifiedName);
        if (secure.isPresent()) {
            return Optional.of("https://" + Text.hostPort(secure.get(), port));
        }
        var local = bound.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound;
        return Optional.of("http://" + Text.hostPort(local.getHostAddress(), port))
                .filter(_ -> local.isLoopbackAddress());
    }

    /// Prefers the name given with `--listen`. A wildcard certificate names no machine.
    private Optional<String> certifiedName(ServerCertificate certificate) {
        var others =
                requested.getAddress().isLoopbackAddress()
                        ? Stream.of("localhost")
                        : certificate.hosts().stream().filter(name -> !name.startsWith("*"));
        return Stream.concat(Stream.of(requested.getHostString()), others)
                .filter(certificate::covers)
                .findFirst();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            var headers = new HashMap<String, String>();
            exchange.getRequestHeaders()
                    .forEach((name, values) ->
                            headers.put(name.toLowerCase(Locale.ROOT), values.getFirst()));
            var request = Request.of(exchange.getRequestURI(), headers);
            var response =
                    relay.serve(
                            exchange.getRemoteAddress(),
                            transport -> respond(exchange, request, transport));
            HEADERS.forEach(exchange.getResponseHeaders()::set);
            response.headers().forEach(exchange.getResponseHeaders()::set);
            exchange.getResponseHeaders().set("Content-Type", response.contentType());
            if (exchange.getRequestMethod().equals("HEAD") || response.body().length == 0) {
                exchange.sendResponseHeaders(response.status(), -1);
            } else {
                exchange.sendResponseHeaders(response.status(), response.body().length);
                exchange.getResponseBody().write(response.body());
            }
        }
    }

    private Response respond(HttpExchange exchange, Request request, Transport transport) {
        var head = exchange.getRequestMethod().equals("HEAD");
        if (!head && !exchange.getRequestMethod().equals("GET")) {
            return Response.text(405, "method not allowed").withHeader("Allow", "GET, HEAD");
        }
        try {
            var open = routes.open().get(request.path());
            return open != null
                    ? open.handle(request)
                    : routes.access().handle(request, head, transport, routes.restricted());
        } catch (IOException | InterruptedException | RuntimeException problem) {
            if (!(problem instanceof OperatorException)) {
                LOG.atWarn()
                        .setCause(problem)
                        .log(
                                "cannot serve {}: {}",
                                Text.printable(request.path()),
                                problem.toString());
            }
            return error(request, Errors.toOperatorException(problem));
        }
    }

    private static Response error(Request request, OperatorException error) {
        var status = Response.status(error);
        var response =
                Api.covers(request)
                        ? Api.json(status, ErrorResult.of(error))
                        : Response.text(
                                status,
                                "error: %s\nnext:  %s"
                                        .formatted(
                                                error.problem(),
                                                error.remedy().text().replace("\n", "\nnext:  ")));
        return status == 401 ? response.withHeader("WWW-Authenticate", "Bearer") : response;
    }

    /// Does not wait for requests, because one may be waiting for a backup store that hangs.
    @Override
    public void close() {
        relay.close();
        server.stop(0);
        threads.shutdownNow();
    }
}

package dev.quorate.web;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.ErrorResult;
import dev.quorate.app.Errors;
import dev.quorate.app.activity.RequestBudget;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.SocketAddress;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/// The daemon's only HTTP server. It answers GET and HEAD requests.
///
/// One Vert.x event loop reads and writes all connections. Each request is computed on its own
/// virtual thread, so a slow page delays no health probe. Every request behind the login passes
/// through the [RequestBudget].
public final class WebServer implements AutoCloseable {
    static final int MAX_CONNECTIONS = 128;

    /// Applies to the request line, and separately to all headers together.
    static final int MAX_HEADER_BYTES = 8192;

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
        // The server resolves no names, so the build omits Netty's DNS client.
        System.setProperty("vertx.disableDnsResolver", "true");
    }

    private final InetSocketAddress requested;
    private final Routes routes;
    private final HttpServer server;
    private final ClientConnections connections;
    private final Vertx vertx =
            Vertx.builder().with(vertxOptions()).withTransport(new SingleLoopTransport()).build();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Semaphore unsentBytes = new Semaphore(BudgetedRequest.UNSENT_BYTES_MAX);

    /// The content of the server.
    ///
    /// @param open the paths that need no login, no TLS and no particular Host
    /// @param restricted receives the requests for all other paths that `access` lets through
    /// @param budget limits all those requests
    public record Routes(
            Map<String, Handler> open,
            AccessControl access,
            Handler restricted,
            RequestBudget budget) {}

    /// Starts the server.
    ///
    /// @param address port 0 selects a free port
    /// @throws IOException if the address cannot be bound
    public WebServer(InetSocketAddress address, Routes routes) throws IOException {
        this(address, routes, ClientConnections.Timeouts.DEFAULT);
    }

    WebServer(InetSocketAddress address, Routes routes, ClientConnections.Timeouts timeouts)
            throws IOException {
        this.requested = address;
        this.routes = routes;
        connections = new ClientConnections(timeouts, routes.access().certificate());
        server =
                vertx.createHttpServer(serverOptions())
                        .connectionHandler(connections::admit)
                        .requestHandler(this::handle)
                        .exceptionHandler(problem ->
                                LOG.atDebug().log("connection ended: {}", ErrorText.of(problem)));
        try {
            join(server.listen(SocketAddress.inetSocketAddress(address)));
        } catch (CompletionException failed) {
            close();
            if (failed.getCause() instanceof IOException unavailable) {
                throw unavailable;
            }
            throw failed;
        }
    }

    private static VertxOptions vertxOptions() {
        // Vert.x would create a cache in the temporary directory, which may be read-only.
        var noCache =
                new FileSystemOptions()
                        .setClassPathResolvingEnabled(false)
                        .setFileCachingEnabled(false);
        return new VertxOptions()
                .setEventLoopPoolSize(1)
                .setUseDaemonThread(true)
                // On an overloaded machine, Vert.x would log a stack trace every second.
                .setMaxEventLoopExecuteTime(Long.MAX_VALUE)
                .setFileSystemOptions(noCache);
    }

    private static HttpServerOptions serverOptions() {
        return new HttpServerOptions()
                .setMaxInitialLineLength(MAX_HEADER_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                // After a flood, a probe would wait behind thousands of queued connections.
                .setAcceptBacklog(MAX_CONNECTIONS)
                // To detect HTTP/2, Vert.x would report a connection only after its first bytes.
                .setHttp2ClearTextEnabled(false)
                .setPerFrameWebSocketCompressionSupported(false)
                .setPerMessageWebSocketCompressionSupported(false);
    }

    /// Waits for a future. Unlike `Future.await`, it also waits on an interrupted thread.
    private static void join(Future<?> future) {
        future.toCompletionStage().toCompletableFuture().join();
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(requested.getAddress(), server.actualPort());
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
        if (!local.isLoopbackAddress()) {
            return Optional.empty();
        }
        return Optional.of("http://" + Text.hostPort(local.getHostAddress(), port));
    }

    /// Returns a host name that the certificate covers, preferably the one given with `--listen`. A
    /// wildcard certificate names no machine.
    private Optional<String> certifiedName(ServerCertificate certificate) {
        var others =
                requested.getAddress().isLoopbackAddress()
                        ? Stream.of("localhost")
                        : certificate.hosts().stream().filter(name -> !name.startsWith("*"));
        return Stream.concat(Stream.of(requested.getHostString()), others)
                .filter(certificate::covers)
                .findFirst();
    }

    private void handle(HttpServerRequest received) {
        if (hasBody(received)) {
            refuseBody(received);
            return;
        }
        var restricted = new BudgetedRequest(routes.restricted(), routes.budget(), unsentBytes);
        connections
                .answer(
                        received.connection(),
                        compute(received, restricted),
                        response -> send(response, received.response()))
                .onComplete(_ -> restricted.close());
    }

    private static boolean hasBody(HttpServerRequest received) {
        String length = received.getHeader("Content-Length");
        return received.headers().contains("Transfer-Encoding")
                || (length != null && !length.matches("0+"));
    }

    /// No path takes a body. Vert.x would read all of it in order to keep the connection open.
    private static void refuseBody(HttpServerRequest received) {
        received.pause();
        Response refusal =
                isRead(received.method())
                        ? Response.text(413, "a request must have no body")
                        : notAllowed();
        send(refusal.withHeader("Connection", "close"), received.response())
                .onComplete(_ -> received.connection().close());
    }

    private static boolean isRead(HttpMethod method) {
        return method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
    }

    private static Response notAllowed() {
        return Response.text(405, "method not allowed").withHeader("Allow", "GET, HEAD");
    }

    private Future<Response> compute(HttpServerRequest received, Handler restricted) {
        Request request;
        try {
            request = parse(received);
        } catch (URISyntaxException malformed) {
            return Future.succeededFuture(Response.text(400, "malformed URL"));
        }
        HttpMethod method = received.method();
        Transport transport = transport(received);
        return Future.fromCompletionStage(
                        CompletableFuture.supplyAsync(
                                () -> respond(method, request, transport, restricted), threads),
                        vertx.getOrCreateContext())
                .onFailure(problem -> logFailure(request, problem));
    }

    private static Request parse(HttpServerRequest received) throws URISyntaxException {
        var headers = new HashMap<String, String>();
        for (Map.Entry<String, String> header : received.headers()) {
            headers.putIfAbsent(header.getKey().toLowerCase(Locale.ROOT), header.getValue());
        }
        return Request.of(new URI(received.uri()), headers);
    }

    private static Transport transport(HttpServerRequest received) {
        if (received.isSSL()) {
            return Transport.TLS;
        }
        return Transport.plain(InetAddress.ofLiteral(received.remoteAddress().hostAddress()));
    }

    /// Sends a response with the standard headers. Vert.x omits the body for a HEAD request.
    private static Future<Void> send(Response response, HttpServerResponse output) {
        HEADERS.forEach(output::putHeader);
        response.headers().forEach(output::putHeader);
        return output.setStatusCode(response.status())
                .putHeader("Content-Type", response.contentType())
                .end(Buffer.buffer(response.body()));
    }

    private Response respond(
            HttpMethod method, Request request, Transport transport, Handler restricted) {
        boolean head = method.equals(HttpMethod.HEAD);
        if (!isRead(method)) {
            return notAllowed();
        }
        try {
            var open = routes.open().get(request.path());
            return open != null
                    ? open.handle(request)
                    : routes.access().handle(request, head, transport, restricted);
        } catch (IOException | InterruptedException | RuntimeException problem) {
            if (!(problem instanceof OperatorException)) {
                logFailure(request, problem);
            }
            return error(request, Errors.toOperatorException(problem));
        }
    }

    private static void logFailure(Request request, Throwable problem) {
        LOG.atWarn()
                .setCause(problem)
                .log("cannot serve {}: {}", Text.printable(request.path()), ErrorText.of(problem));
    }

    private Response error(Request request, OperatorException error) {
        Response response;
        if (Api.covers(request) && !opensApiInBrowser(request, error)) {
            response = Api.json(Response.status(error), ErrorResult.of(error));
        } else if (request.header("Accept").orElse("").contains("text/html")) {
            response = routes.restricted().errorPage(error);
        } else {
            response = Response.text(error);
        }
        if (response.status() == 401) {
            return response.withHeader("WWW-Authenticate", "Bearer");
        }
        return response;
    }

    /// Returns whether a browser has followed a link to the API. It needs the page whose script
    /// repeats the request with the session.
    private static boolean opensApiInBrowser(Request request, OperatorException error) {
        return error.code() == ErrorCode.UNAUTHENTICATED
                && request.header("Sec-Fetch-Dest").orElse("").equals("document");
    }

    /// Stops the server without waiting for requests, because one may be waiting for a backup store
    /// that hangs.
    @Override
    public void close() {
        join(vertx.close());
        threads.shutdownNow();
        routes.budget().cancelAll();
    }
}

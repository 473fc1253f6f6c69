package dev.quorate.tests.support;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import javax.net.ssl.SSLContext;

/// An HTTP proxy that injects faults. It handles one request per connection.
public final class FaultyProxy implements AutoCloseable {
    /// An HTTP request.
    ///
    /// @param target path and query
    /// @param headers as sent, in the form `Name: value`
    /// @param body one character per byte
    public record Request(String method, String target, List<String> headers, String body) {
        public boolean has(String header) {
            return headers.stream().anyMatch(line -> isNamed(line, header));
        }

        /// Returns a copy without the given header.
        public Request without(String header) {
            return new Request(
                    method,
                    target,
                    headers.stream().filter(line -> !isNamed(line, header)).toList(),
                    body);
        }

        @Override
        public String toString() {
            return method + " " + target;
        }
    }

    /// The proxy's response to a request.
    public sealed interface Action {
        /// Forwards the request and the response.
        record Forward(Request request) implements Action {}

        /// Forwards the request, then closes the connection without a response.
        record DropResponse(Request request) implements Action {}

        /// Forwards the request, then closes the connection after `bodyBytes` of the response body.
        record Truncate(Request request, int bodyBytes) implements Action {}

        /// Responds with an S3 error without contacting the server.
        record Answer(int status, String code, List<String> headers) implements Action {
            public Answer(int status, String code) {
                this(status, code, List.of());
            }
        }

        /// Forwards the request after a delay.
        record Delay(Request request, Duration delay) implements Action {}

        /// Never responds.
        record Hang() implements Action {}
    }

    @FunctionalInterface
    public interface Behavior {
        Action on(Request request);
    }

    private static final int HEAD_BYTES_MAX = 64 << 10;
    private static final String LINE_END = "\r\n";
    private static final String HEAD_END = LINE_END + LINE_END;

    private final URI upstream;
    private final String scheme;
    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private volatile Behavior behavior = Action.Forward::new;

    private FaultyProxy(URI upstream, String scheme, ServerSocket listener) {
        this.upstream = upstream;
        this.scheme = scheme;
        this.listener = listener;
    }

    public static FaultyProxy inFrontOf(URI upstream) throws IOException {
        var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        return started(new FaultyProxy(upstream, "http", listener));
    }

    /// Starts a proxy that serves TLS.
    public static FaultyProxy inFrontOf(URI upstream, SSLContext tls) throws IOException {
        var listener =
                tls.getServerSocketFactory()
                        .createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        return started(new FaultyProxy(upstream, "https", listener));
    }

    private static FaultyProxy started(FaultyProxy proxy) {
        proxy.threads.execute(proxy::accept);
        return proxy;
    }

    public URI endpoint() {
        return endpoint("127.0.0.1");
    }

    public URI endpoint(String host) {
        return URI.create("%s://%s:%d".formatted(scheme, host, listener.getLocalPort()));
    }

    public void setBehavior(Behavior chosen) {
        behavior = chosen;
    }

    /// Returns all received requests in order of arrival.
    public List<Request> requests() {
        return List.copyOf(requests);
    }

    public void clearRequests() {
        requests.clear();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                var client = listener.accept();
                open.add(client);
                threads.execute(() -> serve(client));
            } catch (IOException _) {
                return;
            }
        }
    }

    private void serve(Socket client) {
        try (client) {
            var request = read(client);
            requests.add(request);
            act(behavior.on(request), client);
        } catch (IOException _) {
            // The client disconnected. Tests check the client's side of that.
        } finally {
            open.remove(client);
        }
    }

    private void act(Action action, Socket client) throws IOException {
        switch (action) {
            case Action.Forward(var request) -> client.getOutputStream().write(forward(request));
            case Action.DropResponse(var request) -> forward(request);
            case Action.Truncate(var request, var bodyBytes) -> {
                var answer = forward(request);
                var text = new String(answer, StandardCharsets.ISO_8859_1);
                var end = text.indexOf(HEAD_END) + HEAD_END.length() + bodyBytes;
                client.getOutputStream().write(answer, 0, Math.min(end, answer.length));
            }
            case Action.Answer answer -> client.getOutputStream().write(bytes(answer));
            case Action.Delay(var request, var delay) -> {
                // A client that disconnects ends the delay.
                if (silent(client, delay)) {
                    client.getOutputStream().write(forward(request));
                }
            }
            case Action.Hang() -> client.getInputStream().transferTo(new ByteArrayOutputStream());
        }
    }

    private static boolean silent(Socket client, Duration delay) throws IOException {
        client.setSoTimeout(Math.toIntExact(delay.toMillis()));
        try {
            return client.getInputStream().read() >= 0;
        } catch (SocketTimeoutException _) {
            return true;
        }
    }

    private static byte[] bytes(Action.Answer answer) {
        var body =
                "<?xml version=\"1.0\"?><Error><Code>%s</Code><Message>said the proxy</Message></Error>"
                        .formatted(answer.code());
        var lines = new ArrayList<String>();
        lines.add("HTTP/1.1 %d Told".formatted(answer.status()));
        lines.addAll(answer.headers());
        lines.add("Content-Type: application/xml");
        lines.add("Content-Length: " + body.length());
        lines.add("Connection: close");
        return (String.join(LINE_END, lines) + HEAD_END + body)
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    private byte[] forward(Request request) throws IOException {
        try (var server = new Socket(upstream.getHost(), upstream.getPort())) {
            var lines = new ArrayList<String>();
            lines.add("%s %s HTTP/1.1".formatted(request.method(), request.target()));
            lines.addAll(request.without("Connection").without("Expect").headers());
            lines.add("Connection: close");
            var head = String.join(LINE_END, lines) + HEAD_END;
            server.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
            // MinIO answers 412 without reading the body, and then resets the connection. The
            // client
            // must still get that answer.
            try {
                server.getOutputStream()
                        .write(request.body().getBytes(StandardCharsets.ISO_8859_1));
            } catch (SocketException _) {
                // The answer has already arrived.
            }
            var answer = new ByteArrayOutputStream();
            try {
                server.getInputStream().transferTo(answer);
            } catch (SocketException reset) {
                if (answer.size() == 0) {
                    throw reset;
                }
            }
            return answer.toByteArray();
        }
    }

    private static Request read(Socket client) throws IOException {
        var in = new BufferedInputStream(client.getInputStream());
        var lines = List.of(head(in).split(LINE_END, -1));
        var headers = lines.subList(1, lines.size());
        var requestLine = lines.getFirst().split(" ", -1);
        if (value(headers, "Expect").isPresent()) {
            client.getOutputStream()
                    .write(
                            ("HTTP/1.1 100 Continue" + HEAD_END)
                                    .getBytes(StandardCharsets.ISO_8859_1));
        }
        var length = value(headers, "Content-Length").map(Integer::parseInt).orElse(0);
        var body = new String(in.readNBytes(length), StandardCharsets.ISO_8859_1);
        return new Request(requestLine[0], requestLine[1], headers, body);
    }

    private static String head(InputStream in) throws IOException {
        var head = new StringBuilder();
        while (head.indexOf(HEAD_END, Math.max(0, head.length() - HEAD_END.length())) < 0) {
            var next = in.read();
            if (next < 0 || head.length() > HEAD_BYTES_MAX) {
                throw new EOFException("no request");
            }
            head.append((char) next);
        }
        return head.substring(0, head.length() - HEAD_END.length());
    }

    private static Optional<String> value(List<String> headers, String name) {
        return headers.stream()
                .filter(line -> isNamed(line, name))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst();
    }

    private static boolean isNamed(String line, String header) {
        return line.toLowerCase(Locale.ROOT).startsWith(header.toLowerCase(Locale.ROOT) + ":");
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (var socket : open) {
            socket.close();
        }
        threads.close();
    }
}

package dev.quorate.manager.etcd.grpc;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.V2Store;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/// Contacts a port of a member without gRPC. Each call waits for a response, because the kernel
/// also accepts connections for a frozen process.
record ListenerCalls(ClientCredentials credentials, Endpoint endpoint, Duration deadline) {
    /// A metrics page has about 200 KiB, or 1 MiB with `--metrics=extensive`.
    private static final int RESPONSE_BYTES_MAX = 8 << 20;

    private static final int V2_BYTES_MAX = 16 << 10;
    private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.\\d (\\d{3}).*");

    /// Returns the certificate that the listener presents. A listener sends its certificate first,
    /// so this works even if it rejects Quorate's.
    X509Certificate certificate() throws EtcdException, InterruptedException {
        return switch (handshake()) {
            case HandshakeResult.Completed(var served) -> served;
            case HandshakeResult.Rejected(var served, var _) -> served;
            case HandshakeResult.Untrusted(var served, var _, var _) -> served;
            case HandshakeResult.Unreadable(var reason) -> throw unreachable(reason);
            case HandshakeResult.NoTls(var reason) -> throw unreachable(reason);
            case HandshakeResult.Broken(var reason) -> throw unreachable(reason);
            case HandshakeResult.Refused(var reason) -> throw unreachable(reason);
            case HandshakeResult.Unreachable(var reason) -> throw unreachable(reason);
            case HandshakeResult.TimedOut _ ->
                    throw unreachable("no response within " + Text.duration(deadline));
        };
    }

    private HandshakeResult handshake() throws EtcdException, InterruptedException {
        Endpoint route = credentials.route(endpoint);
        try {
            return credentials.handshakes().probe(route.address(), route.port(), deadline);
        } catch (IOException | OperatorException e) {
            throw new EtcdException(
                    EtcdException.Kind.TLS_FILES,
                    "cannot use the TLS files: " + GrpcFailures.reason(e),
                    e);
        }
    }

    /// Sends a plain HTTP request without credentials, and waits for the first byte of the
    /// response.
    void requestVersion() throws EtcdException {
        Endpoint route = credentials.route(endpoint);
        int millis = Math.clamp(deadline.toMillis(), 1, Integer.MAX_VALUE);
        try (var socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(route.address(), route.port()), millis);
            socket.setSoTimeout(millis);
            socket.getOutputStream()
                    .write("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            if (socket.getInputStream().read() < 0) {
                throw unreachable("the connection was closed");
            }
        } catch (IOException e) {
            throw new EtcdException(
                    EtcdException.Kind.UNREACHABLE, endpoint + ": " + GrpcFailures.reason(e), e);
        }
    }

    /// Returns a page of the client port.
    String get(String path) throws EtcdException {
        try {
            Page page = request(path, RESPONSE_BYTES_MAX);
            if (page.status() != 200) {
                throw new IOException(Text.printable(Text.shortened(page.statusLine(), 80)));
            }
            if (page.truncated()) {
                throw new IOException("the response is too large");
            }
            return page.body();
        } catch (IOException | OperatorException e) {
            throw unreadable(path, e);
        }
    }

    /// Reads only the start of the list, which includes the values.
    V2Store v2Store() throws EtcdException {
        try {
            Page page = request(V2Store.PATH, V2_BYTES_MAX);
            return V2Store.parse(page.status(), page.body());
        } catch (IOException | OperatorException e) {
            throw unreadable(V2Store.PATH, e);
        }
    }

    private record Page(int status, String statusLine, String body, boolean truncated) {}

    /// Sends an HTTP/1.0 GET request over a socket. The JDK's HTTP clients cannot verify the
    /// endpoint's name through a [Tunnel]. With HTTP/1.0, the body is not encoded and ends with the
    /// connection.
    private Page request(String path, int bytesMax) throws IOException, EtcdException {
        Endpoint route = credentials.route(endpoint);
        Deadline end = Deadline.after(deadline);
        int millis = Math.clamp(deadline.toMillis(), 1, Integer.MAX_VALUE);
        try (var plain = new Socket(Proxy.NO_PROXY)) {
            plain.connect(new InetSocketAddress(route.address(), route.port()), millis);
            plain.setSoTimeout(millis);
            try (Socket socket = credentials.tls() ? secure(plain) : plain) {
                String request = "GET " + path + " HTTP/1.0\r\nHost: " + endpoint + "\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                return read(socket.getInputStream(), bytesMax, end);
            }
        }
    }

    private EtcdException unreadable(String path, Exception cause) {
        return new EtcdException(
                EtcdException.Kind.OTHER,
                "cannot read %s from %s: %s".formatted(path, endpoint, GrpcFailures.reason(cause)),
                cause);
    }

    private Socket secure(Socket plain) throws IOException {
        var socket =
                (SSLSocket)
                        credentials
                                .handshakes()
                                .socketFactory()
                                .createSocket(plain, endpoint.address(), endpoint.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static Page read(InputStream in, int bytesMax, Deadline end) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var buffer = new byte[16 << 10];
        while (bytes.size() <= bytesMax) {
            int read = in.read(buffer);
            if (read < 0) {
                break;
            }
            if (end.expired()) {
                throw new IOException("the response is too slow");
            }
            bytes.write(buffer, 0, read);
        }
        String response = bytes.toString(StandardCharsets.UTF_8);
        Matcher status = STATUS_LINE.matcher(response);
        int headersEnd = response.indexOf("\r\n\r\n");
        if (!status.lookingAt() || headersEnd < 0) {
            throw new IOException("the port does not serve HTTP");
        }
        return new Page(
                Integer.parseInt(status.group(1)),
                status.group(),
                response.substring(headersEnd + 4),
                bytes.size() > bytesMax);
    }

    private EtcdException unreachable(String reason) {
        return new EtcdException(EtcdException.Kind.UNREACHABLE, endpoint + ": " + reason);
    }
}

package dev.quorate.manager.etcd.grpc;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;

/// Contacts a port of a member without gRPC. Each call waits for a response, because the kernel
/// also accepts connections for a frozen process.
record ListenerCalls(ClientCredentials credentials, Endpoint endpoint, Duration deadline) {
    /// A listener sends its certificate first, so this works even if it rejects Quorate's.
    X509Certificate certificate() throws EtcdException, InterruptedException {
        return switch (handshake()) {
            case HandshakeResult.Completed(var served) -> served;
            case HandshakeResult.Rejected(var served, var _) -> served;
            case HandshakeResult.Untrusted(var served, var _) -> served;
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

    private EtcdException unreachable(String reason) {
        return new EtcdException(EtcdException.Kind.UNREACHABLE, endpoint + ": " + reason);
    }
}

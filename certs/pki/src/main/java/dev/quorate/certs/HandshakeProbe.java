package dev.quorate.certs;

import dev.quorate.Deadline;
import dev.quorate.Text;

import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocketFactory;

/// Performs a TLS handshake to find out which certificate a listener of etcd serves.
public final class HandshakeProbe {
    private final List<KeyManager> keys;
    private final List<X509Certificate> trusted;

    private HandshakeProbe(List<KeyManager> keys, List<X509Certificate> trusted) {
        this.keys = keys;
        this.trusted = trusted;
    }

    /// Returns a probe without a client certificate. A listener that requires one still sends its
    /// own certificate before it rejects the probe.
    public static HandshakeProbe anonymous(List<X509Certificate> trusted) {
        return new HandshakeProbe(List.of(), List.copyOf(trusted));
    }

    /// Returns a factory for ordinary connections with the same certificate and CAs.
    public SSLSocketFactory socketFactory() {
        return Tls.context(keys, Tls.etcdTrustManager(trusted)).getSocketFactory();
    }

    /// Returns a probe that presents the given certificate and trusts its CAs.
    public static HandshakeProbe as(TlsCredentials credentials) {
        return new HandshakeProbe(Tls.keyManagers(credentials), credentials.trusted());
    }

    /// Returns a probe that presents the certificate in these PEM files.
    public static HandshakeProbe as(Path certificate, Path key, List<X509Certificate> trusted)
            throws IOException {
        return new HandshakeProbe(List.of(Tls.keyManager(certificate, key)), List.copyOf(trusted));
    }

    /// Connects, performs the handshake and disconnects.
    ///
    /// @param host the name or address that the served certificate must be valid for
    /// @param deadline the total timeout, including name resolution; positive
    public HandshakeResult probe(String host, int port, Duration deadline)
            throws InterruptedException {
        var end = Deadline.after(deadline);
        // In TLS 1.2 the server checks the client certificate during the handshake, but in 1.3 only
        // afterwards. Use 1.3 only if the server rejects 1.2.
        var result = probe(host, port, Tls.Version.V1_2, end);
        if (result instanceof HandshakeResult.Broken(var reason) && Tls.isVersionAlert(reason)) {
            result = probe(host, port, Tls.Version.V1_3, end);
        }
        return result instanceof HandshakeResult.TimedOut
                ? new HandshakeResult.TimedOut(deadline)
                : result;
    }

    private HandshakeResult probe(String host, int port, Tls.Version version, Deadline end)
            throws InterruptedException {
        var socket = new Socket(Proxy.NO_PROXY);
        var attempt =
                new FutureTask<>(
                        () -> new HandshakeAttempt(keys, trusted, version).run(socket, host, port));
        // Use a separate thread, because the JDK has no timeout for name resolution or for a
        // handshake that trickles in. Closing the socket aborts the handshake.
        Thread.ofVirtual().name("handshake-" + Text.hostPort(host, port)).start(attempt);
        try {
            return attempt.get(end.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return new HandshakeResult.TimedOut(Duration.ZERO);
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "TLS probe of %s failed".formatted(Text.hostPort(host, port)), e);
        } finally {
            close(socket);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // Safe to ignore: no data was written.
            return;
        }
    }
}

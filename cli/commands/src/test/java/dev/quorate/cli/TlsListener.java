package dev.quorate.cli;

import dev.quorate.certs.TlsCredentials;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/// A TLS server that behaves like etcd: it rereads its certificate for each handshake and requires
/// a client certificate.
public final class TlsListener implements AutoCloseable {
    public interface Source {
        TlsCredentials read() throws IOException;
    }

    private final ServerSocket socket;
    private final Source source;

    public TlsListener(int port, Source source) throws IOException {
        this.socket = new ServerSocket();
        this.source = source;
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        Thread.ofVirtual().start(this::serve);
    }

    private void serve() {
        while (!socket.isClosed()) {
            try (var connection = socket.accept()) {
                handshake(connection);
            } catch (IOException | GeneralSecurityException _) {
                // The client sees the same failure, and the tests assert on the client.
            }
        }
    }

    private void handshake(Socket connection) throws IOException, GeneralSecurityException {
        var credentials = source.read();
        var factory = context(credentials).getSocketFactory();
        try (var tls = (SSLSocket) factory.createSocket(connection, null, true)) {
            tls.setNeedClientAuth(true);
            tls.startHandshake();
            // Closing at the first byte of a request spares each probe its timeout.
            var _ = tls.getInputStream().read();
        }
    }

    private static SSLContext context(TlsCredentials credentials)
            throws IOException, GeneralSecurityException {
        var keys = emptyStore();
        keys.setKeyEntry(
                "own",
                credentials.key(),
                new char[0],
                credentials.chain().toArray(X509Certificate[]::new));
        var keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keyManagers.init(keys, new char[0]);
        var authorities = emptyStore();
        authorities.setCertificateEntry("ca", credentials.trusted().getFirst());
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(authorities);
        var context = SSLContext.getInstance("TLS");
        context.init(keyManagers.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

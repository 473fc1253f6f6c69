package dev.quorate.certs;

import dev.quorate.ErrorText;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;

/// A single handshake with one TLS version.
final class HandshakeAttempt {
    private static final String ALERT = "Received fatal alert: ";
    private static final int LATE_ALERT_WAIT_MILLIS = 250;

    private final List<KeyManager> keys;
    private final Tls.Version version;
    private final RecordingTrustManager trust;

    HandshakeAttempt(List<KeyManager> keys, List<X509Certificate> trusted, Tls.Version version) {
        this.keys = keys;
        this.version = version;
        this.trust = new RecordingTrustManager(Tls.etcdTrustManager(trusted));
    }

    HandshakeResult run(Socket socket, String host, int port) {
        try {
            socket.connect(new InetSocketAddress(host, port));
        } catch (ConnectException e) {
            var reason = reason(e);
            return reason.contains("refused")
                    ? new HandshakeResult.Refused(reason)
                    : new HandshakeResult.Unreachable(reason);
        } catch (IOException e) {
            return new HandshakeResult.Unreachable(reason(e));
        }
        try (var secured = secured(socket, host, port)) {
            secured.startHandshake();
            if (version == Tls.Version.V1_3) {
                awaitLateAlert(secured);
            }
            return new HandshakeResult.Completed(trust.validation().orElseThrow().served());
        } catch (IOException e) {
            return failure(e);
        }
    }

    private SSLSocket secured(Socket socket, String host, int port) throws IOException {
        var context = Tls.context(keys, trust);
        var secured = (SSLSocket) context.getSocketFactory().createSocket(socket, host, port, true);
        var parameters = secured.getSSLParameters();
        parameters.setProtocols(new String[] {version.protocol()});
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secured.setSSLParameters(parameters);
        return secured;
    }

    private static void awaitLateAlert(SSLSocket socket) throws IOException {
        socket.setSoTimeout(LATE_ALERT_WAIT_MILLIS);
        try {
            if (socket.getInputStream().read() < 0) {
                throw new IOException("connection closed after the handshake");
            }
        } catch (SocketTimeoutException e) {
            // No alert arrived, so the server accepted the client certificate.
            return;
        }
    }

    private HandshakeResult failure(IOException problem) {
        if (Tls.isNoTls(problem)) {
            return new HandshakeResult.NoTls(reason(problem));
        }
        if (Tls.isUnreadableCertificate(problem)) {
            return new HandshakeResult.Unreadable(reason(problem));
        }
        return switch (trust.validation().orElse(null)) {
            case RecordingTrustManager.Accepted(var served) when trust.wasAskedForCertificate() ->
                    new HandshakeResult.Rejected(served, closeReason(problem));
            case RecordingTrustManager.Accepted _ ->
                    new HandshakeResult.Broken(closeReason(problem));
            case RecordingTrustManager.Declined(var served, var why) ->
                    new HandshakeResult.Untrusted(
                            served, CertificateRefusal.kindOf(why), reason(why));
            case null -> new HandshakeResult.Broken(closeReason(problem));
        };
    }

    /// Returns the message of the root cause, which the JDK wraps several times.
    static String reason(Throwable problem) {
        String message = rootMessage(problem);
        int alert = message.indexOf(ALERT);
        return alert < 0 ? message : "alert " + message.substring(alert + ALERT.length());
    }

    private static String rootMessage(Throwable problem) {
        var cause = problem;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause.getMessage() == null ? ErrorText.kindOf(cause) : cause.getMessage();
    }

    /// Describes how the server ended the connection: with or without a TLS alert.
    private static String closeReason(IOException problem) {
        var reason = reason(problem);
        return rootMessage(problem).contains(ALERT)
                ? reason
                : "the connection was closed without an alert (%s)".formatted(reason);
    }

    /// Records the server's certificate and delegates validation to another trust manager. Use one
    /// instance per handshake.
    private static final class RecordingTrustManager extends X509ExtendedTrustManager {
        private final X509ExtendedTrustManager delegate;
        private volatile @Nullable Validation validation;
        private volatile @Nullable ExtendedSSLSession session;

        RecordingTrustManager(X509ExtendedTrustManager delegate) {
            this.delegate = delegate;
        }

        /// The result of validating the server's certificate.
        sealed interface Validation {
            X509Certificate served();
        }

        record Accepted(X509Certificate served) implements Validation {}

        record Declined(X509Certificate served, Exception failure) implements Validation {}

        /// Returns the result, or empty if the server has not sent a certificate.
        Optional<Validation> validation() {
            return Optional.ofNullable(validation);
        }

        /// Returns whether the server has requested a client certificate. A server lists its
        /// signature algorithms only in that request.
        boolean wasAskedForCertificate() {
            ExtendedSSLSession seen = session;
            return seen != null && seen.getPeerSupportedSignatureAlgorithms().length > 0;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            session = (ExtendedSSLSession) ((SSLSocket) socket).getHandshakeSession();
            record(chain, () -> delegate.checkServerTrusted(chain, authType, socket));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            record(chain, () -> delegate.checkServerTrusted(chain, authType, engine));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType)
                throws CertificateException {
            record(chain, () -> delegate.checkServerTrusted(chain, authType));
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType, socket);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType, engine);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return delegate.getAcceptedIssuers();
        }

        private interface Check {
            void run() throws CertificateException;
        }

        private void record(X509Certificate[] chain, Check check) throws CertificateException {
            try {
                check.run();
                validation = new Accepted(chain[0]);
            } catch (CertificateException e) {
                validation = new Declined(chain[0], e);
                throw e;
            } catch (RuntimeException e) {
                // The JDK reports an empty list of CAs in this way.
                validation = new Declined(chain[0], e);
                throw new CertificateException(e);
            }
        }
    }
}

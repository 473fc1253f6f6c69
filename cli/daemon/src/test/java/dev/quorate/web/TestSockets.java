package dev.quorate.web;

import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.Tls;

import java.io.IOException;
import java.security.GeneralSecurityException;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// Creates client sockets for mutual TLS.
final class TestSockets {
    private TestSockets() {}

    static SSLSocketFactory of(KeyPairDirectory pair) throws IOException {
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {Tls.keyManager(pair.certificateFile(), pair.keyFile())},
                    new TrustManager[] {Tls.trustManager(Tls.certificates(pair.trustedFile()))},
                    null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support TLS", e);
        }
    }
}

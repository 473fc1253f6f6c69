package dev.quorate.certs;

import dev.quorate.net.Urls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;

/// Verifies servers whose names Go accepts and the JDK does not, such as `etcd_1`. The JDK still
/// verifies every chain, and all other names.
sealed class HostNameTrustManager extends X509ExtendedTrustManager permits EtcdTrustManager {
    private final X509ExtendedTrustManager jdk;

    HostNameTrustManager(List<X509Certificate> trusted) {
        this.jdk = Tls.jdkTrustManager(trusted);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        String host = Tls.withoutPort(engine.getPeerHost());
        if (needsOwnCheck(host, engine.getSSLParameters())) {
            check(chain, type, host);
        } else {
            jdk.checkServerTrusted(chain, type, engine);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        var tls = (SSLSocket) socket;
        String host = Tls.withoutPort(tls.getHandshakeSession().getPeerHost());
        if (needsOwnCheck(host, tls.getSSLParameters())) {
            check(chain, type, host);
        } else {
            jdk.checkServerTrusted(chain, type, socket);
        }
    }

    private static boolean needsOwnCheck(String host, SSLParameters parameters) {
        return parameters.getEndpointIdentificationAlgorithm() != null && !Urls.isStandard(host);
    }

    private void check(X509Certificate[] chain, String type, String host)
            throws CertificateException {
        jdk.checkServerTrusted(chain, type);
        if (!Tls.covers(chain[0], host)) {
            // These are the JDK's words, by which callers recognize the cause.
            throw new CertificateException(
                    "No subject alternative DNS name matching %s found.".formatted(host));
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        jdk.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        jdk.checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        jdk.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        jdk.checkClientTrusted(chain, type, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return jdk.getAcceptedIssuers();
    }
}

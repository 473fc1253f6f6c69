package dev.quorate.certs;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;

/// Trusts an etcd server if the JDK does, or else if `etcdctl` would. Neither set of rules includes
/// the other: only the JDK accepts an expired root CA, with which backups must continue.
final class EtcdTrustManager extends HostNameTrustManager {

    private final GoVerifier go;

    EtcdTrustManager(List<X509Certificate> trusted) {
        super(trusted);
        this.go = new GoVerifier(trusted);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        try {
            super.checkServerTrusted(chain, type, engine);
        } catch (CertificateException _) {
            go.verify(List.of(chain), Tls.withoutPort(engine.getPeerHost()));
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        try {
            super.checkServerTrusted(chain, type, socket);
        } catch (CertificateException _) {
            String host = ((SSLSocket) socket).getHandshakeSession().getPeerHost();
            go.verify(List.of(chain), Tls.withoutPort(host));
        }
    }
}

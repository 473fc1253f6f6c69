package dev.quorate.web;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.certs.Tls;
import dev.quorate.manager.state.StateStamp;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/// The certificate of the HTTP server. It is read again when its files change, so that a renewal
/// needs no restart.
public final class ServerCertificate {
    private static final Logger LOG = LoggerFactory.getLogger(ServerCertificate.class);

    private final Path certificate;
    private final Path key;
    private List<StateStamp> stamps = List.of();
    private volatile Loaded loaded;

    private record Loaded(X509Certificate leaf, SSLContext context) {}

    private ServerCertificate(Path certificate, Path key) throws IOException {
        this.certificate = certificate;
        this.key = key;
        this.loaded = load();
    }

    /// @throws OperatorException if a file is unusable, or if the files do not match
    public static ServerCertificate read(Path certificate, Path key) throws IOException {
        try {
            return new ServerCertificate(certificate, key);
        } catch (OperatorException unusable) {
            throw unusable.code()
                    .error(
                            "cannot use --tls-cert and --tls-key: " + unusable.problem(),
                            Remedy.check(
                                    "pass a PEM certificate for the name of this machine, and its"
                                            + " unencrypted key"),
                            unusable)
                    .as(Failure.BAD_INPUT);
        }
    }

    private Loaded load() throws IOException {
        Tls.checkMatch(certificate, key);
        var leaf = Tls.certificates(certificate).getFirst();
        if (Tls.hosts(leaf).isEmpty()) {
            throw ErrorCode.LISTEN_FAILED.error(
                    certificate + " has no subject alternative name",
                    Remedy.check("use a certificate for the name of this machine"));
        }
        return new Loaded(leaf, Tls.serverContext(certificate, key));
    }

    /// Returns the server side of a new TLS connection.
    synchronized SSLEngine newEngine() {
        try {
            var current = List.of(StateStamp.of(certificate), StateStamp.of(key));
            if (!current.equals(stamps)) {
                stamps = current;
                loaded = load();
            }
        } catch (OperatorException | IOException unusable) {
            LOG.atWarn()
                    .log(
                            "cannot reload the TLS certificate, keeping the previous one: {}",
                            unusable.getMessage());
        }
        SSLEngine engine = loaded.context().createSSLEngine();
        engine.setUseClientMode(false);
        return engine;
    }

    boolean covers(String host) {
        return Tls.covers(loaded.leaf(), host);
    }

    List<String> hosts() {
        return Tls.hosts(loaded.leaf());
    }
}

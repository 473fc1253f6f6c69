package dev.quorate.manager.etcd.grpc;

import dev.quorate.OperatorException;
import dev.quorate.certs.HandshakeProbe;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.ClientCertificate;
import dev.quorate.manager.spec.ExternalSpec.Login;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The files for connecting to members. They are read again for each new connection or login, so a
/// renewed certificate or password needs no restart.
///
/// @param tls false for plain HTTP
/// @param caFile the CAs that sign the server certificates; empty for the CAs of this machine
public record ClientCredentials(
        boolean tls,
        Optional<Path> caFile,
        Optional<ClientCertificate> client,
        Optional<Login> login) {

    /// Returns the credentials of an external cluster.
    public static ClientCredentials of(ExternalSpec spec) {
        return new ClientCredentials(spec.usesTls(), spec.caFile(), spec.client(), spec.login());
    }

    /// Returns credentials with a client certificate and no password.
    public static ClientCredentials mutualTls(Path caFile, Path certFile, Path keyFile) {
        var client = new ClientCertificate(certFile, keyFile);
        return new ClientCredentials(
                true, Optional.of(caFile), Optional.of(client), Optional.empty());
    }

    /// Returns a probe that performs handshakes with these credentials.
    public HandshakeProbe handshakes() throws IOException {
        var trusted =
                caFile.isPresent()
                        ? Tls.certificates(caFile.get())
                        : tls ? Tls.machineCas() : List.<X509Certificate>of();
        return client.isPresent()
                ? HandshakeProbe.as(client.get().certFile(), client.get().keyFile(), trusted)
                : HandshakeProbe.anonymous(trusted);
    }

    /// @throws EtcdException of kind `UNTRUSTED` if TLS is why the endpoint closes connections
    void requireHandshake(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        String refusal;
        try {
            var result = handshakes().probe(endpoint.address(), endpoint.port(), deadline);
            if (!tls && result.served().isPresent()) {
                refusal = "the server expects TLS, but the endpoint uses http://";
            } else if (result instanceof HandshakeResult.Rejected(var _, var reason)) {
                refusal = "the server rejected the client certificate: " + reason;
            } else {
                return;
            }
        } catch (IOException | OperatorException e) {
            refusal = GrpcFailures.reason(e);
        }
        throw new EtcdException(
                EtcdException.Kind.UNTRUSTED, "%s: TLS failed: %s".formatted(endpoint, refusal));
    }

    /// @throws EtcdException of kind `UNTRUSTED` if a file cannot be used
    SslContext context() throws EtcdException {
        try {
            var builder = Http2Tls.configure(SslContextBuilder.forClient());
            if (caFile.isPresent()) {
                builder.trustManager(Tls.trustManager(caFile.get()));
            } else {
                builder.trustManager(Tls.systemTrustManager());
            }
            if (client.isPresent()) {
                builder.keyManager(Tls.keyManager(client.get().certFile(), client.get().keyFile()));
            }
            return builder.build();
        } catch (IOException | OperatorException e) {
            throw new EtcdException(
                    EtcdException.Kind.UNTRUSTED,
                    "cannot use the TLS files: " + GrpcFailures.reason(e),
                    e);
        }
    }
}

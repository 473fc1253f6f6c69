package dev.quorate.manager.etcd.grpc;

import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.ClientCertificate;
import dev.quorate.manager.spec.ExternalSpec.Login;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;

import java.io.IOException;
import java.nio.file.Path;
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

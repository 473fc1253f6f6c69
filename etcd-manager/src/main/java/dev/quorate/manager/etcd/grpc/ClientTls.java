package dev.quorate.manager.etcd.grpc;

import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.EtcdException;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The TLS files for connecting to members. They are read again for each new connection, so a
/// renewed certificate needs no restart.
///
/// @param caBundle PEM file with the CA certificates that are trusted to sign server certificates
/// @param certificate PEM file with the client certificate
/// @param key PEM file with its PKCS#8 private key
public record ClientTls(Path caBundle, Path certificate, Path key) {
    /// @throws EtcdException of kind `UNTRUSTED` if a file cannot be used
    SslContext context() throws EtcdException {
        for (var file : List.of(caBundle, certificate, key)) {
            if (!Files.isReadable(file)) {
                throw new EtcdException(
                        EtcdException.Kind.UNTRUSTED, "cannot read %s".formatted(file));
            }
        }
        try {
            return Http2Tls.configure(SslContextBuilder.forClient())
                    .trustManager(Tls.trustManager(caBundle))
                    .keyManager(Tls.keyManager(certificate, key))
                    .build();
        } catch (IOException | OperatorException e) {
            throw new EtcdException(
                    EtcdException.Kind.UNTRUSTED,
                    "cannot use certificate %s with key %s and CA bundle %s: %s"
                            .formatted(certificate, key, caBundle, GrpcFailures.reason(e)),
                    e);
        }
    }
}

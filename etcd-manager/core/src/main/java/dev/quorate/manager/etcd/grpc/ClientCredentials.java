package dev.quorate.manager.etcd.grpc;

import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.certs.HandshakeProbe;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.Tls;
import dev.quorate.io.UserText;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.StatefulSetSpec;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/// The files for connecting to members. They are read again for each new connection or login, so a
/// renewed certificate or password needs no restart.
///
/// @param tls false for plain HTTP
/// @param caFile the CAs that sign the server certificates; empty for the CAs of this machine
/// @param statefulSet the StatefulSet whose pods may need a [Tunnel]
public record ClientCredentials(
        boolean tls,
        Optional<Path> caFile,
        Optional<ClientCertificate> client,
        Optional<Login> login,
        Optional<StatefulSetSpec> statefulSet) {
    /// Creates credentials for direct connections.
    public ClientCredentials(
            boolean tls,
            Optional<Path> caFile,
            Optional<ClientCertificate> client,
            Optional<Login> login) {
        this(tls, caFile, client, login, Optional.empty());
    }

    /// Returns the credentials of an adopted cluster.
    public static ClientCredentials of(AdoptedAccess spec) {
        return new ClientCredentials(
                spec.usesTls(), spec.caFile(), spec.client(), spec.login(), spec.statefulSet());
    }

    /// Returns credentials with a client certificate and no password.
    public static ClientCredentials mutualTls(Path caFile, Path certFile, Path keyFile) {
        var client = new ClientCertificate(certFile, keyFile);
        return new ClientCredentials(
                true, Optional.of(caFile), Optional.of(client), Optional.empty());
    }

    /// Reads a user's password, which is the first line of its file. Spaces and quotes are part of
    /// it.
    public static String readPassword(Login login) throws IOException {
        return UserText.read(login.passwordFile()).lines().findFirst().orElse("");
    }

    /// Returns a clause about a rejected password that an editor does not show, or an empty string.
    /// Such a password is valid, so it is tried as it is.
    static String hintAfterRejection(Login login, String password) {
        if (password.isEmpty()) {
            return "; line 1 of %s is empty".formatted(login.passwordFile());
        }
        if (!password.equals(password.strip())) {
            return "; line 1 of %s begins or ends with a space, which counts as part of the password"
                    .formatted(login.passwordFile());
        }
        return "";
    }

    /// Describes a failure of [#readPassword].
    public static String whyUnreadable(Login login, IOException failure) {
        String cause =
                failure instanceof UserText.UnreadableException notText
                        ? "it " + notText.reason()
                        : ErrorText.kindOf(failure);
        return "cannot read the password file %s: %s".formatted(login.passwordFile(), cause);
    }

    private Optional<Tunnel> tunnel(Endpoint endpoint) {
        return statefulSet.flatMap(set ->
                ServiceLoader.load(Tunnel.class, Tunnel.class.getClassLoader())
                        .findFirst()
                        .filter(tunnel -> tunnel.carries(set, endpoint)));
    }

    /// Returns the address for one new connection to an endpoint.
    Endpoint route(Endpoint endpoint) throws EtcdException {
        var tunnel = tunnel(endpoint);
        try {
            return tunnel.isEmpty()
                    ? endpoint
                    : tunnel.get().open(statefulSet.orElseThrow(), endpoint);
        } catch (IOException | OperatorException | InterruptedException failed) {
            if (failed instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new EtcdException(
                    EtcdException.Kind.UNREACHABLE,
                    "%s: cannot forward the port: %s"
                            .formatted(endpoint, GrpcFailures.reason(failed)),
                    failed);
        }
    }

    /// Returns a probe that performs handshakes with these credentials.
    public HandshakeProbe handshakes() throws IOException {
        List<X509Certificate> trusted = trusted();
        return client.isPresent()
                ? HandshakeProbe.as(client.get().certFile(), client.get().keyFile(), trusted)
                : HandshakeProbe.anonymous(trusted);
    }

    private List<X509Certificate> trusted() throws IOException {
        if (caFile.isPresent()) {
            return Tls.certificates(caFile.get());
        }
        return tls ? Tls.machineCas() : List.of();
    }

    /// @throws EtcdException of kind `UNTRUSTED` if TLS is why the endpoint closes connections
    void requireHandshake(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        if (tunnel(endpoint).isPresent()) {
            return;
        }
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

    /// @throws EtcdException of kind `TLS_FILES` if a file cannot be used
    SslContext context() throws EtcdException {
        try {
            var builder = Http2Tls.configure(SslContextBuilder.forClient());
            builder.trustManager(Tls.etcdTrustManager(trusted()));
            if (client.isPresent()) {
                builder.keyManager(Tls.keyManager(client.get().certFile(), client.get().keyFile()));
            }
            return builder.build();
        } catch (IOException | OperatorException e) {
            throw new EtcdException(
                    EtcdException.Kind.TLS_FILES,
                    "cannot use the TLS files: " + GrpcFailures.reason(e),
                    e);
        }
    }
}

package dev.quorate.app.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.etcd.proto.ClusterGrpc;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.MemberListResponse;
import dev.quorate.manager.etcd.proto.ResponseHeader;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.local.TestPorts;

import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Tests the refusals that need no etcd: unusable files, and servers that are no supported etcd.
class ConnectionCheckTest {

    /// Files are checked before any connection is made.
    private static final List<URI> UNUSED = List.of(URI.create("https://127.0.0.1:1"));

    @TempDir Path directory;

    @Test
    void refusesIfNoEndpointResponds() {
        var closed = "127.0.0.1:" + TestPorts.free();

        assertRefused(
                at("https://" + closed),
                ErrorCode.CLUSTER_UNREACHABLE,
                closed,
                "Connection refused");
    }

    @Test
    void refusesExpiredClientCertificate() throws Exception {
        var expired =
                TestCertificates.issue(
                        directory, "root", Instant.now().minus(Duration.ofDays(400)));

        assertRefused(
                with(expired.certFile(), expired.keyFile()),
                ErrorCode.CERT_EXPIRED,
                expired.certFile() + " expired at");
    }

    @Test
    void refusesKeyOfAnotherCertificate() throws Exception {
        var certificate = TestCertificates.issue(directory, "root", Instant.now()).certFile();
        var key = TestCertificates.issue(directory, "other", Instant.now()).keyFile();

        assertRefused(with(certificate, key), ErrorCode.KEY_MISMATCH, key + " does not match");
    }

    @Test
    void refusesMissingFiles() throws Exception {
        var certificate = TestCertificates.issue(directory, "root", Instant.now()).certFile();
        var missing = directory.resolve("missing");
        var withCa =
                new AdoptedAccess(
                        UNUSED,
                        Optional.of(missing),
                        Optional.empty(),
                        Optional.empty(),
                        InstallationKind.OTHER);
        var withLogin =
                new AdoptedAccess(
                        UNUSED,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(new Login("root", directory)),
                        InstallationKind.OTHER);
        var code = ErrorCode.CREDENTIALS_INVALID;

        assertRefused(
                with(certificate, missing), code, "the key file " + missing + ": no such file");
        assertRefused(withCa, code, "the CA file " + missing);
        assertRefused(withLogin, code, "the password file", "not a regular file");
    }

    @Test
    void refusesEtcdBefore34() throws Exception {
        assertStandInRefused(7, "3.3.27", ErrorCode.UNSUPPORTED_VERSION, "runs etcd 3.3.27");
    }

    /// kine sends empty headers and an emulated version (k3s-io/kine, `pkg/server`).
    @Test
    void refusesKine() throws Exception {
        assertStandInRefused(0, "3.5.13", ErrorCode.NOT_ETCD, "kine");
    }

    @Test
    void refusesServerWithoutSnapshots() throws Exception {
        assertStandInRefused(7, "3.5.13", ErrorCode.NOT_ETCD, "snapshot is not supported");
    }

    /// Stands in for servers that the test binaries do not include.
    private static void assertStandInRefused(
            long clusterId, String version, ErrorCode code, String text) throws IOException {
        var header = ResponseHeader.newBuilder().setClusterId(clusterId).setMemberId(clusterId);
        Server server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", TestPorts.free()))
                        .addService(
                                always(
                                        ClusterGrpc.getMemberListMethod(),
                                        MemberListResponse.newBuilder().setHeader(header).build()))
                        .addService(
                                always(
                                        MaintenanceGrpc.getStatusMethod(),
                                        StatusResponse.newBuilder()
                                                .setHeader(header)
                                                .setVersion(version)
                                                .build()))
                        .build()
                        .start();
        try {
            assertRefused(at("http://127.0.0.1:" + server.getPort()), code, text);
        } finally {
            server.shutdownNow();
        }
    }

    private static <Q, A> ServerServiceDefinition always(
            MethodDescriptor<Q, A> method, A response) {
        return ServerServiceDefinition.builder(method.getServiceName())
                .addMethod(
                        method,
                        ServerCalls.asyncUnaryCall((_, caller) -> {
                            caller.onNext(response);
                            caller.onCompleted();
                        }))
                .build();
    }

    private static AdoptedAccess at(String url) {
        return new AdoptedAccess(
                List.of(URI.create(url)),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                InstallationKind.OTHER);
    }

    private static AdoptedAccess with(Path certificate, Path key) {
        return new AdoptedAccess(
                UNUSED,
                Optional.empty(),
                Optional.of(new ClientCertificate(certificate, key)),
                Optional.empty(),
                InstallationKind.OTHER);
    }

    private static void assertRefused(AdoptedAccess spec, ErrorCode code, String... texts) {
        var error =
                catchThrowableOfType(
                        OperatorException.class,
                        () -> ConnectionCheck.run(spec, InstantSource.system()));
        assertThat(error).hasMessageContainingAll(texts);
        assertThat(error.code()).as(error.problem()).isEqualTo(code);
        assertThat(error.failure().exitCode())
                .isEqualTo(code == ErrorCode.CLUSTER_UNREACHABLE ? 10 : 2);
        assertThat(error.unchanged()).isEqualTo("Nothing was registered.");
    }
}

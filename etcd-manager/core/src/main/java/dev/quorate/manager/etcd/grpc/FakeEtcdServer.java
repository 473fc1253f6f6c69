package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import dev.quorate.certs.MemberFiles;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.proto.ClusterGrpc;
import dev.quorate.manager.etcd.proto.DowngradeInfo;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.Member;
import dev.quorate.manager.etcd.proto.MemberListResponse;
import dev.quorate.manager.etcd.proto.RangeResponse;
import dev.quorate.manager.etcd.proto.ResponseHeader;
import dev.quorate.manager.etcd.proto.SnapshotResponse;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;

/// A TLS server that responds like an idle member with an empty database.
///
/// The JVM startup cache is recorded before etcd is installed, and contains only the classes used
/// during recording. This server lets the recording include connections, handshakes and messages.
public final class FakeEtcdServer implements AutoCloseable {
    private final Server server;

    private FakeEtcdServer(Server server) {
        this.server = server;
    }

    /// Starts the server.
    ///
    /// @param hosts the hosts of all members; member IDs start at 1, and the first member is the
    ///   leader
    /// @param index the index of this server's host
    /// @param files provides the server certificate; clients need a certificate from the same CA
    /// @throws IOException if the port is in use
    public static FakeEtcdServer at(
            List<HostSpec> hosts, int index, MemberFiles files, byte[] snapshot)
            throws IOException {
        var pair = files.server();
        var keys = Tls.keyManager(pair.certificateFile(), pair.keyFile());
        var tls =
                Http2Tls.configure(SslContextBuilder.forServer(keys))
                        .trustManager(Tls.trustManager(pair.trustedFile()))
                        .clientAuth(ClientAuth.REQUIRE)
                        .build();
        var header =
                ResponseHeader.newBuilder()
                        .setClusterId(1)
                        .setMemberId(1L + index)
                        .setRevision(1)
                        .setRaftTerm(1)
                        .build();
        var status =
                StatusResponse.newBuilder()
                        .setHeader(header)
                        .setVersion(EtcdVersion.DEFAULT.toString())
                        .setLeader(1)
                        .setRaftTerm(1)
                        .setDowngradeInfo(DowngradeInfo.getDefaultInstance())
                        .build();
        var members =
                MemberListResponse.newBuilder()
                        .setHeader(header)
                        .addAllMembers(
                                IntStream.range(0, hosts.size())
                                        .mapToObj(each ->
                                                Member.newBuilder()
                                                        .setID(1L + each)
                                                        .setName(hosts.get(each).name())
                                                        .addPeerURLs(hosts.get(each).peerUrl())
                                                        .build())
                                        .toList())
                        .build();
        var read = RangeResponse.newBuilder().setHeader(header).build();
        return new FakeEtcdServer(
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(
                                        hosts.get(index).address(), hosts.get(index).clientPort()))
                        .sslContext(tls)
                        .addService(maintenance(status, snapshot))
                        .addService(always(ClusterGrpc.getMemberListMethod(), members))
                        .addService(always(KVGrpc.getRangeMethod(), read))
                        .build()
                        .start());
    }

    private static ServerServiceDefinition maintenance(StatusResponse status, byte[] snapshot) {
        var whole = SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(snapshot)).build();
        return ServerServiceDefinition.builder(MaintenanceGrpc.SERVICE_NAME)
                .addMethod(MaintenanceGrpc.getStatusMethod(), answering(status))
                .addMethod(MaintenanceGrpc.getSnapshotMethod(), answering(whole))
                .build();
    }

    private static <Q, A> ServerCallHandler<Q, A> answering(A answer) {
        return ServerCalls.asyncUnaryCall((request, caller) -> {
            caller.onNext(answer);
            caller.onCompleted();
        });
    }

    private static <Q extends Message, A extends Message> ServerServiceDefinition always(
            MethodDescriptor<Q, A> method, A answer) {
        return ServerServiceDefinition.builder(method.getServiceName())
                .addMethod(method, answering(answer))
                .build();
    }

    @Override
    public void close() {
        server.shutdownNow();
        // Until then, an open connection can still get an answer.
        try {
            server.awaitTermination();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}

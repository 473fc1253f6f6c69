package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.Maintenance;
import dev.quorate.manager.etcd.proto.CompactionRequest;
import dev.quorate.manager.etcd.proto.CompactionResponse;
import dev.quorate.manager.etcd.proto.DefragmentRequest;
import dev.quorate.manager.etcd.proto.DefragmentResponse;
import dev.quorate.manager.etcd.proto.HashKVRequest;
import dev.quorate.manager.etcd.proto.HashKVResponse;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.ResponseHeader;
import dev.quorate.manager.etcd.proto.StatusRequest;
import dev.quorate.manager.etcd.proto.StatusResponse;

import io.grpc.Context;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Tests the deadline that a member receives with a request that reads its whole database.
class ScanDeadlineTest {
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final long GIB = 1L << 30;

    private final GrpcEtcd etcd =
            new GrpcEtcd(
                    new ClientCredentials(
                            false, Optional.empty(), Optional.empty(), Optional.empty()));
    private final Server server =
            NettyServerBuilder.forAddress(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(new MaintenanceService())
                    .addService(new KeyService())
                    .build();
    private volatile long databaseBytes;
    private volatile Duration received = Duration.ZERO;

    private final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
        @Override
        public void status(StatusRequest request, StreamObserver<StatusResponse> caller) {
            respond(caller, StatusResponse.newBuilder().setDbSize(databaseBytes).build());
        }

        @Override
        public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> caller) {
            var header = ResponseHeader.newBuilder().setMemberId(1).setRevision(7);
            respond(caller, HashKVResponse.newBuilder().setHeader(header).build());
        }

        @Override
        public void defragment(
                DefragmentRequest request, StreamObserver<DefragmentResponse> caller) {
            respond(caller, DefragmentResponse.getDefaultInstance());
        }
    }

    private final class KeyService extends KVGrpc.KVImplBase {
        @Override
        public void compact(CompactionRequest request, StreamObserver<CompactionResponse> caller) {
            respond(caller, CompactionResponse.getDefaultInstance());
        }
    }

    private <T> void respond(StreamObserver<T> caller, T response) {
        received =
                Duration.ofMillis(
                        Context.current().getDeadline().timeRemaining(TimeUnit.MILLISECONDS));
        caller.onNext(response);
        caller.onCompleted();
    }

    @BeforeEach
    void start() throws IOException {
        server.start();
    }

    @AfterEach
    void stop() {
        etcd.close();
        server.shutdownNow();
    }

    private Endpoint member() {
        return new Endpoint("127.0.0.1", server.getPort());
    }

    private void assertReceivedMinutes(int minutes) {
        assertThat(received)
                .isBetween(Duration.ofMinutes(minutes - 1), Duration.ofMinutes(minutes));
    }

    @Test
    void hashKvGetsFiveMoreMinutesForEachGibibyte() throws Exception {
        var _ = etcd.hash(member(), 7, DEADLINE);
        assertReceivedMinutes(1);

        databaseBytes = 8 * GIB;
        var _ = etcd.hash(member(), 7, DEADLINE);
        assertReceivedMinutes(41);
    }

    @Test
    void compactionAndDefragmentationGetTheSameTime() throws Exception {
        databaseBytes = 8 * GIB;

        etcd.maintain(member(), new Maintenance.Compact(7), DEADLINE);
        assertReceivedMinutes(41);

        etcd.maintain(member(), new Maintenance.Defragment(), DEADLINE);
        assertReceivedMinutes(41);
    }

    @Test
    void permissionCheckKeepsItsDeadline() throws Exception {
        databaseBytes = 8 * GIB;

        var _ = etcd.hash(member(), Long.MAX_VALUE, DEADLINE);

        assertReceivedMinutes(1);
    }
}

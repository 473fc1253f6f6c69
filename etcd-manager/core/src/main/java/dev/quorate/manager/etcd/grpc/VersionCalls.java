package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;

import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.StatusRequest;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.protobuf.ProtoUtils;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/// Reads and lowers the cluster version of a managed cluster.
final class VersionCalls {

    private static final Pattern CLUSTER = Pattern.compile("\"etcdcluster\":\"([^\"]*)\"");

    /// `DowngradeRequest` has two fields: the action (1) and the version (2). The response is not
    /// needed.
    private static final MethodDescriptor<Empty, Empty> DOWNGRADE =
            MethodDescriptor.newBuilder(
                            ProtoUtils.marshaller(Empty.getDefaultInstance()),
                            ProtoUtils.marshaller(Empty.getDefaultInstance()))
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName(MaintenanceGrpc.SERVICE_NAME + "/Downgrade")
                    .build();

    private static final int ENABLE = 1;
    private static final int CANCEL = 2;

    private VersionCalls() {}

    static ClusterVersion read(
            Endpoint endpoint,
            Connection connection,
            ClientCredentials credentials,
            Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            var status =
                    connection.call(
                            MaintenanceGrpc.getStatusMethod(),
                            StatusRequest.getDefaultInstance(),
                            GrpcEtcd.within(deadline));
            EtcdVersion cluster = agreed(endpoint, credentials, deadline);
            EtcdVersion storage = EtcdVersion.reported(status.getStorageVersion()).orElse(cluster);

            return ClusterVersion.of(storage)
                    .withDowngrading(status.getDowngradeInfo().getEnabled())
                    .and(ClusterVersion.of(cluster));
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, "status", deadline, e);
        } catch (IOException e) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER,
                    "cannot read the cluster version from %s: %s"
                            .formatted(endpoint, e.getMessage()),
                    e);
        }
    }

    /// Reads the cluster version over HTTP, because no gRPC call returns it.
    private static EtcdVersion agreed(
            Endpoint endpoint, ClientCredentials credentials, Duration deadline)
            throws EtcdException, IOException {
        String body = new ListenerCalls(credentials, endpoint, deadline).get("/version");
        var found = CLUSTER.matcher(body);
        return EtcdVersion.reported(found.find() ? found.group(1) : "")
                .orElseThrow(() -> new IOException(Text.shortened(body, 200)));
    }

    /// @param target empty to cancel the downgrade
    static void downgrade(Connection connection, Optional<EtcdVersion> target, CallOptions options)
            throws StatusException, InterruptedException {
        var version = target.map(EtcdVersion::line).orElse("");
        var fields =
                UnknownFieldSet.newBuilder()
                        .mergeVarintField(1, target.isPresent() ? ENABLE : CANCEL)
                        .mergeLengthDelimitedField(2, ByteString.copyFromUtf8(version));
        connection.call(
                DOWNGRADE, Empty.newBuilder().setUnknownFields(fields.build()).build(), options);
    }
}

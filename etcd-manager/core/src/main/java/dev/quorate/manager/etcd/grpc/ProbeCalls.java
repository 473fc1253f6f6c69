package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.StatusRequest;

import io.grpc.CallOptions;
import io.grpc.StatusException;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Sends one member a status request, a linearizable read and a serializable read. The calls run
/// concurrently with one deadline, so a frozen member delays the probe only once.
final class ProbeCalls {
    private final Endpoint endpoint;
    private final Duration deadline;

    ProbeCalls(Endpoint endpoint, Duration deadline) {
        this.endpoint = endpoint;
        this.deadline = deadline;
    }

    /// @param status present only for the status request
    /// @param problem empty if the call succeeded
    private record Part(
            Optional<EndpointProbe.Status> status, String problem, EtcdException.Kind kind) {
        boolean succeeded() {
            return problem.isEmpty();
        }
    }

    EndpointProbe run(Connection connection) throws InterruptedException {
        var options = GrpcEtcd.within(deadline);
        List<Callable<Part>> calls =
                List.of(
                        () -> status(connection, options),
                        () -> read(connection, options, false),
                        () -> read(connection, options, true));
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var parts = threads.invokeAll(calls).stream().map(Future::resultNow).toList();
            var status = parts.get(0).status();
            var failed =
                    parts.stream()
                            .filter(part -> !part.succeeded())
                            .findFirst()
                            .orElse(parts.getFirst());
            return new EndpointProbe(
                    status,
                    parts.get(1).succeeded(),
                    parts.get(2).succeeded(),
                    status.map(ResponseMapper::alarms).orElse(List.of()),
                    failed.problem(),
                    failed.kind());
        }
    }

    private Part status(Connection connection, CallOptions options) throws InterruptedException {
        try {
            var answer =
                    connection.call(
                            MaintenanceGrpc.getStatusMethod(),
                            StatusRequest.getDefaultInstance(),
                            options);
            return new Part(
                    Optional.of(ResponseMapper.status(answer)), "", EtcdException.Kind.OTHER);
        } catch (StatusException e) {
            return failed("status", e);
        }
    }

    private Part read(Connection connection, CallOptions options, boolean serializable)
            throws InterruptedException {
        try {
            connection.call(KVGrpc.getRangeMethod(), GrpcEtcd.read(serializable), options);
        } catch (StatusException e) {
            // A login starts only after the member has responded to the read.
            var responded =
                    serializable && PasswordLogin.TIMED_OUT.equals(e.getStatus().getDescription());
            if (!responded && !GrpcFailures.isDeniedByServer(e.getStatus())) {
                return failed(serializable ? "serializable read" : "linearizable read", e);
            }
        }
        return new Part(Optional.empty(), "", EtcdException.Kind.OTHER);
    }

    private Part failed(String call, StatusException failure) {
        var problem = GrpcFailures.of(endpoint, call, deadline, failure);
        return new Part(Optional.empty(), GrpcFailures.reason(problem), problem.kind());
    }
}

package dev.quorate.statefulset;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.Tunnel;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.kubernetes.KubeStream;
import dev.quorate.restore.kubernetes.Kubeconfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Connects to etcd like `kubectl port-forward`, if this machine has a kubeconfig and the endpoint
/// has a name that exists only inside Kubernetes.
public final class PortForward implements Tunnel {
    private static final Logger LOG = LoggerFactory.getLogger(PortForward.class);
    private static final int ACCEPT_MILLIS = 60_000;

    /// Shared by all connections, because a credential plugin may be slow.
    private static final Map<StatefulSetSpec, StatefulSetApi> CLIENTS = new HashMap<>();

    @Override
    public boolean carries(StatefulSetSpec set, Endpoint endpoint) {
        var internal =
                ".+\\.svc(\\..*)?|(?!localhost$)([-a-z0-9]+|%s-\\d+\\.[^.]+)(\\.%s)?"
                        .formatted(set.name(), set.namespace());
        if (!endpoint.address().matches(internal)) {
            return false;
        }
        List<Path> files =
                set.kubeconfig().map(List::of).orElseGet(() -> Kubeconfig.locate(System.getenv()));
        return files.stream().anyMatch(Files::exists);
    }

    private static synchronized StatefulSetApi api(StatefulSetSpec set)
            throws IOException, InterruptedException {
        var api = CLIENTS.get(set);
        if (api == null) {
            api = StatefulSetApi.connect(set, System.getenv(), AdoptedSteps.PROBE_TIMEOUT);
            CLIENTS.put(set, api);
        }
        return api;
    }

    @Override
    public Endpoint open(StatefulSetSpec set, Endpoint endpoint)
            throws IOException, InterruptedException {
        var api = api(set);
        var host = endpoint.address().split("\\.", 2)[0];
        // The name of a Service stands for any pod.
        var pod =
                api.pods().stream()
                        .filter(it ->
                                !host.matches(set.name() + "-\\d+")
                                        || StatefulSetApi.name(it).equals(host))
                        .filter(it -> it.at("/status/phase").asString("").equals("Running"))
                        .min(Comparator.comparingLong(PortForward::failingContainers))
                        .orElseThrow(() -> new IOException("no pod is running at this name"));
        var client = new CompletableFuture<Socket>();
        var header = new int[] {2, 2};
        // Each channel starts with the port number. Channel 1 then reports a failed connection.
        KubeStream.Receiver receiver =
                (channel, bytes) -> {
                    int skipped = Math.min(header[channel], bytes.length);
                    header[channel] -= skipped;
                    if (skipped < bytes.length) {
                        if (channel == 1) {
                            throw new IOException("connection refused");
                        }
                        client.join()
                                .getOutputStream()
                                .write(bytes, skipped, bytes.length - skipped);
                    }
                };
        var stream =
                api.stream(
                        StatefulSetApi.name(pod), "portforward?ports=" + endpoint.port(), receiver);
        var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        server.setSoTimeout(ACCEPT_MILLIS);
        Thread.startVirtualThread(() -> forward(server, client, stream));
        return new Endpoint(server.getInetAddress().getHostAddress(), server.getLocalPort());
    }

    private static long failingContainers(JsonNode pod) {
        return pod.at("/status/containerStatuses")
                .valueStream()
                .mapToLong(PortForward::failureRank)
                .sum();
    }

    private static int failureRank(JsonNode container) {
        if (container.path("ready").asBoolean(false)) {
            return 0;
        }
        return container.at("/state/running").isObject() ? 1 : 2;
    }

    private static void forward(
            ServerSocket server, CompletableFuture<Socket> client, KubeStream stream) {
        try (server;
                stream;
                var socket = server.accept()) {
            server.close();
            socket.setTcpNoDelay(true);
            client.complete(socket);
            Thread.startVirtualThread(() -> {
                try (stream) {
                    stream.send(socket.getInputStream());
                } catch (IOException | InterruptedException ended) {
                    LOG.debug("cannot forward to the pod", ended);
                }
            });
            stream.awaitEnd(Duration.ofDays(1));
        } catch (IOException | InterruptedException ended) {
            client.completeExceptionally(ended);
            LOG.debug("cannot forward from the pod", ended);
        }
    }
}

package dev.quorate.tests.pods;

import static dev.quorate.tests.hosts.EtcdStatefulSet.Option.VOLUME_ROOT;
import static dev.quorate.tests.hosts.EtcdStatefulSet.Option.WAL_DIR;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.statefulset.StatefulSetApi;
import dev.quorate.restore.statefulset.StatefulSetDriver;
import dev.quorate.tests.hosts.PodCluster;
import dev.quorate.tests.restores.InPlaceDriverContract;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// Runs the contract on a StatefulSet with the layout of etcd's own example, from this machine.
class StatefulSetDriverIT extends InPlaceDriverContract {
    @TempDir Path files;

    private @Nullable PodCluster kubernetes;

    @Override
    protected void start() throws Exception {
        kubernetes = PodCluster.start(files);
        var namespace = kubernetes.etcd("contract", VOLUME_ROOT, WAL_DIR).namespace();
        var key = files.resolve("key.pem").toString();
        var spec =
                Files.writeString(
                        files.resolve("cluster.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: prod}
                        spec:
                          external:
                            endpoints: ["http://etcd.%1$s.svc:2379"]
                            statefulSet: {namespace: %1$s, name: etcd, image: "%2$s", kubeconfig: %3$s}
                          backup: {store: "file://%4$s"}
                        """
                                .formatted(
                                        namespace,
                                        kubernetes.image(),
                                        kubernetes.kubeconfig(),
                                        Files.createDirectory(files.resolve("store"))));
        quorate.succeed("certs", "signing-key", "--out", key);
        quorate.succeed("cluster", "adopt", "-f", spec.toString(), "--signing-key", key);
    }

    @AfterEach
    void stop() throws Exception {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws Exception {
        var spec = cluster.spec().external().orElseThrow().statefulSet().orElseThrow();
        return new StatefulSetDriver(
                cluster,
                StatefulSetApi.connect(spec, Map.of(), KubeClient.TIMEOUT),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE,
                _ -> {});
    }
}

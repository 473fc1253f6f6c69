package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.kubernetes.KubeClient;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/// Tests the refusals that follow from the StatefulSet alone. No API server is contacted.
class StatefulSetMembersTest {
    private static final String KUBECONFIG =
            """
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:1"}}]
            users: [{name: test, user: {token: unused}}]
            """;
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              external:
                endpoints: ["http://127.0.0.1:1"]
                statefulSet: {namespace: shop, name: etcd, kubeconfig: %s}
            """;
    private static final String STATEFUL_SET =
            """
            spec:
              replicas: 3
              volumeClaimTemplates: [{metadata: {name: data}}]
              template:
                spec:
                  containers: [{name: etcd, command: [etcd, %s], volumeMounts: [{name: data, mountPath: /data}]}]
            """;

    @TempDir private Path root;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --data-dir=/tmp/etcd                  | /tmp/etcd is not on a volume
                    --data-dir=/data, --force-new-cluster | would start a cluster of its own
                    """)
    void refusesFlagsThatWouldDiscardTheRestoredData(String flags, String cause) throws Exception {
        JsonNode set =
                JsonMapper.shared()
                        .valueToTree(
                                new Load(LoadSettings.builder().build())
                                        .loadFromString(STATEFUL_SET.formatted(flags)));

        try (AdoptedCluster cluster = adopt();
                StatefulSetApi api =
                        StatefulSetApi.connect(
                                cluster.spec().access().statefulSet().orElseThrow(),
                                Map.of(),
                                KubeClient.TIMEOUT)) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() -> StatefulSetMembers.read(api, cluster, set))
                    .withMessageContaining(cause)
                    .extracting(OperatorException::failure)
                    .isEqualTo(Failure.REFUSED);
        }
    }

    private AdoptedCluster adopt() throws IOException {
        String spec = SPEC.formatted(Files.writeString(root.resolve("kubeconfig"), KUBECONFIG));
        return new ClusterRegistry(
                        ManagerState.open(root.resolve("state")),
                        ClusterConnector.system(InstantSource.system()),
                        new Random(1))
                .adopt(
                        (AdoptedSpec)
                                new SpecReader(root.resolve("store"))
                                        .readStored("spec", spec)
                                        .orThrow(),
                        Map.of(),
                        Optional.empty(),
                        Optional.empty(),
                        SettingsConfirmation.NONE);
    }
}

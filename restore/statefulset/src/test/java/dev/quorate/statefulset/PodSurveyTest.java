package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.restore.kubernetes.KubeClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests what follows from a StatefulSet and its pods. No API server is contacted.
class PodSurveyTest {
    private static final String KUBECONFIG =
            """
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:1"}}]
            users: [{name: test, user: {token: unused}}]
            """;

    @SuppressWarnings("NullAway.Init")
    private StatefulSetApi api;

    @BeforeEach
    void connect(@TempDir Path directory) throws Exception {
        Path kubeconfig = Files.writeString(directory.resolve("kubeconfig"), KUBECONFIG);
        var spec =
                new StatefulSetSpec(
                        "shop",
                        "db",
                        Optional.empty(),
                        Optional.of(Path.of("/data")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(kubeconfig),
                        Optional.empty());
        api = StatefulSetApi.connect(spec, Map.of(), KubeClient.TIMEOUT);
    }

    @AfterEach
    void close() {
        api.close();
    }

    /// Returns a survey of the pod `db-1`, which has the revision `old`.
    private PodSurvey survey(
            String spec, String status, String container, Membership.Member... members)
            throws InterruptedException {
        JsonNode set =
                Manifests.yaml(
                        "{metadata: {generation: 2}, status: {%s}, spec: {template: {spec: {containers: [{name: etcd, %s}]}}, %s}}"
                                .formatted(status, container, spec));
        EtcdPod template = EtcdPod.of(api.spec(), set, 1, _ -> MissingNode.getInstance());
        JsonNode pod =
                Manifests.yaml("{metadata: {name: db-1, labels: {controller-revision-hash: old}}}");
        var etcd =
                new ClusterView(
                        Instant.EPOCH,
                        Optional.of(new Membership(1, 1, true, List.of(members))),
                        List.of());
        return new PodSurvey(api, set, Map.of("db-1", template), Map.of("db-1", pod), etcd);
    }

    private static EtcdPod pod(PodSurvey survey) {
        return survey.template(survey.hosts().getFirst());
    }

    @Test
    void derivesHiddenUrlsFromAnotherMember() throws Exception {
        var other =
                new Membership.Member(
                        new MemberId(7),
                        "db-0",
                        List.of("https://db-0.db-headless.shop.svc:2390"),
                        List.of(
                                "https://db.shop.svc:2389",
                                "https://db-0.db-headless.shop.svc:2389"),
                        false);
        PodSurvey survey = survey("replicas: 3", "", "command: [/start.sh]", other);

        NodeFacts.Settings settings = survey.settings(pod(survey));

        assertThat(settings.member()).isEqualTo("db-1");
        assertThat(settings.peerUrl()).isEqualTo("https://db-1.db-headless.shop.svc:2390");
        assertThat(settings.clientUrls()).containsExactly("https://db-1.db-headless.shop.svc:2389");
    }

    @Test
    void doesNotGuessAPeerUrlWithAPodsAddress() throws Exception {
        PodSurvey survey =
                survey(
                        "replicas: 3",
                        "",
                        "command: [etcd, '--initial-advertise-peer-urls=http://$(POD_IP):2380']");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> survey.settings(pod(survey)))
                .withMessageContaining("peer URL");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    none                    | replicas: 3                                                  | 2 | old | etcd
                    rollout                 | replicas: 3                                                  | 2 | new | etcd
                    rollout                 | replicas: 3                                                  | 1 | old | etcd
                    rollout                 | replicas: 3, updateStrategy: {rollingUpdate: {partition: 1}} | 2 | new | etcd
                    none                    | replicas: 3, updateStrategy: {rollingUpdate: {partition: 3}} | 1 | new | etcd
                    none                    | replicas: 3, updateStrategy: {type: OnDelete}                | 2 | new | etcd
                    no longer has           | replicas: 1                                                  | 2 | old | etcd
                    a cluster of its own    | replicas: 3                                                  | 2 | old | etcd, --force-new-cluster
                    """)
    void findsWhatWouldUndoARepair(
            String cause, String spec, int generation, String revision, String command)
            throws Exception {
        PodSurvey survey =
                survey(
                        spec,
                        "observedGeneration: %d, updateRevision: %s"
                                .formatted(generation, revision),
                        "command: [%s]".formatted(command));

        assertThat(survey.unfit(pod(survey)).map(NodeProblem::text).orElse("none")).contains(cause);
    }
}

package dev.quorate.tests.hosts.pods;

import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.VOLUME_ROOT;
import static dev.quorate.tests.support.hosts.EtcdStatefulSet.Option.WAL_DIR;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Phase;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.statefulset.StatefulSetApi;
import dev.quorate.statefulset.StatefulSetDriver;
import dev.quorate.tests.local.restores.DriverPhases;
import dev.quorate.tests.local.restores.InPlaceDriverContract;
import dev.quorate.tests.local.restores.Obstacle;
import dev.quorate.tests.support.hosts.PodCluster;
import dev.quorate.tests.support.hosts.TestHost;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/// Runs the contract on a StatefulSet with the layout of etcd's own example, from this machine.
class StatefulSetDriverIT extends InPlaceDriverContract {
    /// The rights that the chart grants, and one for the tunnel to the members.
    private static final List<String> RIGHTS =
            List.of(
                    "get statefulsets",
                    "patch statefulsets",
                    "get pods",
                    "list pods",
                    "delete pods",
                    "get pods/exec",
                    "create pods/exec",
                    "get persistentvolumeclaims",
                    "get configmaps",
                    "get jobs",
                    "list jobs",
                    "create jobs",
                    "delete jobs",
                    "get pods/portforward",
                    "create pods/portforward");

    @TempDir static Path directory;
    @AutoClose private static PodCluster kubernetes;

    @TempDir Path files;

    private String namespace = "";

    @BeforeAll
    static void startNode() throws Exception {
        kubernetes = PodCluster.start(directory);
    }

    @Override
    protected void start() throws Exception {
        namespace = kubernetes.etcd("contract", VOLUME_ROOT, WAL_DIR).namespace();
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
                                        limitedKubeconfig(),
                                        Files.createDirectory(files.resolve("store"))));
        quorate.succeed("certs", "signing-key", "--to-file", key);
        quorate.succeed("cluster", "adopt", "-f", spec.toString(), "--signing-key", key);
    }

    @AfterEach
    void deleteNamespaces() {
        kubernetes.deleteNamespaces();
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws Exception {
        var adopted = (AdoptedCluster) cluster;
        var spec = adopted.spec().access().statefulSet().orElseThrow();
        return new StatefulSetDriver(
                adopted,
                StatefulSetApi.connect(spec, Map.of(), KubeClient.TIMEOUT),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE,
                _ -> {},
                Optional::empty);
    }

    /// Scales the StatefulSet up between the stop and the swap, and again after a swap that has
    /// reached only one volume.
    @Override
    protected void disturb(
            InPlaceDriver target, Intent.Restore request, DriverPhases.PhaseRunner phases)
            throws Exception {
        phases.apply(Phase.STAGE);
        phases.apply(Phase.STOP);
        assertThat(target.mayHaveRunSinceStop(request.incarnation())).isFalse();
        kubectl("scale statefulset etcd --replicas 1");
        kubectl("scale statefulset etcd --replicas 0");
        assertThat(target.mayHaveRunSinceStop(request.incarnation())).isTrue();

        phases.apply(Phase.STOP);
        assertThat(target.mayHaveRunSinceStop(request.incarnation())).isFalse();
        String eachStagedCopy =
                "for d in /var/lib/volumes/%s/data-etcd-[12]/quorate-staged-%s; do %s; done";
        kubernetes
                .node()
                .succeed(
                        eachStagedCopy.formatted(
                                namespace, request.incarnation(), "mv $d/member $d/hidden"));
        assertThatThrownBy(() -> phases.apply(Phase.SWAP))
                .hasMessageContaining("the restored data is missing");
        kubernetes
                .node()
                .succeed(
                        eachStagedCopy.formatted(
                                namespace, request.incarnation(), "mv $d/hidden $d/member"));
        kubectl("scale statefulset etcd --replicas 3");
        // Beside the old members, the restored one never becomes ready.
        String written =
                "cd /var/lib/volumes/%s/data-etcd-0/member; find . -type f -newer quorate-incarnation"
                        .formatted(namespace);
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .until(() -> !kubernetes.node().succeed(written).isBlank());

        assertThat(DataReplacementPlanner.next(request, target.report(), /* unverified= */ true))
                .as("the phase after restored data has run beside the old members")
                .isEqualTo(Phase.STAGE);
    }

    private Path limitedKubeconfig() throws Exception {
        kubectl("create serviceaccount restorer");
        grant(RIGHTS);
        kubectl(
                "create rolebinding restorer --role restorer --serviceaccount %s:restorer"
                        .formatted(namespace));
        Path file = Files.copy(kubernetes.kubeconfig(), files.resolve("restorer.conf"));
        String token = kubectl("create token restorer").strip();
        kubernetes.kubectl(
                "--kubeconfig=" + file,
                "config",
                "set-credentials",
                "restorer",
                "--token=" + token);
        kubernetes.kubectl(
                "--kubeconfig=" + file, "config", "set-context", "--current", "--user=restorer");
        return file;
    }

    private void grant(List<String> rights) throws Exception {
        String rules =
                rights.stream()
                        .map(right ->
                                right.replaceFirst(
                                        "(.*) (.*)",
                                        "{apiGroups: ['*'], verbs: [$1], resources: [$2]}"))
                        .collect(Collectors.joining(", "));
        Path role =
                Files.writeString(
                        files.resolve("role.yaml"),
                        "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: restorer}\nrules: [%s]"
                                .formatted(rules));
        kubectl("apply -f " + role);
    }

    private String kubectl(String arguments) {
        return kubernetes.kubectl("-n %s %s".formatted(namespace, arguments).split(" "));
    }

    private AutoCloseable demandReplicas() throws Exception {
        Path policy =
                Files.writeString(
                        files.resolve("policy.yaml"),
                        """
                        apiVersion: admissionregistration.k8s.io/v1
                        kind: ValidatingAdmissionPolicy
                        metadata: {name: %1$s}
                        spec:
                          matchConstraints:
                            resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}]
                          validations: [{expression: "request.namespace != '%1$s' || object.spec.replicas > 0"}]
                        ---
                        apiVersion: admissionregistration.k8s.io/v1
                        kind: ValidatingAdmissionPolicyBinding
                        metadata: {name: %1$s}
                        spec: {policyName: %1$s, validationActions: [Deny]}
                        """
                                .formatted(namespace));
        String scale =
                "kubectl -n %s patch statefulset etcd --dry-run=server -p '{\"spec\":{\"replicas\":0}}'"
                        .formatted(namespace);
        Callable<Boolean> admitted = () -> kubernetes.workstation().run(scale).exitCode() == 0;
        kubectl("apply -f " + policy);
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !admitted.call());
        return () -> {
            kubectl("delete -f " + policy);
            Awaitility.await().atMost(Duration.ofMinutes(1)).until(admitted);
        };
    }

    private Obstacle without(String right, String cause) {
        return Obstacle.of(
                cause,
                () -> {
                    grant(RIGHTS.stream().filter(other -> !other.equals(right)).toList());
                    return () -> grant(RIGHTS);
                });
    }

    @Override
    protected List<Obstacle> obstacles() {
        return List.of(
                without("get persistentvolumeclaims", "persistentvolumeclaims"),
                without("patch statefulsets", "may not patch statefulsets"),
                Obstacle.of("cannot be scaled to zero", this::demandReplicas),
                without("list jobs", "may not list jobs"),
                without("create jobs", "jobs"),
                without("get pods/exec", "pods/exec"),
                without("create pods/exec", "may not create pods/exec"),
                without("delete jobs", "may not delete jobs"));
    }

    /// The tag then says nothing about the version, as under APISIX.
    @Override
    protected List<Obstacle> stopEtcd() {
        TestHost node = kubernetes.node();
        String image =
                kubectl(
                                "get statefulset etcd -o"
                                        + " jsonpath={.spec.template.spec.containers[0].image}")
                        .strip();
        node.succeed(
                "ctr -n k8s.io images tag --force %s localhost/unversioned:latest"
                        .formatted(image));
        kubectl("scale statefulset etcd --replicas 0");
        kubectl("delete jobs,pods --all");
        kubectl("set image statefulset/etcd *=localhost/unversioned:latest");
        String volume = "/var/lib/volumes/%s/data-etcd-1".formatted(namespace);
        return List.of(
                Obstacle.nearlyFull(node, volume).foundOnlyInFull(),
                Obstacle.unwritable(node, volume).foundOnlyInFull());
    }
}

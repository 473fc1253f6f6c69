package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.ShellText;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/// The chart's release `prod` in a namespace of a [PodCluster]. Its cluster is also named `prod`,
/// and its store is the namespace's prefix in MinIO.
public final class HelmRelease {
    private final PodCluster kubernetes;
    private final String namespace;
    private final StringBuilder valueOptions = new StringBuilder();
    private int files;

    /// Prepares the values and the Secret `store`, but installs nothing.
    public HelmRelease(PodCluster kubernetes, String namespace) throws IOException {
        this.kubernetes = kubernetes;
        this.namespace = namespace;
        kubernetes
                .workstation()
                .succeed(
                        "kubectl -n %s create secret generic store --from-literal=AWS_ACCESS_KEY_ID=$AWS_ACCESS_KEY_ID --from-literal=AWS_SECRET_ACCESS_KEY=$AWS_SECRET_ACCESS_KEY"
                                .formatted(namespace));
        with(
                """
                image: {tag: %s}
                store: {existingSecret: store}
                cluster:
                  spec:
                    backup:
                      store: s3://%s/%s
                      s3: {endpoint: "%s", region: us-east-1, pathStyle: true}
                      encryption: {enabled: false}
                """
                        .formatted(
                                kubernetes.image().split(":")[1],
                                PodCluster.BUCKET,
                                namespace,
                                kubernetes.minio().endpoint()));
    }

    /// Prepares a release beside a StatefulSet, with its credentials.
    public static HelmRelease of(PodCluster kubernetes, EtcdStatefulSet etcd) throws IOException {
        return new HelmRelease(kubernetes, etcd.namespace()).with(etcd.values());
    }

    /// Adds values in YAML, which apply from the next [#install].
    public HelmRelease with(String values) throws IOException {
        var name = "%s-values-%d.yaml".formatted(namespace, ++files);
        Files.writeString(kubernetes.workstation().directory().resolve(name), values);
        valueOptions.append(" -f ").append(name);
        return this;
    }

    /// Encrypts the backups for a new age identity, and gives the pod that identity. It is also
    /// `identity.txt` in the workstation's directory.
    public HelmRelease encrypted() throws IOException {
        var recipient =
                kubernetes
                        .workstation()
                        .succeed(
                                """
                                [ -e identity.txt ] || age-keygen -o identity.txt
                                kubectl -n %s create secret generic identity --from-file=identity.txt >&2
                                age-keygen -y identity.txt
                                """
                                        .formatted(namespace));
        return with(
                """
                identity: {existingSecret: identity}
                cluster: {spec: {backup: {encryption: {enabled: true, recipients: [%s]}}}}
                """
                        .formatted(recipient));
    }

    /// Installs or upgrades the release, waits for its pod, and returns the notes.
    public String install() {
        return kubernetes
                .workstation()
                .succeed(
                        "helm upgrade --install prod \"$CHART\" -n %s --wait%s"
                                .formatted(namespace, valueOptions));
    }

    /// Helm 4.2's own `--wait` sometimes fails while the Deployment is still terminating.
    public void uninstall() {
        kubernetes
                .workstation()
                .succeed(
                        "helm uninstall prod -n %1$s; kubectl wait -n %1$s pod -l app.kubernetes.io/component=daemon --for=delete --timeout=3m"
                                .formatted(namespace));
    }

    /// Runs `quorate` in the daemon's pod.
    public CommandRun run(String... arguments) {
        return kubernetes
                .workstation()
                .run(
                        "kubectl exec -n %s deploy/prod-quorate -- quorate%s"
                                .formatted(namespace, ShellText.arguments(List.of(arguments))));
    }

    public CommandRun succeed(String... arguments) {
        return run(arguments).expect(0);
    }

    /// Returns the log of the current pod.
    public String log() {
        return kubernetes.kubectl("-n", namespace, "logs", "deploy/prod-quorate");
    }

    /// Deletes the daemon's pod, and waits until its replacement is ready.
    ///
    /// @param options of `kubectl delete`
    public void replacePod(String... options) {
        kubernetes
                .workstation()
                .succeed(
                        """
                        pods='-n %s pod -l app.kubernetes.io/component=daemon'
                        kubectl delete $pods%s
                        kubectl wait $pods --for=create --timeout=3m
                        kubectl wait $pods --for=condition=Ready --timeout=3m
                        """
                                .formatted(namespace, ShellText.arguments(List.of(options))));
    }

    /// Waits until the archiver runs and the store has a revision. Fails if the archive has a gap.
    public void awaitArchived(long revision) {
        awaitArchived("prod", revision);
    }

    /// Like [#awaitArchived(long)], for a release that sets `cluster.name`.
    public void awaitArchived(String cluster, long revision) {
        await("the archive to reach revision " + revision)
                .atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> {
                    var status = succeed("backup", "status", "-c", cluster, "-o", "json");
                    assertThat(status.json().at("/archive/archivedRevision").asLong(0))
                            .as(status.toString())
                            .isGreaterThanOrEqualTo(revision);
                    assertThat(status.json().at("/archive/archiver/running").asBoolean(false))
                            .as(status.toString())
                            .isTrue();
                });
    }
}

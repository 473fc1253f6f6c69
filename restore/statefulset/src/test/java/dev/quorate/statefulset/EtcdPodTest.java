package dev.quorate.statefulset;

import static dev.quorate.statefulset.Manifests.yaml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.statefulset.EtcdPod.Mount;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Reads the settings of a member from the kinds of template that charts and operators write.
class EtcdPodTest {
    private static final String MOUNTS =
            "volumeMounts: [{name: data, mountPath: /data}, {name: scratch, mountPath: /data/tmp}]";

    private static EtcdPod pod(
            String container, Optional<Path> dataDir, Optional<String> clusterToken)
            throws InterruptedException {
        var set =
                yaml(
                        "{spec: {volumeClaimTemplates: [{metadata: {name: data}}], template: {spec: {containers: [{name: proxy}, {name: etcd, %s}]}}}}"
                                .formatted(container));
        var spec =
                new StatefulSetSpec(
                        "shop",
                        "db",
                        Optional.empty(),
                        dataDir,
                        Optional.empty(),
                        clusterToken,
                        Optional.empty(),
                        Optional.empty());
        return EtcdPod.of(
                spec, set, 1, _ -> yaml("{ETCD_DATA_DIR: /var/lib/etcd, token: from-map}"));
    }

    private static EtcdPod pod(String container) throws InterruptedException {
        return pod(container, Optional.empty(), Optional.empty());
    }

    @Test
    void expandsReferencesInFlags() throws Exception {
        var pod =
                pod(
                        """
                        command: [/usr/local/bin/etcd], args: ["--name=$(POD)", --data-dir, /data, --wal-dir=/data/wal, "--initial-cluster-token=etcd-$(NS)"],
                        env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}],
                        """
                                + MOUNTS);

        assertThat(pod.flag("name")).contains("db-1");
        assertThat(pod.flag("initial-cluster")).isEmpty();
        assertThat(pod.clusterToken()).isEqualTo("etcd-shop");
        assertThat(pod.walDir()).contains(Path.of("/data/wal"));
        assertThat(pod.mounts()).containsExactly(new Mount("data-db-1", Path.of("/data"), ""));
    }

    @Test
    void readsVariablesFromConfigMapsAndExpandsTheSubPath() throws Exception {
        var pod =
                pod(
                        """
                        envFrom: [{configMapRef: {name: state}}],
                        env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}},
                          {name: ETCD_INITIAL_CLUSTER_TOKEN, valueFrom: {configMapKeyRef: {name: state, key: token}}}],
                        volumeMounts: [{name: data, mountPath: /var/lib/etcd, subPathExpr: "$(POD)"}]
                        """);

        assertThat(pod.clusterToken()).isEqualTo("from-map");
        assertThat(pod.walDir()).isEmpty();
        assertThat(pod.mounts())
                .containsExactly(new Mount("data-db-1", Path.of("/var/lib/etcd"), "db-1"));
    }

    @Test
    void readsAnInlineScript() throws Exception {
        var pod =
                pod(
                        "command: [sh, -c, 'exec etcd --name ${HOSTNAME} --data-dir"
                                + " \"/data/$HOSTNAME\" --wal-dir /data/db-1/member/wal'], "
                                + MOUNTS);

        assertThat(pod.dataDir()).isEqualTo(Path.of("/data/db-1"));
        assertThat(pod.walDir()).isEmpty();
        assertThat(pod.clusterToken()).isEqualTo("etcd-cluster");
    }

    @Test
    void takesHiddenSettingsFromTheSpec() throws Exception {
        var pod =
                pod(
                        "command: [/scripts/start.sh], " + MOUNTS,
                        Optional.of(Path.of("/data/etcd")),
                        Optional.of("given"));

        assertThat(pod.dataDir()).isEqualTo(Path.of("/data/etcd"));
        assertThat(pod.clusterToken()).isEqualTo("given");
        assertThat(pod.mayHideWalDir()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    command: [/start.sh]                                                | set external.statefulSet.dataDir
                    command: [/start.sh], env: [{name: ETCD_DATA_DIR, value: /data}]    | set external.statefulSet.clusterToken
                    command: [etcd, --config-file=/etcd.yaml, --data-dir=/data]         | set external.statefulSet.dataDir
                    command: [sh, -c, 'etcd --data-dir /data --wal-dir $LOG']           | set external.statefulSet.walDir
                    command: [sh, -c, 'etcd --data-dir /data/a; etcd --data-dir /data'] | set external.statefulSet.dataDir
                    command: [etcd, --data-dir=/data/tmp/etcd]                          | /data/tmp/etcd is not on a volume
                    command: [etcd, --data-dir=/data], envFrom: [{secretRef: {name: a}}] | set external.statefulSet.clusterToken
                    command: [etcd, --data-dir=/database]                               | /database is not on a volume
                    command: [etcd, --data-dir=/data, --wal-dir=/log]                   | /log is not on a volume
                    command: [etcd, --data-dir=/data, --wal-dir=/data/member/log]       | cannot be renamed
                    """)
    void refusesSettingsThatItCannotSeeOrReplace(String container, String reason) throws Exception {
        var pod = pod(container + ", " + MOUNTS);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> {
                    var _ = pod.mounts();
                    var _ = pod.clusterToken();
                })
                .withMessageContaining(reason);
    }

    @Test
    void unknownWordAmongTheFlagsMayHideAnySetting() throws Exception {
        String script = "command: [sh, -c, 'echo $A; exec etcd --data-dir /data %s'], " + MOUNTS;

        for (String hiding : List.of("$EXTRA", "\"$@\"", "--name=a ${EXTRA} --debug")) {
            assertThat(pod(script.formatted(hiding)).mayHideWalDir()).as(hiding).isTrue();
            assertThatThrownBy(pod(script.formatted(hiding))::clusterToken)
                    .hasMessageContaining("does not show");
        }
        for (String visible : List.of("--name $A", "--name \"$A\" --x=$B", "; echo etcd $A")) {
            assertThat(pod(script.formatted(visible)).mayHideWalDir()).as(visible).isFalse();
        }
    }

    @Test
    void forceNewClusterIsOffOnlyIfItIsKnownToBe() throws Exception {
        String variable = "env: [{name: ETCD_FORCE_NEW_CLUSTER, %s}]";

        assertThat(pod(variable.formatted("value: 't'")).forcesNewCluster()).isTrue();
        assertThat(pod(variable.formatted("valueFrom: {secretKeyRef: {}}")).forcesNewCluster())
                .isTrue();
        assertThat(
                        pod("args: [$(A)], env: [{name: A, value: --force-new-cluster}]")
                                .forcesNewCluster())
                .isTrue();
        assertThat(pod(variable.formatted("value: 'False'")).forcesNewCluster()).isFalse();
        assertThat(pod("args: [--force-new-cluster=false]").forcesNewCluster()).isFalse();
    }

    @Test
    void countsEveryStopHookButASleep() throws Exception {
        assertThat(
                        pod("lifecycle: {preStop: {exec: {command:"
                                        + " [/opt/bitnami/scripts/etcd/prestop.sh]}}}")
                                .hasStopHook())
                .isTrue();
        assertThat(
                        pod("lifecycle: {preStop: {exec: {command: [sh, -c, 'sleep 5; leave']}}}")
                                .hasStopHook())
                .isTrue();
        assertThat(
                        pod("lifecycle: {preStop: {exec: {command: [/bin/sh, -c, sleep 5]}}}")
                                .hasStopHook())
                .isFalse();
        assertThat(pod("lifecycle: {preStop: {sleep: {seconds: 5}}}").hasStopHook()).isFalse();
    }

    @Test
    void findsHowLongAProbeToleratesALearner() throws Exception {
        String bitnami =
                "livenessProbe: {exec: {}, initialDelaySeconds: 60, periodSeconds: 30,"
                        + " failureThreshold: 5}";

        assertThat(pod(bitnami).startMax()).contains(Duration.ofSeconds(210));
        assertThat(pod("livenessProbe: {tcpSocket: {port: 2379}}").startMax()).isEmpty();
        assertThat(pod("readinessProbe: {exec: {}}").startMax()).isEmpty();
    }
}

package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.RestartTiming;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests the checks and edits of a node's manifests.
class KubeadmNodeTest {
    private static final String DIRECTORY = "/etc/kubernetes/manifests/";
    private static final String ALL = "cp1=https://192.0.2.11:2380,cp2=https://[2001:db8::2]:2380";
    private static final String OWN = "    - --initial-cluster=cp1=https://192.0.2.11:2380\n";
    private static final String JOINING =
            "    - --initial-cluster=" + ALL + "\n    - --initial-cluster-state=existing\n";
    private static final String ETCD =
            """
            apiVersion: v1
            kind: Pod
            metadata:
              name: etcd
              namespace: kube-system
            spec:
              containers:
              - command:
                - etcd
                - --data-dir=/var/lib/etcd
                - --initial-advertise-peer-urls=https://192.0.2.11:2380
                - --initial-cluster=cp1=https://192.0.2.11:2380
                # - --initial-cluster=old
                - --initial-cluster-token=first
                - --name=cp1
                - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
                image: registry.example.com:5000/etcd:3.5.21-0
                volumeMounts:
                - {mountPath: /etc/kubernetes/pki/etcd, name: etcd-certs}
                - {mountPath: /var/lib/etcd, name: etcd-data}
              volumes:
              - {hostPath: {path: /pki}, name: etcd-certs}
              - {hostPath: {path: /mnt/etcd}, name: etcd-data}
            """;

    private final Map<String, String> files = new TreeMap<>(Map.of(DIRECTORY + "etcd.yaml", ETCD));

    KubeadmNodeTest() {
        for (var name : List.of("kube-apiserver", "kube-controller-manager", "kube-scheduler")) {
            files.put(DIRECTORY + name + ".yaml", pod(name));
        }
    }

    private static String pod(String name) {
        return "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"%s\", \"namespace\": \"kube-system\"}}"
                .formatted(name);
    }

    private EtcdManifest check() {
        return KubeadmNode.check(AdoptedAccess.host("cp1", "192.0.2.11", Optional.empty()), files);
    }

    private void assertRefused(ErrorCode code, String problem) {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(this::check)
                .satisfies(refusal -> {
                    assertThat(refusal.code()).isEqualTo(code);
                    assertThat(refusal.problem()).contains(problem);
                });
    }

    @Test
    void readsTheMemberAndItsDirectoryOnTheNode() {
        assertThat(check())
                .isEqualTo(
                        new EtcdManifest(
                                ETCD,
                                new EtcdNode.Member(
                                        "cp1",
                                        "https://192.0.2.11:2380",
                                        List.of("cp1=https://192.0.2.11:2380"),
                                        Optional.empty(),
                                        new EtcdVersion(3, 5, 21),
                                        RestartTiming.DEFAULT),
                                "/mnt/etcd",
                                "/pki/ca.crt"));
    }

    @Test
    void changesOnlyTheTwoFlags() {
        var edited = check().joining(ALL);

        assertThat(edited).isEqualTo(ETCD.replace(OWN, JOINING));
        assertThat(EtcdManifest.parse(edited).joining(ALL)).isEqualTo(edited);
    }

    @Test
    void replacesQuotedFlagsAndAnEarlierState() {
        var text =
                ETCD.replace(OWN, "    - \"--initial-cluster=cp1=https://192.0.2.11:2380\"\n")
                        .replace("- etcd\n", "- etcd\n    - '--initial-cluster-state=new'\n");

        assertThat(EtcdManifest.parse(text).joining(ALL)).isEqualTo(ETCD.replace(OWN, JOINING));
    }

    @ParameterizedTest
    @CsvSource({
        "--name=cp1, --debug, has no --name",
        "--name=cp1, --name=../x, has an unusable --name",
        "--name=cp1, --wal-dir=/wal, has --wal-dir",
        "--initial-cluster-token=first, --force-new-cluster, has --force-new-cluster",
        "'    image:', '    args: [-wal-dir, /wal]\n    image:', has --wal-dir",
        "'    image:', '    env: [{name: ETCD_WAL_DIR, value: /wal}]\n    image:', has --wal-dir",
        "'    image:', '    args: [--data-dir=/tmp]\n    image:', mounts no hostPath",
        "'    image:', '    args: [--data-dir, /tmp]\n    image:', does not set --data-dir as",
        "--initial-cluster=cp1, --discovery=cp1, has no --initial-cluster",
        "--data-dir=/var/lib/etcd, --data-dir=/tmp, mounts no hostPath",
        "etcd:3.5.21-0, etcd, has no etcd version",
        "kind: Pod, 'kind: [', does not declare the pod"
    })
    void refusesAManifestThatItCannotUse(String from, String to, String problem) {
        files.put(DIRECTORY + "etcd.yaml", ETCD.replace(from, to));

        assertRefused(ErrorCode.CONTROL_PLANE_INVALID, "etcd.yaml on node cp1 " + problem);
    }

    @Test
    void findsAFileThatAFlagNamesInItsNextWord() {
        String flag = "    - --peer-cert-file\n    - /etc/kubernetes/pki/etcd/peer.crt\n";

        StaticPod pod = StaticPod.parse(ETCD.replace(OWN, OWN + flag)).orElseThrow();

        assertThat(pod.flagPaths("peer-cert-file")).containsExactly("/pki/peer.crt");
    }

    @Test
    void acceptsEtcdWithoutAControlPlane() {
        files.keySet().removeIf(path -> !path.endsWith("/etcd.yaml"));

        assertThat(check().member().name()).isEqualTo("cp1");
    }

    @Test
    void refusesAMissingManifest() {
        files.remove(DIRECTORY + "kube-scheduler.yaml");

        assertRefused(
                ErrorCode.CONTROL_PLANE_INVALID, "kube-scheduler.yaml on node cp1 is missing");
    }

    @Test
    void refusesASecondManifestWhateverItsName() {
        files.put(DIRECTORY + "old", pod("kube-apiserver"));

        assertRefused(ErrorCode.CONTROL_PLANE_INVALID, DIRECTORY + "old on node cp1");
    }

    @Test
    void ignoresOtherPodsAndFiles() {
        files.put(DIRECTORY + "kube-vip.yaml", pod("kube-vip"));
        files.put(DIRECTORY + "etcd.txt", "{ not YAML");

        assertThat(check().member().name()).isEqualTo("cp1");
    }

    @Test
    void readsAStoppedManifestUnlessACopyHasTakenItsPlace() {
        files.put(DIRECTORY + ".quorate-stopped/etcd.yaml", ETCD);
        assertRefused(ErrorCode.CONTROL_PLANE_INVALID, DIRECTORY + "etcd.yaml on node cp1");

        files.remove(DIRECTORY + "etcd.yaml");
        assertThat(check().text()).isEqualTo(ETCD);
    }
}

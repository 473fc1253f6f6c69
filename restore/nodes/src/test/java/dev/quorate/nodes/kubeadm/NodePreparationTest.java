package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.NodeFiles;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.TreeMap;

/// Tests the parts of the runbook for other addresses that depend on the old cluster.
class NodePreparationTest {
    private static String runbook(String version, String endpoint, String flag) {
        var file = new NodeFiles.Entry(0600, 0, 0, "", "");
        var entries = new TreeMap<String, NodeFiles.Entry>();
        for (String component :
                List.of("kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd")) {
            entries.put(
                    "/etc/kubernetes/manifests/%s.yaml".formatted(component),
                    file.withText(
                            """
                            kind: Pod
                            spec:
                              containers:
                              - image: example.com/%s:%s
                                command: [--advertise-address=192.0.2.11, --service-cluster-ip-range=10.32.0.0/16, %s]
                            """
                                    .formatted(component, version, flag)));
        }
        entries.put("/var/lib/kubelet/config.yaml", file.withText("kind: KubeletConfiguration"));
        entries.put("/etc/kubernetes/admin.conf", file.withText("  server: https://" + endpoint));
        var saved = new NodeFiles(entries);
        var config = new KubeadmConfig(saved, List.of(saved), "2001:db8::21");
        return String.join(
                "\n",
                NodePreparation.runbook(
                        new NodePreparation.Page("prod", "new", config, List.of())));
    }

    @Test
    void pointsTheWorkersToTheNewNode() {
        assertThat(runbook("v1.34.3", "192.0.2.11:6443", "--v=2"))
                .contains("sed -i 's|server: https://.*|server: https://[2001:db8::21]:6443|'")
                .doesNotContain("endpoint stays", "left out", "KMS", "cri-socket");
    }

    @Test
    void saysWhatMustPrecedeKubeadmInit() {
        assertThat(runbook("v1.34.3", "api.example.com:443", "--audit-policy-file=/etc/audit.yaml"))
                .containsSubsequence(
                        "endpoint stays `api.example.com:443`",
                        "left out",
                        "kube-apiserver --audit-policy-file=/etc/audit.yaml",
                        "kubeadm init --config");
    }

    @Test
    void annotatesTheNodeForAnEarlierKubeadm() {
        assertThat(runbook("v1.33.1", "192.0.2.11:6443", "--v=2"))
                .contains("kubectl annotate --overwrite node new");
    }
}

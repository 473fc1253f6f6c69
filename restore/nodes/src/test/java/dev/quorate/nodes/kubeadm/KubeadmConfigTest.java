package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Tests the values that `kubeadm init` gets from the saved files.
class KubeadmConfigTest {
    private final SavedNode old = new SavedNode("cp1", "192.0.2.11");

    private KubeadmConfig config() {
        var other = new SavedNode("cp2", "2001:db8::12");
        return new KubeadmConfig(old.files(), List.of(old.files(), other.files()), "192.0.2.21");
    }

    private String text() {
        return String.join("\n", config().lines()) + "\n";
    }

    @Test
    void keepsTheClustersSettingsAndLeavesOutTheNodes() {
        old.apiServer("v1.34.3", "api-audiences=https://192.0.2.11:6443,vault");
        old.with("/var/lib/kubelet/kubeadm-flags.env", "ARGS=\"--node-ip=192.0.2.11\"");

        assertThat(text())
                .isEqualTo(
                        """
                        apiVersion: "kubeadm.k8s.io/v1beta4"
                        kind: "InitConfiguration"
                        localAPIEndpoint:
                          advertiseAddress: "192.0.2.21"
                          bindPort: 6443
                        nodeRegistration:
                          kubeletExtraArgs:
                          - {"name":"node-ip","value":"192.0.2.21"}
                        skipPhases: ["addon"]
                        ---
                        apiVersion: "kubeadm.k8s.io/v1beta4"
                        kind: "ClusterConfiguration"
                        kubernetesVersion: "v1.34.3"
                        imageRepository: "images.example.com/k8s"
                        controlPlaneEndpoint: "192.0.2.21:6443"
                        networking:
                          serviceSubnet: "10.32.0.0/16"
                          podSubnet: "10.244.0.0/16"
                          dnsDomain: "corp.internal"
                        apiServer:
                          extraArgs:
                          - {"name":"encryption-provider-config","value":"/enc/enc.yaml"}
                          - {"name":"service-account-issuer","value":"https://issuer.example.com"}
                          - {"name":"api-audiences","value":"https://192.0.2.11:6443,vault"}
                          extraVolumes:
                          - {"name":"cluster-files-1","hostPath":"/etc/kubernetes/enc","mountPath":"/enc","readOnly":true}
                        etcd:
                          local:
                            imageRepository: "images.example.com/k8s"
                            imageTag: "3.6.5-0"
                            extraArgs:
                            - {"name":"quota-backend-bytes","value":"8589934592"}
                        ---
                        apiVersion: "kubelet.config.k8s.io/v1beta1"
                        clusterDNS: ["10.32.0.10"]
                        clusterDomain: "corp.internal"
                        kind: "KubeletConfiguration"
                        """);
        assertThat(config().omittedFlags()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "api.example.com:443, api.example.com:443",
        "192.0.2.100:6443, 192.0.2.100:6443",
        "cp2:6443, 192.0.2.21:6443",
        "[2001:db8::12]:6443, 192.0.2.21:6443",
        "$(reboot):6443, 192.0.2.21:6443"
    })
    void keepsOnlyAnEndpointThatWasNoNode(String before, String after) {
        old.endpoint(before);

        assertThat(config().endpoint()).isEqualTo(after);
    }

    @Test
    void namesTheFlagsThatNeedTheOldNode() {
        old.apiServer("v1.34.3", "audit-policy-file=/etc/audit.yaml", "bind-address=192.0.2.11");
        old.with("/var/lib/kubelet/kubeadm-flags.env", "ARGS=\"--cloud-provider=external\"");

        assertThat(config().omittedFlags())
                .containsExactly(
                        "kube-apiserver --audit-policy-file=/etc/audit.yaml",
                        "kube-apiserver --bind-address=192.0.2.11",
                        "kubelet --cloud-provider=external");
        assertThat(text()).doesNotContain("audit", "192.0.2.11");
    }

    @Test
    void omitsAFlagWithAPathInsideItsValue() {
        old.apiServer(
                "v1.34.3",
                "token=jwt,priv-key=/etc/jwt.pem",
                "oidc-issuer-url=https://id.example.com/a");

        assertThat(config().omittedFlags())
                .containsExactly("kube-apiserver --token=jwt,priv-key=/etc/jwt.pem");
    }

    @Test
    void keepsTheUsualKeyBesideAnEarlierOne() {
        old.apiServer("v1.34.3", "service-account-key-file=/etc/kubernetes/pki/sa-2025.pub");

        assertThat(text()).containsSubsequence("pki/sa.pub", "pki/sa-2025.pub");
    }

    @Test
    void writesTheEarlierFormatForAnEarlierKubeadm() {
        old.apiServer("v1.30.9", "service-account-issuer=https://second.example.com");

        assertThat(text())
                .contains("v1beta3", "\"service-account-issuer\":\"https://issuer.example.com\"}");
        assertThat(config().omittedFlags())
                .containsExactly(
                        "kube-apiserver --service-account-issuer=https://second.example.com");
        assertThat(config().needsSocketAnnotation()).isTrue();
    }

    @Test
    void keepsAnIntrudersValueOnItsLine() {
        int lines = config().lines().size();
        old.apiServer("v1.34.3", "a=\\nEND\\nreboot\\e[2J\\x7f\\u2028", "b=/\\n```\\e[2J");

        assertThat(text().lines()).hasSize(lines + 1).allMatch(line -> line.matches("[ -~]+"));
        assertThat(config().omittedFlags()).singleElement().asString().matches("[ -~]+");
    }

    @Test
    void refusesAnImageWithoutAVersion() {
        old.apiServer("latest");

        assertThatThrownBy(this::text).hasMessageContaining("has no version in its image tag");
    }

    @Test
    void noticesAKmsProvider() {
        assertThat(config().usesKms()).isFalse();

        old.with(SavedNode.ENCRYPTION, "providers:\n- kms:\n    name: vault");

        assertThat(config().usesKms()).isTrue();
    }
}

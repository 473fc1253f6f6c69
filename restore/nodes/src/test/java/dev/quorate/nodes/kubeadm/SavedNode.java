package dev.quorate.nodes.kubeadm;

import dev.quorate.backup.repository.NodeFiles;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Builds the saved files of a kubeadm control plane node that encrypts Secrets.
final class SavedNode {
    static final String ENCRYPTION = "/etc/kubernetes/enc/enc.yaml";
    static final NodeFiles.Entry FILE = new NodeFiles.Entry(0600, 0, 0, "", "");

    private final SortedMap<String, NodeFiles.Entry> entries = new TreeMap<>();
    private final String address;

    SavedNode(String name, String address) {
        this.address = address;
        for (String directory : List.of("", "enc/", "pki/", "pki/etcd/", "manifests/")) {
            entries.put("/etc/kubernetes/" + directory, new NodeFiles.Entry(0755, 0, 0, "", ""));
        }
        for (String pair : List.of("ca", "etcd/ca", "front-proxy-ca", "apiserver", "etcd/peer")) {
            with("/etc/kubernetes/pki/" + pair + ".crt", "certificate");
            with("/etc/kubernetes/pki/" + pair + ".key", "PRIVATE");
        }
        with("/etc/kubernetes/pki/sa.key", "PRIVATE");
        with("/etc/kubernetes/pki/sa.pub", "public");
        with("/etc/kubernetes/kubelet.conf", "PRIVATE");
        with(
                "/var/lib/kubelet/config.yaml",
                """
                apiVersion: kubelet.config.k8s.io/v1beta1
                clusterDNS: [10.32.0.10]
                clusterDomain: corp.internal
                containerRuntimeEndpoint: unix:///run/old.sock
                kind: KubeletConfiguration
                staticPodURLHeader: {Authorization: [PRIVATE]}
                syncFrequency: 0s
                """);
        endpoint(address + ":6443");
        key("key1");
        apiServer("v1.34.3");
        pod(
                "kube-controller-manager",
                "v1.34.3",
                "cluster-cidr=10.244.0.0/16",
                "leader-elect=true");
        pod("kube-scheduler", "v1.34.3", "kubeconfig=/etc/kubernetes/scheduler.conf");
        pod("etcd", "3.6.5-0", "name=" + name, "quota-backend-bytes=8589934592");
    }

    SavedNode with(String path, String text) {
        entries.put(path, FILE.withText(text));
        return this;
    }

    SavedNode without(String path) {
        entries.remove(path);
        return this;
    }

    SavedNode endpoint(String endpoint) {
        return with("/etc/kubernetes/admin.conf", "    server: https://" + endpoint + "\n");
    }

    SavedNode key(String name) {
        return with(
                ENCRYPTION,
                "{kind: EncryptionConfiguration, resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: %s, secret: PRIVATE}]}}]}]}"
                        .formatted(name));
    }

    /// @param flags follow the usual ones; each is the content of a YAML string in double quotes
    SavedNode apiServer(String version, String... flags) {
        Stream<String> usual =
                Stream.of(
                        "advertise-address=" + address,
                        "authorization-mode=Node,RBAC",
                        "client-ca-file=/etc/kubernetes/pki/ca.crt",
                        "encryption-provider-config=/enc/enc.yaml",
                        "service-account-issuer=https://issuer.example.com",
                        "service-account-key-file=/etc/kubernetes/pki/sa.pub",
                        "service-cluster-ip-range=10.32.0.0/16");
        return pod(
                "kube-apiserver",
                version,
                Stream.concat(usual, Stream.of(flags)).toArray(String[]::new));
    }

    private SavedNode pod(String component, String tag, String... flags) {
        String command =
                Stream.of(flags).map(", \"--%s\""::formatted).collect(Collectors.joining());
        return with(
                KubeadmNode.manifestPath(component),
                """
                kind: Pod
                spec:
                  containers:
                  - image: images.example.com/k8s/%1$s:%2$s
                    command: [%1$s%3$s]
                    volumeMounts: [{name: enc, mountPath: /enc}, {name: pki, mountPath: /etc/kubernetes/pki}]
                  volumes:
                  - {name: enc, hostPath: {path: /etc/kubernetes/enc}}
                  - {name: pki, hostPath: {path: /etc/kubernetes/pki}}
                """
                        .formatted(component, tag, command));
    }

    NodeFiles files() {
        return new NodeFiles(entries);
    }
}

package dev.quorate.nodes.kubeadm;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.certs.Tls;
import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.YamlInput;
import dev.quorate.restore.adopted.EnvironmentFile;

import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Derives the configuration file with which `kubeadm init` continues an old cluster on a new node.
///
/// The cluster's own `ClusterConfiguration` is in etcd, which is restored later, so the settings
/// come from the saved files. Every flag is kept, unless kubeadm sets it, or it names an address or
/// a file that the new node does not have.
///
/// An intruder may have written those files. Each value is therefore printed as JSON on the line of
/// its key, where it can neither add a setting nor end a shell's here-document.
public final class KubeadmConfig {
    private static final String KUBELET_SETTINGS = "/var/lib/kubelet/config.yaml";
    private static final String KUBELET_FLAGS = "/var/lib/kubelet/kubeadm-flags.env";
    private static final String ADMIN_CONFIG = "/etc/kubernetes/admin.conf";
    private static final String CERTIFICATE = ClusterFiles.PKI + "/apiserver.crt";

    /// The saved files whose settings are used. The endpoint and the names in the certificate are
    /// left out, because every renewal changes their files. The runbook shows both.
    static final Set<String> SOURCES =
            Stream.concat(
                            KubeadmNode.COMPONENTS.stream().map(KubeadmNode::manifestPath),
                            Stream.of(KUBELET_SETTINGS))
                    .collect(Collectors.toUnmodifiableSet());

    private static final JsonMapper JSON =
            JsonMapper.builder()
                    .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                    .disable(JsonWriteFeature.ESCAPE_FORWARD_SLASHES)
                    .build();
    private static final Pattern IMAGE =
            Pattern.compile("([\\w.:/-]+)/[\\w-]+:([\\w.+-]+)(@sha256:\\w+)?");
    private static final Pattern VERSION = Pattern.compile("v1\\.(\\d{1,3})\\..+");
    private static final Pattern ENDPOINT =
            Pattern.compile("https://((?:\\[([0-9a-f:]+)]|([\\w.-]+))(?::\\d+)?)");

    /// The flags that kubeadm derives from the node or from other settings, its defaults, and those
    /// that name its own files (`cmd/kubeadm/app/phases/controlplane/manifests.go` and
    /// `etcd/local.go`).
    private static final Pattern SET_BY_KUBEADM =
            Pattern.compile(
                    String.join(
                            "|",
                            "(advertise-address|secure-port|etcd-servers|service-cluster-ip-range)=.*",
                            "(cluster-cidr|cluster-name|name|data-dir|advertise-client-urls)=.*",
                            "(initial-cluster.*|initial-advertise-peer-urls|listen-(client|peer)-urls)=.*",
                            "(allow-privileged|enable-bootstrap-token-auth|leader-elect)=true",
                            "(use-service-account-credentials|(peer-)?client-cert-auth)=true",
                            "allocate-node-cidrs=true",
                            "authorization-mode=Node,RBAC",
                            "enable-admission-plugins=NodeRestriction",
                            "kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname",
                            "requestheader-.*=(front-proxy-client|X-Remote-(Extra-|Group|User))",
                            "controllers=\\*,bootstrapsigner,tokencleaner",
                            "bind-address=127\\.0\\.0\\.1",
                            "listen-metrics-urls=http://127\\.0\\.0\\.1:2381",
                            ".*=/etc/kubernetes/(controller-manager|scheduler)\\.conf",
                            ".*=/etc/kubernetes/pki/(sa|(etcd/|front-proxy-)?ca|front-proxy-client)\\.\\w+",
                            ".*=/etc/kubernetes/pki/(apiserver(-\\w+-client)?|etcd/(server|peer))\\.\\w+"));

    /// The kubelet's settings that describe the node, or may contain credentials.
    private static final Pattern KUBELET_OF_NODE =
            Pattern.compile(
                    "address|containerRuntimeEndpoint|logging|providerID|resolvConf|staticPodURL.*|tls\\w+File");

    private final NodeFiles saved;
    private final String address;

    /// The names and addresses of all saved nodes.
    private final Set<String> oldNodes = new HashSet<>();

    /// @param saved has the manifests of all four components
    /// @param history the files of all saved nodes
    /// @param address the IP address that the new node advertises
    public KubeadmConfig(NodeFiles saved, List<NodeFiles> history, String address) {
        this.saved = saved;
        this.address = address;
        for (NodeFiles files : history) {
            KubeadmNode.pod(files, "etcd")
                    .flatMap(pod -> pod.flag("name"))
                    .ifPresent(oldNodes::add);
            KubeadmNode.pod(files, "kube-apiserver")
                    .flatMap(pod -> pod.flag("advertise-address"))
                    .ifPresent(oldNodes::add);
        }
    }

    private StaticPod pod(String component) {
        return KubeadmNode.pod(saved, component).orElseThrow();
    }

    private StaticPod apiServer() {
        return pod("kube-apiserver");
    }

    /// Returns the Kubernetes version, such as `v1.34.3`.
    ///
    /// @throws OperatorException if the API server's image has none
    public String version() {
        return image("kube-apiserver").group(2);
    }

    private Matcher image(String component) {
        Matcher image = IMAGE.matcher(pod(component).image());
        if (!image.matches()) {
            throw unusable(KubeadmNode.manifestPath(component), "has no image with a tag");
        }
        return image;
    }

    private int minorVersion() {
        Matcher version = VERSION.matcher(version());
        if (!version.matches()) {
            throw unusable(
                    KubeadmNode.manifestPath("kube-apiserver"), "has no version in its image tag");
        }
        return Integer.parseInt(version.group(1));
    }

    /// Returns whether kubeadm knows `v1beta4`, in which a flag can be repeated.
    private boolean hasFlagLists() {
        return minorVersion() >= 31;
    }

    /// Returns whether `kubeadm upgrade` reads the container runtime's socket from an annotation of
    /// the Node. The feature gate `NodeLocalCRISocket` has replaced it.
    public boolean needsSocketAnnotation() {
        return minorVersion() < 34;
    }

    /// Returns the old control plane endpoint, unless it was a node. A DNS name or a load balancer
    /// can lead to the new node, so that workers and clients need no change.
    public Optional<String> keptEndpoint() {
        String server =
                saved.text(ADMIN_CONFIG)
                        .flatMap(text -> KubeadmNode.setting(text, "server"))
                        .orElse("");
        Matcher endpoint = ENDPOINT.matcher(server);
        if (!endpoint.matches()
                || oldNodes.contains(endpoint.group(2))
                || oldNodes.contains(endpoint.group(3))) {
            return Optional.empty();
        }
        return Optional.of(endpoint.group(1));
    }

    /// Returns the new control plane endpoint, as `HOST:PORT` or `HOST`.
    public String endpoint() {
        return keptEndpoint().orElse(Text.hostPort(address, port()));
    }

    private int port() {
        return apiServer()
                .flag("secure-port")
                .filter(port -> port.matches("\\d{1,5}"))
                .map(Integer::parseInt)
                .orElse(6443);
    }

    /// Returns whether the API server needs a KMS plugin, which is not saved.
    public boolean usesKms() {
        return apiServer().flagPaths("encryption-provider-config").stream()
                .flatMap(path -> saved.text(path).stream())
                .anyMatch(Pattern.compile("\\bkms[\"']?\\s*:").asPredicate());
    }

    /// Returns the lines of the file.
    ///
    /// @throws OperatorException if a saved file lacks a setting that the restored data depends on
    public List<String> lines() {
        var lines = new ArrayList<String>();
        addFields(lines, "", initConfiguration());
        lines.add("---");
        addFields(lines, "", clusterConfiguration());
        lines.add("---");
        addFields(lines, "", kubeletConfiguration());
        return lines;
    }

    private Map<String, Object> document(String kind) {
        var fields = new LinkedHashMap<String, Object>();
        fields.put("apiVersion", "kubeadm.k8s.io/" + (hasFlagLists() ? "v1beta4" : "v1beta3"));
        fields.put("kind", kind);
        return fields;
    }

    private Map<String, Object> initConfiguration() {
        Map<String, Object> fields = document("InitConfiguration");
        fields.put("localAPIEndpoint", section("advertiseAddress", address, "bindPort", port()));
        if (kubeletFlags().stream().anyMatch(flag -> flag.startsWith("node-ip="))) {
            fields.put(
                    "nodeRegistration",
                    section("kubeletExtraArgs", arguments(List.of("node-ip=" + address))));
        }
        // The restored data has them.
        fields.put("skipPhases", List.of("addon"));
        return fields;
    }

    private Map<String, Object> clusterConfiguration() {
        Map<String, Object> fields = document("ClusterConfiguration");
        StaticPod controllers = pod("kube-controller-manager");
        fields.put("kubernetesVersion", version());
        fields.put("imageRepository", image("kube-apiserver").group(1));
        fields.put("clusterName", controllers.flag("cluster-name").orElse(""));
        fields.put("controlPlaneEndpoint", endpoint());
        fields.put(
                "networking",
                section(
                        "serviceSubnet",
                        required("service-cluster-ip-range"),
                        "podSubnet",
                        controllers.flag("cluster-cidr").orElse(""),
                        "dnsDomain",
                        kubeletConfiguration().getOrDefault("clusterDomain", "")));
        fields.put(
                "apiServer",
                section(
                        "certSANs",
                        certificateNames(),
                        "extraArgs",
                        keptArguments("kube-apiserver"),
                        "extraVolumes",
                        volumes()));
        fields.put(
                "controllerManager",
                section("extraArgs", keptArguments("kube-controller-manager")));
        fields.put("scheduler", section("extraArgs", keptArguments("kube-scheduler")));
        Section etcd =
                section(
                        "imageRepository",
                        image("etcd").group(1),
                        "imageTag",
                        image("etcd").group(2),
                        "extraArgs",
                        keptArguments("etcd"));
        fields.put("etcd", section("local", etcd));
        return fields;
    }

    private String required(String flag) {
        return apiServer()
                .flag(flag)
                .orElseThrow(() ->
                        unusable(KubeadmNode.manifestPath("kube-apiserver"), "has no --" + flag));
    }

    /// Returns the names by which clients reach the API server, without those that kubeadm adds.
    private List<String> certificateNames() {
        return ExpiredCertificates.first(saved.text(CERTIFICATE).orElse("")).stream()
                .flatMap(certificate -> Tls.hosts(certificate).stream())
                .filter(name -> !name.matches("kubernetes(\\.default(\\.svc(\\..+)?)?)?"))
                .filter(name -> !oldNodes.contains(name))
                .toList();
    }

    /// Returns the mounts through which the API server reads the cluster's files.
    private List<Section> volumes() {
        var volumes = new ArrayList<Section>();
        for (String mount : apiServer().flagMounts(ClusterFiles.FLAGS)) {
            if (!mount.equals(ClusterFiles.PKI)) {
                volumes.add(
                        section(
                                "name",
                                "cluster-files-" + (volumes.size() + 1),
                                "hostPath",
                                apiServer().onNode(mount).orElseThrow(),
                                "mountPath",
                                mount,
                                "readOnly",
                                true));
            }
        }
        return volumes;
    }

    /// Returns a component's flags that kubeadm would not set, as `name=value`.
    private List<String> ownFlags(String component) {
        List<String> flags = pod(component).flags();
        // One flag in the configuration replaces all of kubeadm's with that name.
        Set<String> names =
                flags.stream()
                        .filter(SET_BY_KUBEADM.asMatchPredicate().negate())
                        .map(KubeadmConfig::nameOf)
                        .collect(Collectors.toSet());
        return flags.stream().filter(flag -> names.contains(nameOf(flag))).toList();
    }

    private List<String> keptFlags(String component) {
        var kept = new ArrayList<String>();
        for (String flag : ownFlags(component)) {
            boolean repeated = kept.stream().anyMatch(other -> nameOf(other).equals(nameOf(flag)));
            if (!needsOldNode(flag) && (hasFlagLists() || !repeated)) {
                kept.add(flag);
            }
        }
        return kept;
    }

    private boolean needsOldNode(String flag) {
        if (nameOf(flag).matches(ClusterFiles.FLAGS + "|service-account-issuer|api-audiences")) {
            // Tokens name the issuer and the audiences, even if those are the URLs of a node.
            return false;
        }
        String value = valueOf(flag);
        return value.matches("(?s)(.*[=,])?/.*")
                || Stream.of(value.split("[,/\\[\\]]|:\\d+(?=$|[,/])")).anyMatch(oldNodes::contains)
                || oldNodes.contains(value);
    }

    private Object keptArguments(String component) {
        return arguments(keptFlags(component));
    }

    private Object arguments(List<String> flags) {
        if (hasFlagLists()) {
            return flags.stream()
                    .map(flag -> section("name", nameOf(flag), "value", valueOf(flag)))
                    .toList();
        }
        var byName = new LinkedHashMap<String, Object>();
        flags.forEach(flag -> byName.put(nameOf(flag), valueOf(flag)));
        return byName;
    }

    private static String nameOf(String flag) {
        return flag.substring(0, flag.indexOf('='));
    }

    private static String valueOf(String flag) {
        return flag.substring(flag.indexOf('=') + 1);
    }

    private List<String> kubeletFlags() {
        Pattern flags = Pattern.compile("--([\\w-]+=[^\\s\"]*)");
        return EnvironmentFile.parse(saved.text(KUBELET_FLAGS).orElse("")).stream()
                .filter(EnvironmentFile.Entry::assigns)
                .flatMap(entry -> flags.matcher(entry.value()).results())
                .map(flag -> flag.group(1))
                .toList();
    }

    /// Returns the old flags that the file lacks, each as one printable line.
    public List<String> omittedFlags() {
        var omitted = new ArrayList<String>();
        for (String component : KubeadmNode.COMPONENTS) {
            var flags = new ArrayList<>(ownFlags(component));
            flags.removeAll(keptFlags(component));
            flags.forEach(flag -> omitted.add(component + " --" + flag));
        }
        kubeletFlags().stream()
                .filter(flag ->
                        !nameOf(flag)
                                .matches(
                                        "node-ip|pod-infra-container-image|container-runtime-endpoint"))
                .forEach(flag -> omitted.add("kubelet --" + flag));
        return omitted.stream().map(Text::printable).toList();
    }

    private Map<String, Object> kubeletConfiguration() {
        var fields = new LinkedHashMap<String, Object>();
        try {
            String text = saved.text(KUBELET_SETTINGS).orElse("");
            if (YamlInput.onlyDocument(text) instanceof Map<?, ?> settings) {
                settings.forEach((key, value) -> {
                    // kubeadm writes each unset duration as 0s.
                    if (key instanceof String name
                            && name.matches("\\w+")
                            && !KUBELET_OF_NODE.matcher(name).matches()
                            && value != null
                            && !value.equals("0s")) {
                        fields.put(name, value);
                    }
                });
            }
        } catch (InvalidYamlException invalid) {
            throw unusable(
                    KUBELET_SETTINGS,
                    "is no KubeletConfiguration (%s)".formatted(invalid.getMessage()));
        }
        if (!"KubeletConfiguration".equals(fields.get("kind"))) {
            throw unusable(KUBELET_SETTINGS, "is missing, or is no KubeletConfiguration");
        }
        return fields;
    }

    private static OperatorException unusable(String path, String reason) {
        return ErrorCode.CONTROL_PLANE_INVALID.error(
                "cannot derive kubeadm's configuration: the saved %s %s".formatted(path, reason),
                Remedy.check(
                        "select another version with --files-at, or export the files with"
                                + " --to-dir"));
    }

    /// Settings with fixed names, which are printed on lines of their own.
    private record Section(Map<String, Object> fields) {}

    /// @param pairs each name, followed by its value
    private static Section section(Object... pairs) {
        var fields = new LinkedHashMap<String, Object>();
        for (int i = 0; i < pairs.length; i += 2) {
            fields.put(pairs[i].toString(), pairs[i + 1]);
        }
        fields.values().removeIf(KubeadmConfig::isEmpty);
        return new Section(fields);
    }

    private static String json(Object value) {
        // DEL is the only control character that JSON allows in a string.
        return JSON.writeValueAsString(value).replace("\177", "\\u007F");
    }

    private static boolean isEmpty(Object value) {
        return List.of("", List.of(), Map.of(), new Section(Map.of())).contains(value);
    }

    private static void addFields(List<String> lines, String indent, Map<String, Object> fields) {
        fields.forEach((name, value) -> {
            if (isEmpty(value)) {
                return;
            }
            if (value instanceof Section section) {
                lines.add(indent + name + ":");
                addFields(lines, indent + "  ", section.fields());
            } else if (value instanceof List<?> items && items.getFirst() instanceof Section) {
                lines.add(indent + name + ":");
                for (Object item : items) {
                    lines.add(indent + "- " + json(((Section) item).fields()));
                }
            } else {
                lines.add(indent + name + ": " + json(value));
            }
        });
    }
}

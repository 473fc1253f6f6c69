package dev.quorate.tests.bench;

import java.time.Instant;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.regex.Pattern;

/// Generates Kubernetes objects of 1 to 8 KB as JSON. An object depends only on the seed, its
/// number and its version, and two versions differ in a few fields.
final class KubernetesObjects {
    static final int NAMESPACES = 100;

    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");
    private static final Pattern PLACEHOLDER = Pattern.compile("[<>]");

    private static final String METADATA =
            """
            "metadata":{"name":"<name>","namespace":"<namespace>","uid":"<uid>","creationTimestamp":"<created>",\
            "labels":{"app":"app-<2>","app.kubernetes.io/managed-by":"Helm","app.kubernetes.io/part-of":"<namespace>"},\
            "annotations":{"checksum/config":"<changing>","example.com/commit":"<40>","example.com/signature":"<160>",\
            "meta.helm.sh/release-namespace":"<namespace>"},\
            """;
    private static final String MANAGER =
            """
            "managedFields":[{"manager":"helm","operation":"Update","apiVersion":"<api>","time":"<updated>",\
            "fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:annotations":{".":{},"f:checksum/config":{},\
            "f:example.com/commit":{},"f:example.com/signature":{},"f:meta.helm.sh/release-namespace":{}},"f:labels":{".":{},"f:app":{},"f:app.kubernetes.io/managed-by":{},\
            "f:app.kubernetes.io/part-of":{}}},\
            """;
    private static final String POD_FIELDS =
            """
            "f:spec":{"f:containers":{"k:{\\"name\\":\\"main\\"}":{".":{},"f:env":{".":{}<envFields>},"f:image":{},\
            "f:imagePullPolicy":{},"f:name":{},"f:ports":{".":{},"k:{\\"containerPort\\":8080,\\"protocol\\":\\"TCP\\"}":\
            {".":{},"f:containerPort":{},"f:protocol":{}}},"f:resources":{".":{},"f:limits":{".":{},"f:cpu":{},\
            "f:memory":{}}},"f:terminationMessagePath":{},"f:terminationMessagePolicy":{}}},"f:dnsPolicy":{},\
            "f:restartPolicy":{},"f:schedulerName":{},"f:terminationGracePeriodSeconds":{}}\
            """;
    private static final String POD_SPEC =
            """
            "spec":{"containers":[{"name":"main","image":"registry.example.com/app-<2>:1.<2>",\
            "ports":[{"containerPort":8080,"protocol":"TCP"}],"env":[{"name":"TOKEN","value":"<16>"}<env>],\
            "resources":{"limits":{"cpu":"100m","memory":"128Mi"}},"terminationMessagePath":"/dev/termination-log",\
            "terminationMessagePolicy":"File","imagePullPolicy":"IfNotPresent"}],"restartPolicy":"Always",\
            "terminationGracePeriodSeconds":30,"dnsPolicy":"ClusterFirst","schedulerName":"default-scheduler"}\
            """;
    private static final String POD =
            METADATA
                    + """
                    "ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"app-<10>","uid":"<uid>",\
                    "controller":true,"blockOwnerDeletion":true}],\
                    """
                    + MANAGER.replace("\"helm\"", "\"kube-controller-manager\"")
                    + POD_FIELDS
                    + """
                    }},{"manager":"kubelet","operation":"Update","apiVersion":"v1","time":"<updated>",\
                    "fieldsType":"FieldsV1","fieldsV1":{"f:status":{"f:conditions":{"k:{\\"type\\":\\"Ready\\"}":{".":{},\
                    "f:lastProbeTime":{},"f:lastTransitionTime":{},"f:status":{},"f:type":{}}},"f:containerStatuses":{},\
                    "f:hostIP":{},"f:phase":{},"f:podIP":{},"f:startTime":{}}},"subresource":"status"}]},\
                    """
                    + POD_SPEC
                    + """
                    ,"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True",\
                    "lastTransitionTime":"<updated>"}],"hostIP":"10.0.0.<byte>","podIP":"10.1.<byte>.<byte>",\
                    "startTime":"<created>","containerStatuses":[{"name":"main","ready":true,"restartCount":<version>,\
                    "state":{"running":{"startedAt":"<updated>"}},"containerID":"containerd://<64>","started":true,\
                    "imageID":"sha256:<64>"}],"qosClass":"Burstable"}\
                    """;
    private static final String DEPLOYMENT =
            METADATA
                    + MANAGER
                    + "\"f:spec\":{\"f:replicas\":{},\"f:selector\":{},\"f:template\":{"
                    + POD_FIELDS
                    + """
                    }}}}]},"spec":{"replicas":3,"selector":{"matchLabels":{"app":"<name>"}},\
                    "template":{"metadata":{"labels":{"app":"<name>"}},\
                    """
                    + POD_SPEC
                    + "}},\"status\":{\"replicas\":3,\"readyReplicas\":3}";
    private static final String CONFIG_MAP =
            METADATA
                    + MANAGER
                    + """
                    "f:data":{".":{},"f:app.properties":{},"f:release":{}}}}]},\
                    "data":{"app.properties":"<properties>","release":"<version>"}\
                    """;
    private static final String SECRET =
            METADATA
                    + MANAGER
                    + """
                    "f:data":{".":{},"f:token":{}},"f:type":{}}}]},"data":{"token":"<256>"},"type":"Opaque"\
                    """;
    private static final String SERVICE =
            METADATA
                    + MANAGER
                    + """
                    "f:spec":{"f:ports":{".":{},"k:{\\"port\\":80,\\"protocol\\":\\"TCP\\"}":{".":{},"f:port":{},\
                    "f:protocol":{},"f:targetPort":{}}},"f:selector":{},"f:sessionAffinity":{},"f:type":{}}}}]},\
                    "spec":{"ports":[{"protocol":"TCP","port":80,"targetPort":8080}],"selector":{"app":"<name>"},\
                    "clusterIP":"10.96.<byte>.<byte>","type":"ClusterIP","sessionAffinity":"None"}\
                    """;
    private static final String LEASE =
            """
            "metadata":{"name":"<name>","namespace":"<namespace>","uid":"<uid>","creationTimestamp":"<created>",\
            "managedFields":[{"manager":"kubelet","operation":"Update","apiVersion":"<api>","time":"<updated>",\
            "fieldsType":"FieldsV1","fieldsV1":{"f:spec":{"f:holderIdentity":{},"f:leaseDurationSeconds":{},\
            "f:renewTime":{}}}}]},"spec":{"holderIdentity":"<name>","leaseDurationSeconds":40,"renewTime":"<renewed>"}\
            """;
    private static final String EVENT =
            """
            "metadata":{"name":"<name>","namespace":"<namespace>","uid":"<uid>","creationTimestamp":"<created>",\
            "managedFields":[{"manager":"kubelet","operation":"Update","apiVersion":"v1","time":"<created>",\
            "fieldsType":"FieldsV1","fieldsV1":{"f:count":{},"f:firstTimestamp":{},"f:involvedObject":{},\
            "f:message":{},"f:reason":{},"f:source":{"f:component":{},"f:host":{}},"f:type":{}}}]},\
            "involvedObject":{"kind":"Pod","namespace":"<namespace>","name":"pod-<5>","uid":"<uid>","apiVersion":"v1"},\
            "reason":"Pulled","message":"Container image registry.example.com/app-<2> already present on machine",\
            "source":{"component":"kubelet","host":"node-<2>"},"firstTimestamp":"<created>","count":1,"type":"Normal"\
            """;
    private static final String NAMESPACE =
            """
            "metadata":{"name":"<name>","uid":"<uid>","creationTimestamp":"<created>"<deleting>},\
            "spec":{"finalizers":["kubernetes"]}\
            """;

    /// @param directory the part of the key after `/registry/`
    private record Kind(String apiVersion, String name, String directory, String template) {}

    private static final Kind PODS = new Kind("v1", "Pod", "pods", POD);
    private static final Kind CONFIG_MAPS = new Kind("v1", "ConfigMap", "configmaps", CONFIG_MAP);

    /// Each kind appears as often as it has tenths of the objects.
    private static final List<Kind> MIX =
            List.of(
                    CONFIG_MAPS,
                    PODS,
                    PODS,
                    new Kind("apps/v1", "Deployment", "deployments", DEPLOYMENT),
                    PODS,
                    new Kind("v1", "Secret", "secrets", SECRET),
                    PODS,
                    new Kind("v1", "Service", "services/specs", SERVICE),
                    PODS,
                    CONFIG_MAPS);

    record Stored(String key, String json) {}

    private final long seed;
    private final Map<String, String[]> templateParts = new HashMap<>();

    KubernetesObjects(long seed) {
        this.seed = seed;
    }

    /// Returns an object in the namespace whose number is `number % NAMESPACES`.
    Stored object(int number, int version) {
        Kind kind = MIX.get(number / NAMESPACES % MIX.size());
        return generate(kind, namespaceName(number), "app-" + number, version);
    }

    Stored nodeLease(int node, int version) {
        var kind = new Kind("coordination.k8s.io/v1", "Lease", "leases", LEASE);
        return generate(kind, "kube-node-lease", "node-" + node, version);
    }

    Stored event(int number) {
        var kind = new Kind("v1", "Event", "events", EVENT);
        return generate(kind, namespaceName(number), "pod.%08x".formatted(number), 0);
    }

    Stored namespace(int number, boolean terminating) {
        var kind = new Kind("v1", "Namespace", "namespaces", NAMESPACE);
        return generate(kind, "", namespaceName(number), terminating ? 1 : 0);
    }

    private static String namespaceName(int number) {
        return "team-" + number % NAMESPACES;
    }

    private Stored generate(Kind kind, String namespace, String name, int version) {
        String path = namespace.isEmpty() ? name : namespace + "/" + name;
        String key = "/registry/" + kind.directory() + "/" + path;
        var fixed = new SplittableRandom(seed << Integer.SIZE ^ key.hashCode());
        var changing = new SplittableRandom(fixed.nextLong() + version);
        Instant created = EPOCH.plusSeconds(fixed.nextInt(1_000_000));
        Instant updated = created.plusSeconds(10L * version);
        int settings = fixed.nextInt(1 + fixed.nextInt(40));

        var json = new StringBuilder("{\"kind\":\"" + kind.name() + "\",");
        json.append("\"apiVersion\":\"").append(kind.apiVersion()).append("\",");
        String[] parts =
                templateParts.computeIfAbsent(kind.template(), text -> PLACEHOLDER.split(text, -1));
        for (int i = 0; i < parts.length; i++) {
            if (i % 2 == 0) {
                json.append(parts[i]);
                continue;
            }
            json.append(
                    switch (parts[i]) {
                        case "name" -> name;
                        case "namespace" -> namespace;
                        case "api" -> kind.apiVersion();
                        case "version" -> version;
                        case "created" -> created;
                        case "updated" -> updated;
                        case "renewed" -> updated.plusNanos(1000L * changing.nextInt(1_000_000));
                        case "deleting" ->
                                version == 0 ? "" : ",\"deletionTimestamp\":\"" + updated + "\"";
                        case "uid" -> new UUID(fixed.nextLong(), fixed.nextLong());
                        case "byte" -> fixed.nextInt(256);
                        case "changing" -> digits(changing, 32);
                        case "env" ->
                                numbered(
                                        ",{\"name\":\"SETTING_#\",\"value\":\"https://service-#.example.com\"}",
                                        settings);
                        case "envFields" ->
                                numbered(
                                        ",\"k:{\\\"name\\\":\\\"SETTING_#\\\"}\":{\".\":{},\"f:name\":{},\"f:value\":{}}",
                                        settings);
                        case "properties" ->
                                numbered(
                                        "service.#.url=https://service-#.example.com/api\\nservice.#.timeout=30s\\n",
                                        5 + settings);
                        default -> digits(fixed, Integer.parseInt(parts[i]));
                    });
        }
        return new Stored(key, json.append('}').toString());
    }

    private static String numbered(String text, int count) {
        var all = new StringBuilder();
        for (int number = 0; number < count; number++) {
            all.append(text.replace("#", Integer.toString(number)));
        }
        return all.toString();
    }

    private static String digits(SplittableRandom random, int count) {
        var bytes = new byte[(count + 1) / 2];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes).substring(0, count);
    }
}

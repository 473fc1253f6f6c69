package dev.quorate.tests.bench;

import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;

/// Fills a cluster for a benchmark: `Filler MEBIBYTES VALUES` writes distinct values until the
/// database has about that size. The `ETCDCTL_*` variables identify the cluster.
///
/// VALUES is `pods` for Kubernetes pod objects, or `words` for the data set of the published
/// comparison: two thirds Kubernetes terms and one third random digits, followed by 256-byte pods.
/// `short` is the same with shorter values, about 500 per MiB.
final class Filler {
    private static final int WORDS_BYTES = 4096;

    /// The space that one object takes in the database file.
    private static final int WORDS_FILE_BYTES = 6300;

    private static final int POD_FILE_BYTES = 3200;
    private static final int SHORT_BYTES = 1700;
    private static final int SHORT_FILE_BYTES = 2090;

    private static final List<String> WORDS =
            List.of(
                    """
                    "metadata": "namespace": "labels": "default", "Running", "containers": "image": "resources":
                    "limits": "requests": "memory": "cpu": "status": "conditions": "True", "lastTransitionTime":
                    "ownerReferences": "apps/v1", "ReplicaSet", "controller": "volumeMounts": "name": "mountPath":
                    "readOnly": "serviceAccount": "restartPolicy": "Always", "uid": "kind": "Pod",
                    """
                            .split("\\s+"));

    /// A template in which `<N>` stands for N random digits.
    private static final String POD =
            """
            {"kind":"Pod","apiVersion":"v1","metadata":{"name":"service-<10>-<5>","generateName":"service-<10>-",\
            "namespace":"team-<2>","uid":"<8>-<4>-<4>-<4>-<12>","creationTimestamp":"2026-01-01T00:<2>:<2>Z",\
            "labels":{"app":"service-<2>","pod-template-hash":"<10>"},"annotations":{"checksum/config":"<64>"},\
            "ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"service-<10>",\
            "uid":"<8>-<4>-<4>-<4>-<12>","controller":true,"blockOwnerDeletion":true}],\
            "managedFields":[{"manager":"kube-controller-manager","operation":"Update","apiVersion":"v1",\
            "time":"2026-01-01T00:<2>:<2>Z","fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:generateName":{},\
            "f:labels":{".":{},"f:app":{},"f:pod-template-hash":{}},"f:ownerReferences":{".":{}}},\
            "f:spec":{"f:containers":{".":{},"f:image":{},"f:imagePullPolicy":{},"f:name":{},"f:resources":{}},\
            "f:dnsPolicy":{},"f:restartPolicy":{},"f:schedulerName":{},"f:terminationGracePeriodSeconds":{}}}},\
            {"manager":"kubelet","operation":"Update","apiVersion":"v1","time":"2026-01-01T00:<2>:<2>Z",\
            "fieldsType":"FieldsV1","fieldsV1":{"f:status":{"f:conditions":{".":{},"f:lastProbeTime":{},\
            "f:lastTransitionTime":{},"f:status":{},"f:type":{}},"f:containerStatuses":{},"f:hostIP":{},\
            "f:phase":{},"f:podIP":{},"f:startTime":{}}},"subresource":"status"}]},\
            "spec":{"volumes":[{"name":"kube-api-access-<5>","projected":{"sources":[{"serviceAccountToken":\
            {"expirationSeconds":3607,"path":"token"}},{"configMap":{"name":"kube-root-ca.crt",\
            "items":[{"key":"ca.crt","path":"ca.crt"}]}}],"defaultMode":420}}],\
            "containers":[{"name":"main","image":"service-<2>@sha256:<64>","env":[{"name":"TOKEN","value":"<32>"}],\
            "resources":{"limits":{"cpu":"100m","memory":"128Mi"}},"volumeMounts":[{"name":"kube-api-access-<5>",\
            "readOnly":true,"mountPath":"/var/run/secrets/kubernetes.io/serviceaccount"}],\
            "terminationMessagePath":"/dev/termination-log","imagePullPolicy":"IfNotPresent"}],\
            "restartPolicy":"Always","terminationGracePeriodSeconds":30,"dnsPolicy":"ClusterFirst",\
            "nodeName":"node-<3>","schedulerName":"default-scheduler"},\
            "status":{"phase":"Running","conditions":[{"type":"Initialized","status":"True","lastProbeTime":null,\
            "lastTransitionTime":"2026-01-01T00:<2>:<2>Z"},{"type":"Ready","status":"True","lastProbeTime":null,\
            "lastTransitionTime":"2026-01-01T00:<2>:<2>Z"}],"hostIP":"10.0.0.<2>","podIP":"10.1.<2>.<2>",\
            "startTime":"2026-01-01T00:<2>:<2>Z","containerStatuses":[{"name":"main","ready":true,"restartCount":0,\
            "state":{"running":{"startedAt":"2026-01-01T00:<2>:<2>Z"}},"imageID":"sha256:<64>",\
            "containerID":"containerd://<64>","started":true}],"qosClass":"Burstable"}}
            """;

    private static final String[] PARTS = POD.strip().split("[<>]", -1);

    private Filler() {}

    public static void main(String[] arguments) throws Exception {
        try (var writes = PodWrites.fromEnvironment()) {
            fill(writes, Long.parseLong(arguments[0]), arguments[1]);
        }
    }

    static void fill(PodWrites writes, long mebibytes, String kind) throws Exception {
        var pods = kind.equals("pods");
        var shortened = kind.equals("short");
        var length = shortened ? SHORT_BYTES : WORDS_BYTES;
        var fileBytes = pods ? POD_FILE_BYTES : shortened ? SHORT_FILE_BYTES : WORDS_FILE_BYTES;
        var count = (mebibytes << 20) / fileBytes;

        for (long first = 0; first < count; first += PodWrites.OPERATIONS) {
            var puts = new ArrayList<Op>();
            for (var number = first; number < first + PodWrites.OPERATIONS; number++) {
                var key = "/registry/objects/team-%03d/object-%07d".formatted(number % 100, number);
                puts.add(
                        Op.put(
                                PodWrites.bytes(key),
                                PodWrites.bytes(pods ? pod(number) : words(number, length)),
                                PutOption.DEFAULT));
            }
            writes.commit(puts);
        }
        if (!pods) {
            writes.transactions(PodWrites.HOT_KEYS / PodWrites.OPERATIONS);
        }
    }

    private static String words(long number, int length) {
        var random = new SplittableRandom(number);
        var text = new StringBuilder();
        while (text.length() < length) {
            text.append(WORDS.get(random.nextInt(WORDS.size())))
                    .append(WORDS.get(random.nextInt(WORDS.size())))
                    .append('"')
                    .append(HexFormat.of().toHexDigits(random.nextLong()))
                    .append("\",");
        }
        return text.substring(0, length);
    }

    private static String pod(long number) {
        var random = new SplittableRandom(number);
        var text = new StringBuilder();
        for (int i = 0; i < PARTS.length; i++) {
            if (i % 2 == 0) {
                text.append(PARTS[i]);
                continue;
            }
            for (int digits = Integer.parseInt(PARTS[i]); digits > 0; digits--) {
                text.append(Character.forDigit(random.nextInt(16), 16));
            }
        }
        return text.toString();
    }
}

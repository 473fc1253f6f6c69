package dev.quorate.statefulset;

import dev.quorate.Remedy;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A StatefulSet that can be restored in place, and its members. Reading it does not need etcd.
///
/// @param peers the member of each pod, in the same order
/// @param version empty if the image's tag has none, and this manager has seen no member
record StatefulSetMembers(
        JsonNode object,
        List<EtcdPod> pods,
        List<Peer> peers,
        String clusterToken,
        Optional<EtcdVersion> version) {
    /// The controller creates a PVC only together with its pod.
    static final Remedy CREATE_PVC =
            Remedy.check(
                    "create an empty PVC with that name, like the volumeClaimTemplate, then run the"
                            + " same command again");

    /// @throws dev.quorate.OperatorException if a restore would be unsafe or could not finish
    static StatefulSetMembers read(StatefulSetApi api, AdoptedCluster cluster, JsonNode set)
            throws IOException, InterruptedException {
        EtcdPod.ConfigMaps configMaps = api.configMaps();
        var first = EtcdPod.of(api.spec(), set, 0, configMaps);
        requireStoppable(api, first);
        try {
            var saved = RestoreAnnotation.read(cluster, set);
            var known = cluster.knownMembers().members();
            var lists =
                    List.of(
                            known.stream()
                                    .map(member ->
                                            new Peer(
                                                    member.name(),
                                                    String.join(",", member.peerUrls())))
                                    .toList(),
                            saved.map(RestoreAnnotation::peers).orElse(List.of()),
                            first.flag("initial-cluster").stream()
                                    .flatMap(list -> Stream.of(list.split(",", -1)))
                                    .map(entry -> entry.split("=", 2))
                                    .map(entry -> new Peer(entry[0], entry[entry.length - 1]))
                                    .toList());
            // A hook may remove each member whose pod stops, so the longest list counts.
            int replicas = set.at("/spec/replicas").asInt(1);
            int count =
                    saved.filter(last -> !last.started())
                            .map(last -> last.peers().size())
                            .orElse(
                                    replicas > 0
                                            ? replicas
                                            : lists.stream()
                                                    .mapToInt(List::size)
                                                    .max()
                                                    .orElseThrow());
            var pods = new ArrayList<EtcdPod>();
            for (int i = 0; i < count; i++) {
                pods.add(EtcdPod.of(api.spec(), set, i, configMaps));
            }
            var own =
                    pods.stream()
                            .map(pod ->
                                    new Peer(
                                            pod.flag("name").orElse(pod.name()),
                                            pod.flag("initial-advertise-peer-urls").orElse("")))
                            .toList();
            if (lists.getFirst().size() > count) {
                throw new IllegalArgumentException(
                        "etcd has %d members, but the StatefulSet has %d pods"
                                .formatted(known.size(), count));
            }
            var next =
                    EtcdPod.of(api.spec(), set, count, configMaps)
                            .mounts()
                            .getFirst()
                            .volumeClaim();
            if (known.isEmpty()
                    && saved.filter(last -> last.peers().size() == count).isEmpty()
                    && api.get("persistentvolumeclaims", next).isPresent()) {
                throw api.refusal(
                        "etcd does not respond, and PVC %s may belong to a member that would later start with its old data"
                                .formatted(next),
                        Remedy.check(
                                "scale the StatefulSet to the number of members, or delete that"
                                        + " PVC if its member was removed"));
            }
            var peers =
                    Stream.concat(lists.stream(), Stream.of(own))
                            .map(list -> inOrder(pods, list))
                            .filter(list -> !list.isEmpty() && list.size() == count)
                            .findFirst()
                            .orElseThrow(() ->
                                    new IllegalArgumentException(
                                            "neither etcd's member list nor --initial-cluster has a"
                                                    + " peer URL with the name of each pod"));
            Optional<String> tag = first.versionInTag();
            var version =
                    (tag.isPresent()
                                    ? tag.stream()
                                    : known.stream().flatMap(member -> member.version().stream()))
                            .flatMap(text -> EtcdVersion.reported(text).stream())
                            .min(Comparator.naturalOrder());
            for (var pod : pods) {
                requireVolumeClaims(api, pod, replicas);
            }
            if (count > 1) {
                requireStartable(api, first);
            }
            return new StatefulSetMembers(set, pods, peers, first.clusterToken(), version);
        } catch (IllegalArgumentException unusable) {
            throw api.refusal(
                    String.valueOf(unusable.getMessage()),
                    api.kubectl("get statefulset %s -o yaml".formatted(api.spec().name())));
        }
    }

    /// Returns the member of each pod that has one. A name becomes part of file names here.
    private static List<Peer> inOrder(List<EtcdPod> pods, List<Peer> peers) {
        return pods.stream()
                .flatMap(pod ->
                        peers.stream()
                                .filter(peer ->
                                        peer.member().matches("\\w[-.\\w]*")
                                                && peer.peerUrl()
                                                        .matches(
                                                                "https?://%s(\\.[-.\\w]+)?:\\d+"
                                                                        .formatted(pod.name())))
                                .limit(1))
                .toList();
    }

    private static void requireStoppable(StatefulSetApi api, EtcdPod pod) {
        var owner = pod.set().at("/metadata/ownerReferences/0");
        if (!owner.isMissingNode()) {
            throw api.refusal(
                    "its owner, %s %s, would start the pods during the restore"
                            .formatted(
                                    owner.path("kind").asString(""),
                                    owner.path("name").asString("")),
                    Remedy.check(
                                    "stop that operator, and keep a copy of the owner reference to"
                                            + " put it back afterward")
                            .then(removal(api, "/metadata/ownerReferences")));
        }
        if (pod.set()
                .at("/spec/persistentVolumeClaimRetentionPolicy/whenScaled")
                .asString("")
                .equals("Delete")) {
            throw api.refusal(
                    "it has whenScaled: Delete, so stopping the pods would delete their volumes",
                    api.kubectl(
                            "patch statefulset %s -p '{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Retain\"}}}'"
                                    .formatted(api.spec().name())));
        }
        if (pod.forcesNewCluster()) {
            throw api.refusal(
                    "it has --force-new-cluster, so each pod would start a cluster of its own",
                    api.kubectl(
                            "edit statefulset %s  # remove that flag"
                                    .formatted(api.spec().name())));
        }
        for (var variable :
                List.of(
                        "ETCD_DISASTER_RECOVERY",
                        "ETCD_START_FROM_SNAPSHOT",
                        "ETCD_FORCE_NEW_CLUSTER")) {
            if (pod.variables().getOrDefault(variable, "").matches("(?i)yes|true|1")) {
                throw api.refusal(
                        "it sets %s, so the starting pods could replace the restored data"
                                .formatted(variable),
                        api.kubectl(
                                "set env statefulset/%s %s=false  # also turn it off in the chart's values"
                                        .formatted(api.spec().name(), variable)));
            }
        }
    }

    /// Fails if a probe that needs quorum would keep the pods from starting. With `OrderedReady`,
    /// the second pod starts only after the first one has passed its probes.
    private static void requireStartable(StatefulSetApi api, EtcdPod pod) {
        for (var kind : List.of("readinessProbe", "startupProbe")) {
            var probe = pod.container().path(kind);
            if (!pod.set().at("/spec/podManagementPolicy").asString("").equals("Parallel")
                    && probe.isObject()
                    && !probe.has("tcpSocket")
                    && !probe.at("/httpGet/path")
                            .asString("")
                            .matches("/livez.*|.*serializable=true.*")) {
                int index =
                        pod.set()
                                .at("/spec/template/spec/containers")
                                .valueStream()
                                .toList()
                                .indexOf(pod.container());
                throw api.refusal(
                        "it has podManagementPolicy: OrderedReady and a %s that may need quorum, so only its first pod would start again"
                                .formatted(kind),
                        removal(api, "/spec/template/spec/containers/%d/%s".formatted(index, kind))
                                .comment("add the probe again after the restore"));
            }
        }
    }

    private static Remedy removal(StatefulSetApi api, String path) {
        return api.kubectl(
                "patch statefulset %s --type json -p '[{\"op\":\"remove\",\"path\":\"%s\"}]'"
                        .formatted(api.spec().name(), path));
    }

    private static void requireVolumeClaims(StatefulSetApi api, EtcdPod pod, int replicas)
            throws InterruptedException {
        for (var mount : pod.mounts()) {
            var volumeClaim =
                    api.get("persistentvolumeclaims", mount.volumeClaim())
                            .filter(it -> !it.path("metadata").has("deletionTimestamp"));
            if (volumeClaim.isEmpty()) {
                throw api.refusal(
                        "PVC %s is missing or being deleted".formatted(mount.volumeClaim()),
                        replicas == 0 || api.get("pods", pod.name()).isEmpty()
                                ? CREATE_PVC
                                : api.kubectl(
                                        "delete pod %s  # the new pod gets an empty PVC"
                                                .formatted(pod.name())));
            }
        }
    }

    Placement placement(EtcdPod pod) {
        return new Placement(pod.name(), peers.get(pods.indexOf(pod)).member());
    }

    EtcdPod pod(String name) {
        return pods.stream().filter(pod -> pod.name().equals(name)).findFirst().orElseThrow();
    }

    /// Returns the members of these pods.
    List<Peer> peers(List<Placement> placed) {
        return placed.stream().map(at -> peer(at.host())).toList();
    }

    Peer peer(String pod) {
        return peers.get(pods.indexOf(pod(pod)));
    }

    /// Returns the ID that the restored cluster will have (`membership/member.go` and `cluster.go`,
    /// etcd 3.6).
    long clusterId(List<Placement> placed) {
        var ids = ByteBuffer.allocate(Long.BYTES * placed.size());
        peers(placed).stream()
                .map(peer -> MemberId.ofBootstrap(peer.peerUrl(), clusterToken).value())
                .sorted(Long::compareUnsigned)
                .forEach(ids::putLong);
        return MemberId.hash(ids.array());
    }
}

package dev.quorate.statefulset;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.net.Urls;

import tools.jackson.databind.JsonNode;

import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A StatefulSet and its pods at one moment, for the repair of single members.
///
/// @param templates the settings of each replica, and of any other pod that is still blocked
/// @param pods the pods that exist, by name
/// @param etcd the cluster according to etcd's API
record PodSurvey(
        StatefulSetApi api,
        JsonNode set,
        Map<String, EtcdPod> templates,
        Map<String, JsonNode> pods,
        ClusterView etcd) {
    static PodSurvey read(StatefulSetApi api, ClusterView etcd) throws InterruptedException {
        JsonNode set = api.statefulSet();
        Map<String, JsonNode> pods =
                api.pods().stream().collect(Collectors.toMap(StatefulSetApi::name, pod -> pod));
        var indexes = new TreeSet<Integer>();
        for (int index = 0; index < replicas(set); index++) {
            indexes.add(index);
        }
        pods.values().stream()
                .filter(PodBlocks::hasBlock)
                .forEach(pod -> indexes.add(index(set, StatefulSetApi.name(pod))));
        EtcdPod.ConfigMaps configMaps = api.configMaps();
        var templates = new LinkedHashMap<String, EtcdPod>();
        for (int index : indexes) {
            EtcdPod template = EtcdPod.of(api.spec(), set, index, configMaps);
            templates.put(template.name(), template);
        }
        return new PodSurvey(api, set, templates, pods, etcd);
    }

    /// Reads the settings of one pod, whether or not it exists.
    static EtcdPod template(StatefulSetApi api, String pod) throws InterruptedException {
        JsonNode set = api.statefulSet();
        return EtcdPod.of(api.spec(), set, index(set, pod), api.configMaps());
    }

    private static int replicas(JsonNode set) {
        return set.at("/spec/replicas").asInt(1);
    }

    private static int index(JsonNode set, String pod) {
        int ordinal = Integer.parseInt(pod.substring(pod.lastIndexOf('-') + 1));
        return ordinal - set.at("/spec/ordinals/start").asInt(0);
    }

    List<HostSpec> hosts() {
        return templates.values().stream()
                .map(pod ->
                        AdoptedAccess.host(
                                pod.name(),
                                peerUrl(pod).map(URI::create).map(Urls::host).orElse(pod.name()),
                                Optional.empty()))
                .toList();
    }

    EtcdPod template(HostSpec host) {
        return Optional.ofNullable(templates.get(host.name())).orElseThrow();
    }

    Optional<JsonNode> pod(EtcdPod template) {
        return Optional.ofNullable(pods.get(template.name()));
    }

    Optional<MemberView> member(EtcdPod pod) {
        return peerUrl(pod).flatMap(etcd::memberAt);
    }

    private Optional<String> peerUrl(EtcdPod pod) {
        Stream<String> configured =
                Stream.of("initial-advertise-peer-urls", "initial-cluster")
                        .flatMap(flag -> pod.flag(flag).stream());
        Stream<String> listed =
                etcd.members().stream().flatMap(seen -> seen.member().peerUrls().stream());
        return urlOf(pod, Stream.concat(configured, listed));
    }

    private Optional<String> clientUrl(EtcdPod pod) {
        Stream<String> listed =
                etcd.members().stream().flatMap(seen -> seen.member().clientUrls().stream());
        return urlOf(pod, Stream.concat(pod.flag("advertise-client-urls").stream(), listed));
    }

    /// Derives a pod's URL from the first one that names any pod. A start script may hide the
    /// settings, and a removed member is in no list.
    private Optional<String> urlOf(EtcdPod pod, Stream<String> texts) {
        Pattern url =
                Pattern.compile(
                        "(https?://)%s-\\d+((?:\\.[-.\\w]+)?:\\d+)(?=,|$)"
                                .formatted(Pattern.quote(api.spec().name())));
        return texts.flatMap(text -> url.matcher(text).results())
                .findFirst()
                .map(found -> found.group(1) + pod.name() + found.group(2));
    }

    /// @throws IllegalArgumentException if the template hides a setting that a repair needs
    NodeFacts.Settings settings(EtcdPod pod) {
        String peerUrl =
                peerUrl(pod)
                        .orElseThrow(() ->
                                new IllegalArgumentException(
                                        "neither its template nor etcd's member list has a peer URL"
                                                + " with the name of a pod"));
        var setup = new NodeView.Setup(version(pod), pod.dataDir().toString(), false, false, true);
        JsonNode owner = set.at("/metadata/ownerReferences/0");
        return new NodeFacts.Settings(
                pod.flag("name").filter(name -> name.matches("\\w[-.\\w]*")).orElse(pod.name()),
                peerUrl,
                Optional.empty(),
                clientUrl(pod).stream().toList(),
                setup,
                Optional.empty(),
                owner.path("kind")
                        .stringValueOpt()
                        .map(kind ->
                                Text.printable(
                                        "%s %s".formatted(kind, owner.path("name").asString("")))));
    }

    /// Returns the version in the image's tag, or else that of the other pods, which have the same
    /// image. Without any of them, no member can be added, and the version decides nothing.
    private EtcdVersion version(EtcdPod pod) {
        return Stream.concat(
                        pod.versionInTag().stream(),
                        etcd.answers().stream().map(ProbeResult.Answered::version))
                .flatMap(text -> EtcdVersion.reported(text).stream())
                .findFirst()
                .orElse(EtcdVersion.DEFAULT);
    }

    boolean isSurplus(EtcdPod pod) {
        int index = index(set, pod.name());
        return index < 0 || index >= replicas(set);
    }

    /// Returns why a new member must not start in this pod now.
    Optional<NodeProblem> unfit(EtcdPod pod) {
        if (isSurplus(pod)) {
            return problem(
                    "it no longer has the replica " + pod.name(),
                    NodeView.PodView.release(api.spec().kubectl(), pod.name())
                            .comment("lets Kubernetes delete the pod"));
        }
        if (pod.forcesNewCluster()) {
            return problem(
                    "it has --force-new-cluster, so the new member would start a cluster of its"
                            + " own",
                    api.kubectl("edit statefulset " + api.spec().name())
                            .comment("remove that setting"));
        }
        if (rollsOut()) {
            return problem(
                    "a rollout is in progress, and would restart another pod as soon as this one is"
                            + " ready",
                    api.kubectl(
                                    "patch statefulset %s -p '{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":%d}}}}'"
                                            .formatted(api.spec().name(), replicas(set)))
                            .comment(
                                    "pauses it; set the partition to %d again after the repair"
                                            .formatted(partition()))
                            .then(Remedy.RETRY));
        }
        return Optional.empty();
    }

    private Optional<NodeProblem> problem(String reason, Remedy remedy) {
        return Optional.of(NodeProblem.of(api.refusal(reason, remedy)));
    }

    private int partition() {
        return set.at("/spec/updateStrategy/rollingUpdate/partition").asInt(0);
    }

    /// Returns whether the controller is going to replace a pod (`updateStatefulSet` in
    /// `pkg/controller/statefulset/stateful_set_control.go`, 1.34).
    private boolean rollsOut() {
        if (set.at("/spec/updateStrategy/type").asString("").equals("OnDelete")
                || partition() >= replicas(set)) {
            return false;
        }
        if (set.at("/status/observedGeneration").asLong(0)
                < set.at("/metadata/generation").asLong(0)) {
            return true;
        }
        String wanted = set.at("/status/updateRevision").asString("");
        return pods.values().stream()
                .filter(pod -> index(set, StatefulSetApi.name(pod)) >= partition())
                .anyMatch(pod ->
                        !pod.at("/metadata/labels/controller-revision-hash")
                                .asString("")
                                .equals(wanted));
    }
}

package dev.quorate.statefulset;

import tools.jackson.databind.JsonNode;

import java.util.List;

/// Decides which Jobs and pods may receive a member's data. Names and labels do not count, because
/// any client that creates objects in the namespace can choose them.
final class JobOwnership {
    /// The fields of a pod template that decide what runs, and on which volumes.
    private static final List<String> DECISIVE =
            List.of(
                    "/volumes",
                    "/initContainers",
                    "/containers/1",
                    "/containers/0/image",
                    "/containers/0/command",
                    "/containers/0/args",
                    "/containers/0/env",
                    "/containers/0/envFrom",
                    "/containers/0/lifecycle",
                    "/containers/0/volumeMounts");

    private JobOwnership() {}

    static String uid(JsonNode object) {
        return object.at("/metadata/uid").asString("");
    }

    /// Returns whether an existing Job does the same as the one that Quorate would create. A killed
    /// or concurrent command leaves such a Job.
    static boolean matches(JsonNode job, JsonNode wanted) {
        return DECISIVE.stream()
                .allMatch(field -> template(job).at(field).equals(template(wanted).at(field)));
    }

    /// Returns whether a Job controls a pod. An owner reference can be forged, so the pod must also
    /// mount the Job's PVCs. Such a pod can read the member's data in any case.
    static boolean owns(JsonNode job, JsonNode pod) {
        var controlled =
                pod.at("/metadata/ownerReferences")
                        .valueStream()
                        .anyMatch(owner ->
                                owner.path("controller").asBoolean(false)
                                        && owner.path("uid").asString("").equals(uid(job)));
        var spec = pod.path("spec");
        return controlled
                && volumes(spec).containsAll(volumes(template(job)))
                && mounts(spec).containsAll(mounts(template(job)));
    }

    private static JsonNode template(JsonNode job) {
        return job.at("/spec/template/spec");
    }

    private static List<JsonNode> volumes(JsonNode spec) {
        return spec.path("volumes").valueStream().toList();
    }

    /// Returns the volume mounts of the Job's own container. Admission may add containers before
    /// the Job's own.
    private static List<JsonNode> mounts(JsonNode spec) {
        return spec.path("containers")
                .valueStream()
                .filter(container -> container.path("name").asString("").equals("volume"))
                .flatMap(container -> container.path("volumeMounts").valueStream())
                .toList();
    }
}

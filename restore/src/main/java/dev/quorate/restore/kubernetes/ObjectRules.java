package dev.quorate.restore.kubernetes;

import dev.quorate.backup.kubernetes.ObjectKey;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Decides which objects to re-create, in which order, and without which fields.
public final class ObjectRules {
    /// Kinds that describe the running cluster, and that its components write again.
    private static final Set<String> TRANSIENT =
            Set.of(
                    "events",
                    "leases",
                    "nodes",
                    "csinodes",
                    "volumeattachments",
                    "csistoragecapacities",
                    "ipaddresses",
                    "ciliumendpoints.cilium.io",
                    "ciliumidentities.cilium.io",
                    "certificatesigningrequests");

    /// A controller would re-create these with other contents, or not at all.
    private static final Set<String> DATA =
            Set.of("namespaces", "secrets", "configmaps", "persistentvolumeclaims");

    /// `*` stands for all other kinds. Policies precede the Pods that they protect. Quotas come
    /// last, because a new quota rejects everything until its usage has been computed.
    private static final List<String> ORDER =
            List.of(
                    "customresourcedefinitions",
                    "namespaces",
                    "persistentvolumes",
                    "serviceaccounts",
                    "secrets",
                    "configmaps",
                    "persistentvolumeclaims",
                    "limitranges",
                    "roles",
                    "rolebindings",
                    "networkpolicies",
                    "services",
                    "*",
                    "pods",
                    "replicationcontrollers",
                    "replicasets",
                    "deployments",
                    "statefulsets",
                    "daemonsets",
                    "jobs",
                    "cronjobs",
                    "resourcequotas");

    private ObjectRules() {}

    /// Returns the resource of a built-in kind, and otherwise a name that no built-in kind has.
    static String resource(ObjectKey key) {
        return key.group().equals("apiextensions.k8s.io")
                ? key.resource()
                : key.qualifiedResource();
    }

    static int rank(ObjectKey key) {
        return ORDER.indexOf(ORDER.contains(resource(key)) ? resource(key) : "*");
    }

    static boolean isTransient(ObjectKey key) {
        return TRANSIENT.contains(resource(key))
                || (resource(key).equals("configmaps") && key.name().equals("kube-root-ca.crt"));
    }

    /// Returns whether an object has done its work, which creating it again would repeat.
    static boolean isFinished(ObjectKey key, JsonNode object) {
        return switch (resource(key)) {
            case "pods" -> object.at("/status/phase").asString("").matches("Succeeded|Failed");
            case "jobs" ->
                    object.at("/status/conditions")
                            .valueStream()
                            .anyMatch(condition ->
                                    condition.path("type").asString("").matches("Complete|Failed")
                                            && condition
                                                    .path("status")
                                                    .asString("")
                                                    .equals("True"));
            // Tekton, Velero and Argo Workflows use these names.
            default ->
                    !key.group().isEmpty()
                            && Stream.of("completionTime", "completionTimestamp", "finishedAt")
                                    .anyMatch(object.path("status")::hasNonNull);
        };
    }

    /// Returns whether a controller creates the object again.
    static boolean isControlled(ObjectKey key, JsonNode object) {
        var controlled =
                object.at("/metadata/ownerReferences")
                        .valueStream()
                        .anyMatch(owner -> owner.path("controller").asBoolean(false));
        return controlled && !DATA.contains(resource(key));
    }

    /// Returns when the deletion of an object was requested; empty if it is not terminating.
    static Optional<Instant> deletionRequested(JsonNode object) {
        return object.at("/metadata/deletionTimestamp")
                .stringValueOpt()
                .map(time ->
                        Instant.parse(time)
                                .minusSeconds(
                                        object.at("/metadata/deletionGracePeriodSeconds")
                                                .asLong(0)));
    }

    /// Returns a copy without the fields that the server or a controller must assign.
    static ObjectNode stripped(ObjectKey key, ObjectNode stored) {
        var object = stored.deepCopy();
        removeAssigned(object);
        remove(object, "/metadata", "ownerReferences");
        // A custom resource without the status subresource stores its status like other data.
        if (resource(key).equals(key.resource())) {
            object.remove("status");
        }
        if (object.at("/metadata/finalizers") instanceof ArrayNode finalizers) {
            finalizers.removeIf(name -> name.asString("").matches("orphan|foregroundDeletion"));
        }
        switch (resource(key)) {
            case "services" -> remove(object, "/spec", "healthCheckNodePort");
            case "pods" -> remove(object, "/spec", "nodeName", "priority", "ephemeralContainers");
            case "secrets" -> {
                // A token is valid only for the UID of its service account.
                if (object.path("type")
                        .asString("")
                        .equals("kubernetes.io/service-account-token")) {
                    remove(object, "/data", "token", "ca.crt");
                    remove(object, "/metadata/annotations", "kubernetes.io/service-account.uid");
                }
            }
            case "persistentvolumes" -> remove(object, "/spec/claimRef", "uid", "resourceVersion");

            default -> {}
        }
        return object;
    }

    /// Removes the metadata and the generated fields that are valid only for the stored object.
    public static void removeAssigned(ObjectNode object) {
        remove(
                object,
                "/metadata",
                "uid",
                "resourceVersion",
                "selfLink",
                "generation",
                "creationTimestamp",
                "deletionTimestamp",
                "deletionGracePeriodSeconds",
                "managedFields");
        var type = object.path("apiVersion").asString("") + " " + object.path("kind").asString("");
        if (type.equals("batch/v1 Job") && !object.at("/spec/manualSelector").asBoolean(false)) {
            remove(object, "/spec", "selector");
            for (var labels : List.of("/metadata/labels", "/spec/template/metadata/labels")) {
                remove(object, labels, "controller-uid", "batch.kubernetes.io/controller-uid");
            }
        } else if (type.equals("v1 PersistentVolumeClaim")) {
            remove(
                    object,
                    "/metadata/annotations",
                    "pv.kubernetes.io/bind-completed",
                    "pv.kubernetes.io/bound-by-controller",
                    "volume.kubernetes.io/selected-node");
        }
    }

    static void remove(JsonNode object, String pointer, String... fields) {
        if (object.at(pointer) instanceof ObjectNode section) {
            section.remove(List.of(fields));
        }
    }
}

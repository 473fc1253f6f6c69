package dev.quorate.restore.kubernetes;

import dev.quorate.backup.kubernetes.ResourceKey;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Decides which objects to re-create, in which order, and without which fields.
public final class ObjectRules {
    /// Kinds that describe the running cluster, and that its components write again.
    private static final Set<String> TRANSIENT =
            Set.of(
                    "events",
                    "leases",
                    "csinodes",
                    "volumeattachments",
                    "csistoragecapacities",
                    "ipaddresses",
                    "ciliumendpoints.cilium.io",
                    "ciliumidentities.cilium.io",
                    "certificatesigningrequests");

    /// Kinds whose controllers replace their objects as needed, usually under another name.
    private static final Set<String> REPLICAS =
            Set.of("pods", "replicasets", "controllerrevisions", "jobs", "endpointslices");

    private static final Set<String> CONTAINERS = Set.of("namespaces", "customresourcedefinitions");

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

    /// The fields of the metadata that tell when and why an object is deleted.
    static final Set<String> DELETION_FIELDS =
            Set.of("deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences");

    private static final Instant TIME_MAX = Instant.parse("9999-12-31T23:59:59Z");
    private static final Pattern NODE_PORT = Pattern.compile("\\.nodePort: Invalid value: (\\d+)");

    private ObjectRules() {}

    /// Returns the resource of a built-in kind, and otherwise a name that no built-in kind has.
    public static String resource(ResourceKey key) {
        return key.group().equals("apiextensions.k8s.io")
                ? key.resource()
                : key.qualifiedResource();
    }

    public static int rank(ResourceKey key) {
        return ORDER.indexOf(ORDER.contains(resource(key)) ? resource(key) : "*");
    }

    /// Returns whether other objects may need this one, so that it precedes even those that it
    /// owns.
    public static boolean isPrerequisite(ResourceKey key) {
        return rank(key) < ORDER.indexOf("*");
    }

    /// Returns whether deleting the object deletes the objects in it, or of its kind.
    public static boolean isContainer(ResourceKey key) {
        return CONTAINERS.contains(resource(key));
    }

    static ResourceKey definition(ResourceKey key) {
        return new ResourceKey(
                "apiextensions.k8s.io", "customresourcedefinitions", "", key.qualifiedResource());
    }

    /// Returns the Service with which Endpoints are deleted, although they have no owner reference.
    static Optional<ResourceKey> service(ResourceKey key) {
        if (!resource(key).equals("endpoints")) {
            return Optional.empty();
        }
        return Optional.of(new ResourceKey("", "services", key.namespace(), key.name()));
    }

    public static boolean isReplica(ResourceKey key) {
        return REPLICAS.contains(resource(key));
    }

    public static boolean isTransient(ResourceKey key) {
        String resource = resource(key);
        return TRANSIENT.contains(resource)
                || (resource.equals("configmaps") && key.name().equals("kube-root-ca.crt"));
    }

    /// Returns whether an object has done its work, which creating it again would repeat.
    static boolean isFinished(ResourceKey key, JsonNode object) {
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

    /// Returns the reference to the controller that is expected to create the object again.
    public static Optional<JsonNode> controller(ResourceKey key, JsonNode object) {
        return object.path("metadata")
                .path("ownerReferences")
                .valueStream()
                .filter(owner ->
                        owner.path("controller").asBoolean(false) && !DATA.contains(resource(key)))
                .findFirst();
    }

    /// Reduces an object that its controller replaces to what identifies it, and says whether it
    /// has finished.
    static void shrinkIfReplaced(ResourceKey key, ObjectNode object) {
        if (!isReplica(key) || controller(key, object).isEmpty()) {
            return;
        }
        object.retain("apiVersion", "kind", "metadata", "status");
        object.withObjectProperty("metadata").retain("name", "uid", "ownerReferences");
        if (object.path("status") instanceof ObjectNode status) {
            status.retain(resource(key).equals("jobs") ? "conditions" : "phase");
        }
    }

    public static boolean isTerminating(JsonNode object) {
        return object.path("metadata").path("deletionTimestamp").isString();
    }

    /// Returns when the deletion of an object was requested; empty if it is not terminating.
    ///
    /// @throws DateTimeException if the time is one that callers could not compute with or print
    static Optional<Instant> deletionRequested(JsonNode object) {
        if (!isTerminating(object)) {
            return Optional.empty();
        }
        var due = Instant.parse(object.at("/metadata/deletionTimestamp").asString());
        var requested =
                due.minusSeconds(object.at("/metadata/deletionGracePeriodSeconds").asLong(0));
        if (requested.isBefore(Instant.EPOCH) || requested.isAfter(TIME_MAX)) {
            throw new DateTimeException("the time of the deletion is out of range");
        }
        return Optional.of(requested);
    }

    /// Returns a copy without the fields that the server or a controller must assign.
    static ObjectNode stripped(ResourceKey key, ObjectNode stored) {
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
            case "pods" -> remove(object, "/spec", "nodeName", "priority", "ephemeralContainers");
            case "secrets" -> {
                // A service account token is valid only for the UID of its account.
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

    /// Removes from a Service only the address or port that the API server has refused.
    ///
    /// @param attempt how often the Service has been refused before
    /// @return what was removed; empty if the error has another cause
    static Optional<Allocation> release(ObjectNode service, String error, int attempt) {
        var spec = service.path("spec");
        var port = NODE_PORT.matcher(error);
        if (error.matches("(?is).*healthCheck ?NodePort.*") && spec.has("healthCheckNodePort")) {
            remove(spec, "", "healthCheckNodePort");
            return Optional.of(Allocation.HEALTH_CHECK_PORT);
        } else if (port.find()) {
            // TCP and UDP may share a port.
            spec.path("ports")
                    .valueStream()
                    .filter(each -> each.path("nodePort").asString("").equals(port.group(1)))
                    .forEach(each -> remove(each, "", "nodePort"));
            return Optional.of(Allocation.NODE_PORT);
        } else if (!error.contains("spec.clusterIP") || !spec.has("clusterIP")) {
            return Optional.empty();
        } else if (!(spec.path("clusterIPs") instanceof ArrayNode addresses)) {
            remove(spec, "", "clusterIP");
        } else if (addresses.size() == 2
                && error.contains("IP " + addresses.path(1).asString("") + ": ")) {
            addresses.remove(1);
            return Optional.of(Allocation.SECOND_CLUSTER_IP);
        } else if (addresses.size() == 2 && error.contains("already allocated")) {
            // The second address can only be requested together with a first one.
            var other = addresses.path(0).asString("").replaceFirst("\\w*$", "" + (254 - attempt));
            addresses.set(0, other);
            service.withObject("/spec").put("clusterIP", other);
        } else {
            remove(spec, "", "clusterIP", "clusterIPs");
        }
        return Optional.of(Allocation.CLUSTER_IP);
    }

    /// A value that the API server assigns to a Service.
    enum Allocation {
        HEALTH_CHECK_PORT("health check port"),
        NODE_PORT("node port"),
        CLUSTER_IP("cluster IP"),
        SECOND_CLUSTER_IP("second cluster IP");

        final String label;

        Allocation(String label) {
            this.label = label;
        }

        boolean isAddress() {
            return this == CLUSTER_IP || this == SECOND_CLUSTER_IP;
        }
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

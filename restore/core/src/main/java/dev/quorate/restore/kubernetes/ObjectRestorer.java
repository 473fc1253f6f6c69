package dev.quorate.restore.kubernetes;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.fields.FieldOwners;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Re-creates backed-up objects through the API server. Existing objects are left as they are.
///
/// Objects are created without owner references, which are added at the end. Creating owners first
/// would let a StatefulSet or an operator create an empty PVC or a new password in the meantime.
/// Then the fields return to their earlier field managers.
public final class ObjectRestorer {
    /// Marks an object that still lacks its owner references, so that a second run adds them.
    static final String OWNERS_PENDING = "quorate.dev/owners-pending";

    private static final Duration DEFINITION_TIMEOUT = Duration.ofSeconds(20);
    private static final int ALLOCATIONS_MAX = 200;
    private static final JsonMapper JSON = new JsonMapper();

    private final KubeClient api;
    private final List<ObjectStep> steps = new ArrayList<>();
    private final Set<Remedy> remedies = new LinkedHashSet<>();

    /// The definitions that are to be created.
    private final Map<ResourceKey, ObjectStep> definitions = new HashMap<>();

    private ApiDiscovery discovery;

    private ObjectRestorer(KubeClient api) {
        this.api = api;
        this.discovery = new ApiDiscovery(api);
    }

    /// @throws OperatorException [Failure#REFUSED] if the selection's namespace is terminating
    public static void requireNotTerminating(KubeClient api, ObjectSelection selection)
            throws InterruptedException {
        var name = selection.targetNamespace();
        if (!name.isEmpty()
                && ObjectRules.isTerminating(
                        api.get(KubeClient.path("v1", "", "namespaces", name)).body())) {
            throw ErrorCode.KUBE_TERMINATING.error(
                    "cannot restore into namespace %s: it is still terminating".formatted(name),
                    Remedy.shell("kubectl describe namespace")
                            .with(name)
                            .comment("shows what remains; retry when the namespace is gone"));
        }
    }

    /// Returns whether an interrupted restore has created an object, and has more to do with it.
    public static boolean isUnfinished(JsonNode live) {
        return lacksOwnerReferences(live) || hasFieldsOfQuorate(live);
    }

    static boolean lacksOwnerReferences(JsonNode object) {
        return object.at("/metadata/annotations").has(OWNERS_PENDING);
    }

    /// Only the content counts: owner references and finalizers remain Quorate's.
    static boolean hasFieldsOfQuorate(JsonNode live) {
        FieldOwners content =
                FieldOwners.of(MissingNode.getInstance()).withContentOf(FieldOwners.of(live));
        return content.toJson().findValuesAsString("manager").contains(FieldOwners.QUORATE);
    }

    /// Returns whether the cluster still has the very object that the selection names in a backup.
    public static boolean stillExists(
            KubeClient api, ObjectSelection selection, ObjectSelection.Contents contents)
            throws InterruptedException {
        for (var entry : contents.entries()) {
            var step = new ObjectStep(entry);
            if (selection.names(step.key) && step.action != Action.FAILED) {
                step.guard(() -> {
                    var live = api.get(step.path(step.key.name()));
                    if (live.ok() && !step.isReplacedBy(live.body())) {
                        step.set(Action.EXISTS, "");
                    }
                });
                return step.action == Action.EXISTS;
            }
        }
        return false;
    }

    /// Compares the objects with the cluster without changing anything.
    public static ObjectRestorer plan(
            KubeClient api, ObjectSelection selection, ObjectSelection.Contents contents)
            throws InterruptedException {
        var restorer = plan(api, contents.entries(), selection::names);
        for (var entry : contents.unreadable()) {
            var step = new ObjectStep(entry);
            if (!api.get(step.path(step.key.name())).ok()) {
                step.set(Action.FAILED, "cannot check its owner: " + entry.problem());
                restorer.steps.add(step);
            }
        }
        return restorer;
    }

    /// @param entries in the order of creation
    /// @param named tells the objects that the user has asked for by name
    public static ObjectRestorer plan(
            KubeClient api, List<ObjectSelection.Entry> entries, Predicate<ResourceKey> named)
            throws InterruptedException {
        var restorer = new ObjectRestorer(api);
        for (var entry : entries) {
            var step = new ObjectStep(entry);
            step.guard(() -> restorer.plan(step, named.test(step.key)));
            restorer.steps.add(step);
            if (step.is("customresourcedefinitions") && step.action == Action.CREATE) {
                restorer.definitions.put(step.key, step);
            }
        }
        return restorer;
    }

    private void plan(ObjectStep step, boolean named) throws InterruptedException {
        if (step.action == Action.FAILED) {
            return;
        }
        var stored = step.entry.object().orElseThrow();
        var terminating = ObjectRules.isTerminating(stored.json());
        if (terminating && step.is("namespaces")) {
            throw ErrorCode.KUBE_TERMINATING.error(
                    "cannot restore namespace %s from this point: it was already terminating, so objects may be missing"
                            .formatted(step.key.name()),
                    Remedy.check(
                            "choose a point with --to-time that is before "
                                    + step.entry.at("/metadata/deletionTimestamp").asString("")));
        }
        var skipped = step.reasonToSkip(named, steps);
        if (skipped.isPresent()) {
            step.set(Action.SKIPPED, skipped.get());
            return;
        }
        var convertible = chooseVersion(step);
        var live = api.get(step.path(step.key.name()));
        if (live.ok() && !step.isGeneratedAccount(live.body())) {
            step.exists(live.body(), step.hasAbandonedVolume(api, live.body()));
            return;
        }
        if (!live.ok() && !live.notFound()) {
            step.set(Action.FAILED, "cannot check whether it exists: " + live.message());
            return;
        }
        if (step.changesVersion()) {
            var old = step.entry.at("/apiVersion").asString("");
            if (!convertible) {
                step.set(
                        Action.FAILED,
                        "stored as %s, which is no longer served, and may need conversion; serve that version again, or convert the output of kube get"
                                .formatted(old));
                return;
            }
            step.detail =
                    "as %s, because %s is no longer served"
                            .formatted(step.body.path("apiVersion").asString(""), old);
        }
        if (terminating) {
            step.warnings.add("was already terminating at this point");
        }
        if (!stored.unknownFields().isEmpty()) {
            step.warnings.add(
                    "loses fields that this version of Quorate does not know: "
                            + String.join(", ", stored.unknownFields()));
        }
        if (!step.entry.at("/metadata/ownerReferences").isEmpty()) {
            step.body.withObject("/metadata/annotations").put(OWNERS_PENDING, "true");
        }
        if (step.is("persistentvolumeclaims")) {
            step.planVolume(api);
        }
    }

    /// Moves the object to a version that is served.
    ///
    /// @return false if the content may mean something else in that version
    private boolean chooseVersion(ObjectStep step) throws InterruptedException {
        var planned = definitions.get(ObjectRules.definition(step.key));
        if (planned == null) {
            discovery
                    .served(step.body)
                    .ifPresent(kind -> step.body.put("apiVersion", kind.apiVersion()));
        } else {
            var served =
                    planned.body
                            .at("/spec/versions")
                            .valueStream()
                            .filter(version -> version.path("served").asBoolean(false))
                            .map(version ->
                                    step.key.group() + "/" + version.path("name").asString(""))
                            .toList();
            if (!served.isEmpty() && !served.contains(step.body.path("apiVersion").asString(""))) {
                step.body.put("apiVersion", served.getLast());
            }
        }
        if (!step.changesVersion() || step.key.group().isEmpty()) {
            // An empty selector selects no Pod in policy/v1beta1, and all Pods in policy/v1.
            return !step.is("poddisruptionbudgets") || !step.body.at("/spec/selector").isEmpty();
        }
        var path =
                KubeClient.path(
                        "apiextensions.k8s.io/v1",
                        "",
                        "customresourcedefinitions",
                        step.key.qualifiedResource());
        var definition = planned == null ? api.get(path).body() : planned.body;
        return definition.at("/spec/conversion/strategy").asString("").equals("None");
    }

    public List<ObjectOutcome> outcomes() {
        return steps.stream()
                .map(step -> ObjectOutcome.of(step.key, step.action, step.detail, step.warnings))
                .toList();
    }

    public void forEachOutcome(BiConsumer<ResourceKey, ObjectOutcome> visitor) {
        steps.forEach(step ->
                visitor.accept(
                        step.key,
                        ObjectOutcome.of(step.key, step.action, step.detail, step.warnings)));
    }

    /// Returns the objects that were created, including those that have failed afterward.
    public Set<ResourceKey> created() {
        return steps.stream()
                .filter(step -> step.created)
                .map(step -> step.key)
                .collect(Collectors.toSet());
    }

    /// Returns the commands that remove the causes of failures.
    public List<Remedy> remedies() {
        return List.copyOf(remedies);
    }

    /// Returns whether [#apply] would change the cluster.
    public boolean hasChanges() {
        return steps.stream()
                .anyMatch(step -> step.isToCreate() || step.ownersPending || step.handover != null);
    }

    /// Validates the objects on the server, except those that depend on a namespace, a definition,
    /// a role or a service account that this plan has yet to create.
    public void validate() throws InterruptedException {
        var absent = new HashSet<String>();
        for (var step : steps) {
            if (step.action == Action.CREATE) {
                step.guard(() -> validate(step, absent));
            }
        }
    }

    private void validate(ObjectStep step, Set<String> absent) throws InterruptedException {
        var response = post(step, true);
        var needed =
                response.body().at("/details/kind").asString("")
                        + "/"
                        + response.body().at("/details/name").asString("");
        if (response.ok() || response.alreadyExists()) {
            step.action = Action.VALIDATED;
        } else if (!absent.contains(needed)
                && !absent.contains("customresourcedefinitions/" + step.key.qualifiedResource())
                && !absent.contains(
                        "serviceaccounts/"
                                + step.body.at("/spec/serviceAccountName").asString(""))) {
            step.set(Action.FAILED, explain(step, response.message()));
        }
        absent.add(step.key.resource() + "/" + step.key.name());
    }

    /// Creates some objects ahead of [#apply].
    public void create(Predicate<ResourceKey> wanted) throws InterruptedException {
        for (var step : steps) {
            if (step.isToCreate() && wanted.test(step.key)) {
                step.guard(() -> create(step));
            }
        }
    }

    /// Creates the objects. An object that the server rejects does not stop the others.
    public void apply() throws InterruptedException {
        create(_ -> true);
        // The new definitions have added kinds.
        discovery = new ApiDiscovery(api);
        for (var step : steps) {
            if (step.ownersPending) {
                step.guard(() -> addOwners(step));
            }
            step.guard(() -> step.returnFields(api));
            if (step.action == Action.CREATED) {
                step.guard(() -> checkPods(step));
            }
        }
    }

    private void create(ObjectStep step) throws InterruptedException {
        if (!step.releaseVolume(api)) {
            return;
        }
        var response = post(step, false);
        // The server takes a few seconds to serve the kind of a new definition.
        var deadline = Deadline.after(DEFINITION_TIMEOUT);
        var definition = definitions.get(ObjectRules.definition(step.key));
        var defined = definition != null && definition.action == Action.CREATED;
        while (defined
                && response.notFound()
                && !response.body().at("/details/kind").asString("").equals("namespaces")
                && !deadline.expired()) {
            Deadline.pause(Duration.ofMillis(200));
            response = post(step, false);
        }
        if (response.alreadyExists() && step.isDefaultAccount()) {
            // The controller creates this account with the namespace, but without its pull secrets.
            response = api.patch(step.path("default"), step.body);
        }
        if (response.ok()) {
            step.action = Action.CREATED;
            step.created = true;
            step.ownersPending = lacksOwnerReferences(step.body);
            step.handover = new ObjectStep.Handover(response.body(), step.storedOwners());
        } else if (response.alreadyExists()) {
            step.set(Action.EXISTS, "");
            step.warnings.add(
                    "was created by another client during the restore, and may differ from the"
                            + " backup");
        } else {
            step.set(Action.FAILED, explain(step, response.message()));
        }
    }

    /// Names the configuration of a webhook that has rejected the object.
    private String explain(ObjectStep step, String error) throws InterruptedException {
        var webhook = FailedWebhook.find(api, error).orElse(null);
        if (webhook == null) {
            return error;
        }
        if (!webhook.namespace()
                        .equals(step.is("namespaces") ? step.key.name() : step.key.namespace())
                || webhook.namespace().isEmpty()) {
            return "a webhook of %s is unavailable: %s".formatted(webhook.configuration(), error);
        }
        remedies.add(webhook.remedy());
        return "a webhook of %s rejects its own server, which runs in namespace %s: %s"
                .formatted(webhook.configuration(), webhook.namespace(), error);
    }

    /// Checks with a dry run that the Pods of a workload would be admitted. A webhook that checks
    /// only Pods admits its own Deployment, whose Pods then never start.
    private void checkPods(ObjectStep step) throws InterruptedException {
        if (step.key.group().isEmpty()
                && step.body.at("/spec/template") instanceof ObjectNode template) {
            var pod = template.deepCopy().put("apiVersion", "v1").put("kind", "Pod");
            pod.withObject("/metadata").put("generateName", "quorate-");
            var error =
                    api.create(
                                    KubeClient.path("v1", step.key.namespace(), "pods", ""),
                                    pod,
                                    true,
                                    false)
                            .message();
            var explained = explain(step, error);
            if (!explained.equals(error)) {
                step.set(Action.FAILED, "created, but its Pods are not admitted: " + explained);
            }
        }
    }

    private KubeClient.Response post(ObjectStep step, boolean dryRun) throws InterruptedException {
        // A built-in kind needs no conversion if the served version has all of the object's fields.
        var strict = step.changesVersion() && step.key.group().isEmpty();
        var response = postOnce(step, dryRun, strict);
        // Kubelets and load balancers may depend on the old addresses, so those are tried first.
        for (int i = 0; step.is("services") && !response.ok() && i < ALLOCATIONS_MAX; i++) {
            var released = ObjectRules.release(step.body, response.message(), i);
            if (released.isEmpty()) {
                break;
            }
            var warning = "gets a new %s: ".formatted(released.get().label);
            // An address can take several attempts, but is reported once.
            if (!released.get().isAddress() || step.released.add(released.get())) {
                step.warnings.add(warning + response.message());
            }
            response = postOnce(step, dryRun, strict);
        }
        response.warnings().stream()
                .filter(warning -> warning.startsWith("unknown field"))
                .forEach(warning -> step.warnings.add("the server dropped " + warning));
        return response;
    }

    /// Creates an object with one request. It does not request a pair of cluster IPs of which one
    /// is taken: the API server would refuse the Service, but might keep the other address
    /// allocated (`txnAllocClusterIPs` in Kubernetes).
    private KubeClient.Response postOnce(ObjectStep step, boolean dryRun, boolean strict)
            throws InterruptedException {
        var addresses = step.body.at("/spec/clusterIPs");
        if (!dryRun && step.is("services") && addresses.size() == 2) {
            for (var address : addresses) {
                var ip = address.asString();
                if (api.get(KubeClient.path("networking.k8s.io/v1", "", "ipaddresses", ip)).ok()) {
                    var error = "spec.clusterIPs: IP %s: already allocated".formatted(ip);
                    return new KubeClient.Response(
                            422, JSON.createObjectNode().put("message", error), List.of());
                }
            }
        }
        return api.create(step.path(""), step.body, dryRun, strict);
    }

    private void addOwners(ObjectStep step) throws InterruptedException {
        var patch = JSON.createObjectNode();
        var owners = patch.putObject("metadata").putArray("ownerReferences");
        var references = step.entry.at("/metadata/ownerReferences");
        for (var reference : references) {
            var owner = discovery.liveOwner(reference, step.key.namespace());
            if (owner.isPresent()) {
                owners.add(owner.get());
            } else {
                // The garbage collector would delete an object whose owner does not exist.
                step.warnings.add(
                        "has no reference to its owner %s/%s, which was not found"
                                .formatted(
                                        reference.path("kind").asString(""),
                                        reference.path("name").asString("")));
            }
        }
        if (owners.size() == references.size()) {
            patch.withObject("/metadata/annotations").putNull(OWNERS_PENDING);
        }
        // The patch replaces the whole list.
        step.liveOwners
                .valueStream()
                .filter(live -> !owners.findValues("uid").contains(live.path("uid")))
                .forEach(owners::add);
        var response = api.patch(step.path(step.key.name()), patch);
        if (!response.ok()) {
            step.set(Action.FAILED, "created, but cannot set its owners: " + response.message());
        }
    }
}

package dev.quorate.restore.kubernetes;

import dev.quorate.Await;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.backup.kubernetes.ObjectKey;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.ObjectSelection.Entry;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Re-creates backed-up objects through the API server. Existing objects are left as they are.
///
/// Objects are created without owner references, which are added at the end. Creating owners first
/// would let a StatefulSet or an operator create an empty claim or a new password in the meantime.
public final class ObjectRestorer {
    /// Marks an object that still lacks its owner references, so that a second run adds them.
    private static final String OWNERS_PENDING = "quorate.dev/owners-pending";

    private static final Duration DEFINITION_TIMEOUT = Duration.ofSeconds(20);
    private static final JsonMapper JSON = new JsonMapper();

    private final KubeClient api;
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, JsonNode> discovery = new HashMap<>();

    private ObjectRestorer(KubeClient api) {
        this.api = api;
    }

    /// The state of one object during the restore.
    private static final class Step {
        final Entry entry;
        final ObjectKey key;
        final ObjectNode body;
        final List<String> warnings = new ArrayList<>();
        Action action = Action.CREATE;
        String detail = "";
        boolean ownersPending;
        JsonNode liveOwners = JSON.missingNode();

        /// The volume to bind a claim to, as it was when the plan was made.
        Optional<JsonNode> volume = Optional.empty();

        Step(Entry entry) {
            this.entry = entry;
            this.key = entry.key();
            this.body =
                    entry.object()
                            .map(stored -> ObjectRules.stripped(key, stored.json()))
                            .orElseGet(JSON::createObjectNode);
        }

        boolean is(String resource) {
            return ObjectRules.resource(key).equals(resource);
        }

        boolean isDefaultAccount() {
            return is("serviceaccounts") && key.name().equals("default");
        }

        boolean isReplacedBy(JsonNode live) {
            return !live.at("/metadata/uid").equals(entry.at("/metadata/uid"));
        }

        String path(String name) {
            return KubeClient.path(
                    body.path("apiVersion").asString("v1"), key.namespace(), key.resource(), name);
        }

        void set(Action result, String reason) {
            action = result;
            detail = reason;
        }
    }

    /// @throws OperatorException [Failure#REFUSED] if the selection's namespace is terminating
    public static void requireNotTerminating(KubeClient api, ObjectSelection selection)
            throws InterruptedException {
        var name = selection.targetNamespace();
        if (!name.isEmpty()
                && ObjectRules.deletionRequested(
                                api.get(KubeClient.path("v1", "", "namespaces", name)).body())
                        .isPresent()) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.KUBE_TERMINATING,
                    "cannot restore into namespace %s: it is still terminating".formatted(name),
                    "Nothing was changed.",
                    "kubectl describe namespace %s  # shows what remains; retry when the namespace is gone"
                            .formatted(ShellText.quoted(name)));
        }
    }

    /// Compares the objects with the cluster without changing anything.
    public static ObjectRestorer plan(
            KubeClient api, ObjectSelection selection, ObjectSelection.Contents contents)
            throws InterruptedException {
        var restorer = new ObjectRestorer(api);
        for (var entry : contents.entries()) {
            var step = new Step(entry);
            restorer.plan(step, selection.names(step.key));
            restorer.steps.add(step);
        }
        for (var entry : contents.unreadable()) {
            var step = new Step(entry);
            if (!api.get(step.path(step.key.name())).ok()) {
                step.set(Action.FAILED, "cannot check its owner: " + entry.problem());
                restorer.steps.add(step);
            }
        }
        return restorer;
    }

    private void plan(Step step, boolean named) throws InterruptedException {
        if (step.entry.object().isEmpty()) {
            step.set(Action.FAILED, step.entry.problem());
            return;
        }
        var stored = step.entry.object().get();
        var terminating = ObjectRules.deletionRequested(stored.json()).isPresent();
        if (terminating && step.is("namespaces")) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.KUBE_TERMINATING,
                    "cannot restore namespace %s from this point: it was already terminating, so objects may be missing"
                            .formatted(step.key.name()),
                    "Nothing was changed.",
                    "choose a point with --to-time that is before "
                            + step.entry.at("/metadata/deletionTimestamp").asString(""));
        }
        if (ObjectRules.isFinished(step.key, stored.json())) {
            step.set(Action.SKIPPED, "finished");
            return;
        }
        if (!named
                && (ObjectRules.isControlled(step.key, stored.json()) || followsSelector(step))) {
            step.set(Action.SKIPPED, "managed by a controller");
            return;
        }
        var live = api.get(step.path(step.key.name()));
        if (live.ok() && !isGeneratedAccount(step, live.body())) {
            exists(step, live.body());
            return;
        }
        if (!live.ok() && !live.notFound()) {
            step.set(Action.FAILED, "cannot check whether it exists: " + live.message());
            return;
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
            planVolume(step);
        }
    }

    /// Fails if a controller has replaced a deleted claim or Secret with one that lacks the data.
    private void exists(Step step, JsonNode live) throws InterruptedException {
        var volume = step.body.at("/spec/volumeName").asString("");
        step.set(Action.EXISTS, "");
        step.ownersPending = live.at("/metadata/annotations").has(OWNERS_PENDING);
        step.liveOwners = live.at("/metadata/ownerReferences");
        if (ObjectRules.deletionRequested(live).isPresent()) {
            step.set(Action.FAILED, "still terminating; retry when the object is gone");
        } else if (step.is("persistentvolumeclaims")
                && !volume.isEmpty()
                && !volume.equals(live.at("/spec/volumeName").asString(""))
                && !api.get(KubeClient.path("v1", "", "persistentvolumes", volume)).notFound()) {
            step.set(
                    Action.FAILED,
                    "a new claim has this name, and is not bound to the old volume " + volume);
        } else if (step.is("secrets")
                && step.isReplacedBy(live)
                && step.body
                        .path("data")
                        .propertyStream()
                        .anyMatch(data ->
                                !data.getValue().equals(live.path("data").path(data.getKey())))) {
            step.set(
                    Action.FAILED,
                    "a new Secret has this name, and its data differs from the backup");
        }
    }

    /// Returns whether Kubernetes has replaced the `default` account with an empty one, which no
    /// client has changed since.
    private static boolean isGeneratedAccount(Step step, JsonNode live) {
        return step.isDefaultAccount()
                && step.isReplacedBy(live)
                && live.at("/metadata/managedFields").isEmpty()
                && !ObjectRules.stripped(step.key, (ObjectNode) live).equals(step.body);
    }

    /// Endpoints have no owner reference. They are written by hand only if the Service has no
    /// selector.
    private boolean followsSelector(Step step) {
        return step.is("endpoints")
                && steps.stream()
                        .anyMatch(other ->
                                other.is("services")
                                        && other.key.name().equals(step.key.name())
                                        && !other.entry.at("/spec/selector").isEmpty());
    }

    private void planVolume(Step claim) throws InterruptedException {
        var name = claim.body.at("/spec/volumeName").asString("");
        if (name.isEmpty()) {
            return;
        }
        var volume = api.get(KubeClient.path("v1", "", "persistentvolumes", name));
        var bound = volume.body().at("/spec/claimRef");
        var ours =
                bound.isMissingNode()
                        || (bound.path("namespace").asString("").equals(claim.key.namespace())
                                && bound.path("name").asString("").equals(claim.key.name()));
        if (!volume.ok() && !volume.notFound()) {
            claim.set(
                    Action.FAILED, "cannot check volume %s: %s".formatted(name, volume.message()));
        } else if (volume.ok() && ours && ObjectRules.deletionRequested(volume.body()).isEmpty()) {
            claim.volume = Optional.of(volume.body());
            claim.detail = "binds to volume " + name;
            if (volume.body()
                    .at("/spec/persistentVolumeReclaimPolicy")
                    .asString("")
                    .equals("Delete")) {
                claim.warnings.add(
                        "volume %s has reclaim policy Delete, so its data may already be gone"
                                .formatted(name));
            }
        } else {
            ObjectRules.remove(claim.body, "/spec", "volumeName");
            claim.warnings.add(
                    "starts empty: volume %s %s"
                            .formatted(
                                    name,
                                    volume.ok() && !ours
                                            ? "belongs to another claim"
                                            : "was deleted"));
        }
    }

    public List<ObjectOutcome> outcomes() {
        return steps.stream()
                .map(step -> ObjectOutcome.of(step.key, step.action, step.detail, step.warnings))
                .toList();
    }

    /// Returns whether [#apply] would change the cluster.
    public boolean hasChanges() {
        return steps.stream().anyMatch(step -> step.action == Action.CREATE || step.ownersPending);
    }

    /// Validates the objects on the server, except those that depend on a namespace, a definition,
    /// a role or a service account that this plan has yet to create.
    public void validate() throws InterruptedException {
        var absent = new HashSet<String>();
        for (var step : steps) {
            if (step.action != Action.CREATE) {
                continue;
            }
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
                step.set(Action.FAILED, response.message());
            }
            absent.add(step.key.resource() + "/" + step.key.name());
        }
    }

    /// Creates the objects. An object that the server rejects does not stop the others.
    public void apply() throws IOException, InterruptedException {
        for (var step : steps) {
            if (step.action == Action.CREATE && releaseVolume(step)) {
                create(step);
            }
        }
        for (var step : steps) {
            if (step.ownersPending) {
                addOwners(step);
            }
        }
    }

    /// Reserves a released volume for the claim's name instead of its old UID.
    private boolean releaseVolume(Step claim) throws InterruptedException {
        if (claim.volume.isEmpty()) {
            return true;
        }
        var metadata = claim.volume.get().path("metadata");
        var patch = JSON.createObjectNode();
        // Fails if the volume has changed since the plan, because another claim may have taken it.
        patch.putObject("metadata").set("resourceVersion", metadata.path("resourceVersion"));
        patch.withObject("/spec/claimRef")
                .put("namespace", claim.key.namespace())
                .put("name", claim.key.name())
                .putNull("uid")
                .putNull("resourceVersion");
        var response =
                api.patch(
                        KubeClient.path(
                                "v1", "", "persistentvolumes", metadata.path("name").asString()),
                        patch);
        if (!response.ok()) {
            claim.set(Action.FAILED, "cannot bind the volume: " + response.message());
        }
        return response.ok();
    }

    private void create(Step step) throws IOException, InterruptedException {
        var response = post(step, false);
        // The server takes a few seconds to serve the kind of a new definition.
        var deadline = Instant.now().plus(DEFINITION_TIMEOUT);
        var defined =
                steps.getFirst().is("customresourcedefinitions")
                        && steps.getFirst().action == Action.CREATED;
        while (defined
                && response.notFound()
                && !response.body().at("/details/kind").asString("").equals("namespaces")
                && Instant.now().isBefore(deadline)) {
            var _ = Await.until(Duration.ofMillis(200), () -> false);
            response = post(step, false);
        }
        if (response.alreadyExists() && step.isDefaultAccount()) {
            // The controller creates this account with the namespace, but without its pull secrets.
            response = api.patch(step.path("default"), step.body);
        }
        if (response.ok()) {
            step.action = Action.CREATED;
            step.ownersPending = step.body.at("/metadata/annotations").has(OWNERS_PENDING);
        } else if (response.alreadyExists()) {
            step.set(Action.EXISTS, "");
            step.warnings.add(
                    "was created by another client during the restore, and may differ from the"
                            + " backup");
        } else {
            step.set(Action.FAILED, response.message());
        }
    }

    private KubeClient.Response post(Step step, boolean dryRun) throws InterruptedException {
        var response = api.create(step.path(""), step.body, dryRun);
        // Kubelets and load balancers may depend on the old addresses, so those are tried first.
        if (step.is("services") && response.message().contains("spec.clusterIP")) {
            ObjectRules.remove(step.body, "/spec", "clusterIP", "clusterIPs");
            step.warnings.add("gets a new cluster IP: " + response.message());
            response = api.create(step.path(""), step.body, dryRun);
        }
        if (step.is("services") && response.message().contains("nodePort")) {
            step.body.at("/spec/ports").forEach(port -> ObjectRules.remove(port, "", "nodePort"));
            step.warnings.add("gets new node ports: " + response.message());
            response = api.create(step.path(""), step.body, dryRun);
        }
        response.warnings().stream()
                .filter(warning -> warning.startsWith("unknown field"))
                .forEach(warning -> step.warnings.add("the server dropped " + warning));
        return response;
    }

    private void addOwners(Step step) throws InterruptedException {
        var patch = JSON.createObjectNode();
        var owners = patch.putObject("metadata").putArray("ownerReferences");
        var references = step.entry.at("/metadata/ownerReferences");
        for (var reference : references) {
            var uid = liveUid(reference, step.key.namespace());
            if (uid.isPresent()) {
                owners.add(((ObjectNode) reference).deepCopy().put("uid", uid.get()));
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

    private Optional<String> liveUid(JsonNode reference, String namespace)
            throws InterruptedException {
        var version = reference.path("apiVersion").asString("");
        if (!discovery.containsKey(version)) {
            discovery.put(version, api.get(KubeClient.path(version, "", "", "")).body());
        }
        for (var resource : discovery.getOrDefault(version, JSON.missingNode()).path("resources")) {
            var plural = resource.path("name").asString("");
            if (resource.path("kind").equals(reference.path("kind")) && !plural.contains("/")) {
                var owner =
                        api.get(
                                        KubeClient.path(
                                                version,
                                                resource.path("namespaced").asBoolean(false)
                                                        ? namespace
                                                        : "",
                                                plural,
                                                reference.path("name").asString("")))
                                .body();
                return owner.at("/metadata/uid")
                        .stringValueOpt()
                        .filter(_ -> ObjectRules.deletionRequested(owner).isEmpty());
            }
        }
        return Optional.empty();
    }
}

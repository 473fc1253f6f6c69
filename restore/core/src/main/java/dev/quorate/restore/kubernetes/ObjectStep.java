package dev.quorate.restore.kubernetes;

import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.ObjectSelection.Entry;
import dev.quorate.restore.kubernetes.fields.FieldOwners;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The state of one object during the restore.
final class ObjectStep {
    final Entry entry;
    final ResourceKey key;
    final ObjectNode body;
    final List<String> warnings = new ArrayList<>();
    final Set<ObjectRules.Allocation> released = EnumSet.noneOf(ObjectRules.Allocation.class);
    Action action = Action.CREATE;
    String detail = "";
    boolean ownersPending;
    boolean created;
    JsonNode liveOwners = MissingNode.getInstance();

    /// The volume to bind a PVC to, as it was when the plan was made.
    Optional<JsonNode> volume = Optional.empty();

    /// Null unless the fields have yet to return to their earlier owners.
    @Nullable Handover handover;

    /// @param written the object with the fields that Quorate owns
    record Handover(JsonNode written, FieldOwners wanted) {}

    ObjectStep(Entry entry) {
        this.entry = entry;
        this.key = entry.key();
        this.body = JsonNodeFactory.instance.objectNode();
        if (entry.object().isEmpty()) {
            set(Action.FAILED, entry.problem());
            return;
        }
        try {
            ObjectGuard.call(() ->
                    body.setAll(ObjectRules.stripped(key, entry.object().orElseThrow().json())));
        } catch (UnreadableValueException odd) {
            set(Action.FAILED, odd.reason());
        }
    }

    /// A part of the restore of one object.
    @FunctionalInterface
    interface Part {
        void run() throws InterruptedException;
    }

    /// Runs a part. If the object's content makes it fail, only this object fails.
    void guard(Part part) throws InterruptedException {
        try {
            ObjectGuard.call(() -> {
                part.run();
                return this;
            });
        } catch (UnreadableValueException odd) {
            set(Action.FAILED, odd.reason());
        }
    }

    boolean is(String resource) {
        return ObjectRules.resource(key).equals(resource);
    }

    boolean isToCreate() {
        return action == Action.CREATE || action == Action.VALIDATED;
    }

    boolean isDefaultAccount() {
        return is("serviceaccounts") && key.name().equals("default");
    }

    boolean isReplacedBy(JsonNode live) {
        return !live.at("/metadata/uid").equals(entry.at("/metadata/uid"));
    }

    boolean changesVersion() {
        return !body.path("apiVersion").equals(entry.at("/apiVersion"));
    }

    String path(String name) {
        return KubeClient.path(
                body.path("apiVersion").asString("v1"), key.namespace(), key.resource(), name);
    }

    void set(Action result, String reason) {
        action = result;
        detail = reason;
    }

    /// Returns why the object must not be created.
    ///
    /// @param named whether the user asked for this very object
    /// @param earlier the steps that precede this one
    Optional<String> reasonToSkip(boolean named, List<ObjectStep> earlier) {
        JsonNode stored = entry.object().orElseThrow().json();
        if (ObjectRules.isFinished(key, stored)) {
            return Optional.of("finished");
        }
        if (!named
                && (ObjectRules.controller(key, stored).isPresent() || followsSelector(earlier))) {
            return Optional.of("managed by a controller");
        }
        return Optional.empty();
    }

    /// Returns whether these are the Endpoints of a restored Service with a selector. Endpoints
    /// have no owner reference. They are written by hand only if the Service has no selector.
    private boolean followsSelector(List<ObjectStep> earlier) {
        return is("endpoints")
                && earlier.stream()
                        .anyMatch(other ->
                                other.is("services")
                                        && other.key.name().equals(key.name())
                                        && !other.entry.at("/spec/selector").isEmpty());
    }

    /// Returns whether the deleted PVC's volume still exists, and the live PVC does not use it.
    boolean hasAbandonedVolume(KubeClient api, JsonNode live) throws InterruptedException {
        var name = body.at("/spec/volumeName").asString("");
        return is("persistentvolumeclaims")
                && !name.isEmpty()
                && !name.equals(live.at("/spec/volumeName").asString(""))
                && !api.get(KubeClient.path("v1", "", "persistentvolumes", name)).notFound();
    }

    /// Fails if a controller has replaced a deleted PVC or Secret with one that lacks the data.
    void exists(JsonNode live, boolean abandonedVolume) {
        var volume = body.at("/spec/volumeName").asString("");
        set(Action.EXISTS, "");
        ownersPending = ObjectRestorer.lacksOwnerReferences(live);
        liveOwners = live.at("/metadata/ownerReferences");
        if (ObjectRules.isTerminating(live)) {
            set(Action.FAILED, "still terminating; retry when the object is gone");
        } else if (abandonedVolume) {
            set(
                    Action.FAILED,
                    "a new PVC has this name, and is not bound to the old volume " + volume);
        } else if (is("secrets")
                && isReplacedBy(live)
                && body.path("data")
                        .propertyStream()
                        .anyMatch(data ->
                                !data.getValue().equals(live.path("data").path(data.getKey())))) {
            set(Action.FAILED, "a new Secret has this name, and its data differs from the backup");
        } else if (isReplacedBy(live)) {
            resumeHandover(live);
        }
    }

    FieldOwners storedOwners() {
        return FieldOwners.of(entry.at(""));
    }

    /// Plans the rest of a restore that was interrupted after it had written the object.
    private void resumeHandover(JsonNode live) {
        FieldOwners present = FieldOwners.of(live);
        FieldOwners wanted = storedOwners();
        if (ObjectRestorer.hasFieldsOfQuorate(live)) {
            // Fields that others have written since stay theirs.
            wanted.follow(storedOwners(), present);
        } else if (!isDefaultAccount() || !present.all().isEmpty()) {
            // Only the patch of a generated account leaves no entry in `managedFields`.
            return;
        }
        if (!present.withContentOf(wanted).isSameAs(present)) {
            handover = new Handover(live, wanted);
        }
    }

    /// Returns the fields that Quorate has written to their earlier owners.
    void returnFields(KubeClient api) throws InterruptedException {
        if (handover == null) {
            return;
        }
        OwnerPatch.apply(api, path(key.name()), handover.written(), handover.wanted())
                .ifPresent(reason ->
                        warnings.add(
                                "its fields did not return to their earlier managers, so a"
                                        + " server-side apply may conflict: "
                                        + reason));
        handover = null;
    }

    /// Returns whether Kubernetes has replaced the `default` account with an empty one, which no
    /// client has changed since.
    boolean isGeneratedAccount(JsonNode live) {
        return isDefaultAccount()
                && isReplacedBy(live)
                && live.at("/metadata/managedFields").isEmpty()
                && !ObjectRules.stripped(key, (ObjectNode) live).equals(body);
    }

    void planVolume(KubeClient api) throws InterruptedException {
        var name = body.at("/spec/volumeName").asString("");
        if (name.isEmpty()) {
            return;
        }
        planVolume(name, api.get(KubeClient.path("v1", "", "persistentvolumes", name)));
    }

    /// Decides whether the PVC binds to its old volume or starts empty.
    void planVolume(String name, KubeClient.Response volume) {
        var bound = volume.body().at("/spec/claimRef");
        var ours =
                bound.isMissingNode()
                        || (bound.path("namespace").asString("").equals(key.namespace())
                                && bound.path("name").asString("").equals(key.name()));
        if (!volume.ok() && !volume.notFound()) {
            set(Action.FAILED, "cannot check volume %s: %s".formatted(name, volume.message()));
        } else if (volume.ok() && ours && !ObjectRules.isTerminating(volume.body())) {
            this.volume = Optional.of(volume.body());
            detail = "binds to volume " + name;
            if (volume.body()
                    .at("/spec/persistentVolumeReclaimPolicy")
                    .asString("")
                    .equals("Delete")) {
                warnings.add(
                        "volume %s has reclaim policy Delete, so its data may already be gone"
                                .formatted(name));
            }
        } else {
            ObjectRules.remove(body, "/spec", "volumeName");
            warnings.add(
                    "starts empty: volume %s %s"
                            .formatted(
                                    name,
                                    volume.ok() && !ours
                                            ? "belongs to another PVC"
                                            : "was deleted"));
        }
    }

    /// Reserves a released volume for the PVC's name instead of its old UID.
    boolean releaseVolume(KubeClient api) throws InterruptedException {
        if (volume.isEmpty()) {
            return true;
        }
        var metadata = volume.get().path("metadata");
        var patch = JsonNodeFactory.instance.objectNode();
        // Fails if the volume has changed since the plan, because another PVC may have taken it.
        patch.putObject("metadata").set("resourceVersion", metadata.path("resourceVersion"));
        patch.withObject("/spec/claimRef")
                .put("namespace", key.namespace())
                .put("name", key.name())
                .putNull("uid")
                .putNull("resourceVersion");
        var response =
                api.patch(
                        KubeClient.path(
                                "v1", "", "persistentvolumes", metadata.path("name").asString()),
                        patch);
        if (!response.ok()) {
            set(Action.FAILED, "cannot bind the volume: " + response.message());
        }
        return response.ok();
    }
}

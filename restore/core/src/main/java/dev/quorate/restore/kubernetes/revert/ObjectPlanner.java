package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.ObjectRestorer;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.revert.RevertStep.Action;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides the step for one object, from its versions and from the API server.
record ObjectPlanner(ObjectVersions versions, KubeClient api, OnConflict policy) {
    /// Returns the replay of an object's stored versions, or empty if it was a controller's
    /// throughout.
    ///
    /// @throws UnreadableValueException if a version cannot be read whole
    Optional<ObjectReplay> replay(ObjectVersions.Log log)
            throws IOException, UnreadableValueException {
        if (isControlled(log)) {
            return Optional.empty();
        }
        Optional<ObjectNode> initial =
                log.before().isEmpty() ? Optional.empty() : read(log, log.before().get());
        var replay = new ObjectReplay(log.key, versions.scope(), initial);
        for (ObjectVersions.Version version : log.versions) {
            if (!version.inWindow()) {
                replay.releaseDeletion();
                if (!replay.isSelected()) {
                    break;
                }
            }
            Optional<ObjectNode> stored = read(log, version);
            if (stored.isPresent()) {
                replay.add(version.revision(), stored.get(), version.inWindow());
            } else {
                replay.addRemoval(version.revision(), version.inWindow());
            }
        }
        replay.releaseDeletion();
        return Optional.of(replay);
    }

    /// Saves decoding the many versions of Pods.
    private boolean isControlled(ObjectVersions.Log log)
            throws IOException, UnreadableValueException {
        if (versions.scope().names(log.key) || !ObjectRules.isReplica(log.key)) {
            return false;
        }
        List<ObjectVersions.Version> stored =
                Stream.concat(
                                log.before().stream(),
                                log.versions.stream()
                                        .filter(version ->
                                                version.inWindow() && version.bytes() > 0))
                        .toList();
        for (ObjectVersions.Version version : List.of(stored.getFirst(), stored.getLast())) {
            if (ObjectRules.controller(log.key, versions.read(log, version).orElseThrow().json())
                    .isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private Optional<ObjectNode> read(ObjectVersions.Log log, ObjectVersions.Version version)
            throws IOException, UnreadableValueException {
        Optional<DecodedObject> object = versions.read(log, version);
        if (object.isPresent()) {
            object.get().requireKnownContent();
        }
        return object.map(DecodedObject::json);
    }

    /// Compares a selected object with the API server, and sets its step.
    void decide(RevertStep step, ObjectReplay replay) throws InterruptedException {
        ResourceKey key = step.key();
        String apiVersion = replay.lastPresent().orElseThrow().path("apiVersion").asString("v1");
        step.path = KubeClient.path(apiVersion, key.namespace(), key.resource(), key.name());
        KubeClient.Response response = api.get(step.path);
        // A server without the kind or the version names no object.
        boolean absent =
                response.notFound()
                        && (response.body().at("/details/name").isString() || !replay.isPresent());
        if (!response.ok() && !absent) {
            step.set(
                    Action.FAIL,
                    "cannot read it as %s: %s".formatted(apiVersion, response.message()));
            return;
        }

        Optional<ObjectNode> live =
                absent ? Optional.empty() : Optional.of((ObjectNode) response.body());
        live.ifPresentOrElse(replay::addLive, replay::addMissing);
        step.uid = response.body().at("/metadata/uid").asString("");
        step.resourceVersion = response.body().at("/metadata/resourceVersion").asString("");
        step.decision = replay.decide(policy == OnConflict.OVERWRITE);
        step.conflict = replay.conflict();
        if (live.filter(ObjectRestorer::isUnfinished).isPresent()
                && step.decision instanceof ObjectDecision.Unchanged) {
            step.decision =
                    replay.deleted()
                            .<ObjectDecision>map(ObjectDecision.Create::new)
                            .orElse(step.decision);
        } else if (absent
                && versions.laterChangesUnknown()
                && step.decision instanceof ObjectDecision.Create
                && step.conflict.isEmpty()) {
            step.conflict =
                    Optional.of("may have been created and deleted again in a gap of the backups");
            if (policy != OnConflict.OVERWRITE) {
                step.decision = new ObjectDecision.Unchanged();
            }
        }
        if (live.isPresent() && replay.deleted().isPresent() && !replay.isCreated()) {
            checkVolume(step, replay.deleted().get(), live.get());
        }
        warnOfNulls(step);
        setAction(step, response.body(), replay.isCreated());
        if (replay.isReplaced() && step.action == Action.UPDATE) {
            step.detail = "was deleted, which has no writer, and created again";
        }
    }

    /// A PVC that has replaced a deleted one lacks its data, whatever its other fields are.
    private void checkVolume(RevertStep step, JsonNode deleted, JsonNode live)
            throws InterruptedException {
        String volume = deleted.at("/spec/volumeName").asString("");
        if (!ObjectRules.resource(step.key()).equals("persistentvolumeclaims")
                || volume.isEmpty()
                || volume.equals(live.at("/spec/volumeName").asString(""))) {
            return;
        }
        boolean gone = api.get(KubeClient.path("v1", "", "persistentvolumes", volume)).notFound();
        step.decision =
                new ObjectDecision.Fail(
                        gone
                                ? "a new PVC has this name, and the old volume %s was deleted"
                                        .formatted(volume)
                                : "a new PVC has this name, and is not bound to the old volume "
                                        + volume);
    }

    /// In a merge patch, null removes a field.
    private static void warnOfNulls(RevertStep step) {
        step.warnings =
                step.fields().stream()
                        .filter(field -> field.after().isNull())
                        .map(field -> field.text() + " was null, and is removed instead")
                        .toList();
    }

    /// @param created whether the object would not exist without the selected changes
    private void setAction(RevertStep step, JsonNode live, boolean created) {
        switch (step.decision) {
            case ObjectDecision.Fail(String reason) -> {
                step.conflict = Optional.empty();
                step.set(Action.FAIL, reason);
            }
            case ObjectDecision _ when step.conflict.isPresent() && policy == OnConflict.FAIL ->
                    step.set(Action.CONFLICT, "");
            case ObjectDecision.Unchanged _ ->
                    step.set(step.conflict.isPresent() ? Action.CONFLICT : Action.UNCHANGED, "");
            case ObjectDecision.Create _ -> step.set(Action.CREATE, "");
            case ObjectDecision.Patch patch ->
                    step.set(
                            Action.UPDATE,
                            patch.patch().isEmpty() ? "only the owners of fields" : "");
            case ObjectDecision.Delete _ -> step.set(Action.DELETE, "");
        }
        // No policy deletes such an object, so its conflict need not stop the others.
        boolean deletable =
                step.action == Action.DELETE || (step.action == Action.CONFLICT && created);
        if (deletable && !versions.scope().namesAlone(step.key())) {
            reasonToKeep(step, live)
                    .ifPresent(reason -> {
                        step.conflict = Optional.empty();
                        step.set(Action.KEEP, reason);
                    });
        }
    }

    /// Returns why data may be deleted with an object.
    private Optional<String> reasonToKeep(RevertStep step, JsonNode live) {
        ResourceKey key = step.key();
        if (ObjectRules.isContainer(key)) {
            return Optional.of("its objects would be deleted with it");
        }
        if (ObjectRules.resource(key).matches("persistentvolume(claim)?s")) {
            return Optional.of("its data would be deleted with it");
        }
        if (!key.group().isEmpty() && !live.at("/metadata/finalizers").isEmpty()) {
            return Optional.of("its finalizers may delete data");
        }
        if (versions.laterChangesUnknown()) {
            return Optional.of("it may have become an owner in a gap of the backups");
        }
        Optional<ResourceKey> unreadable = versions.dependents().unreadableWithin(key, step.uid);
        if (unreadable.isPresent()) {
            return Optional.of(
                    "it may own %s, which cannot be read".formatted(unreadable.get().text()));
        }
        return versions.dependents()
                .withData(step.uid)
                .map(dependent -> dependent.text() + " would be deleted with it");
    }
}

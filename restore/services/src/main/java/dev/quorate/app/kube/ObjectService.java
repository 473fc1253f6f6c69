package dev.quorate.app.kube;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.kube.ObjectReport.Listed;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Reads the Kubernetes objects at one point, without an API server. An unreadable value becomes a
/// warning and does not affect other objects.
public final class ObjectService {
    private final ObjectQuery query;

    public ObjectService(ObjectQuery query) {
        this.query = query;
    }

    /// Lists the objects. One that is unreadable is included, because its labels are unknown.
    public ObjectReport<Listed> list(BackupKeys keys, LabelSelector labels)
            throws IOException, InterruptedException {
        var items = new ArrayList<Listed>();
        var warnings = new LinkedHashSet<String>();
        forEachExisting(
                keys,
                (key, stored) -> {
                    try {
                        var object = query.decoder().decode(stored.key(), stored.value());
                        ObjectGuard.call(() -> listed(key, stored, object, labels))
                                .ifPresent(items::add);
                    } catch (UnreadableValueException unreadable) {
                        warnings.add(unreadable.warning(key));
                        items.add(
                                new Listed(
                                        key,
                                        Optional.empty(),
                                        stored.modRevision(),
                                        Optional.empty(),
                                        false));
                    }
                });
        items.sort(Comparator.comparing(Listed::key, ObjectQuery.ORDER));
        return new ObjectReport<>(items, List.copyOf(warnings));
    }

    private static Optional<Listed> listed(
            ResourceKey key, BackupKey stored, DecodedObject object, LabelSelector labels) {
        if (!labels.matches(object)) {
            return Optional.empty();
        }
        var metadata = object.json().path("metadata");
        return Optional.of(
                new Listed(
                        key,
                        Optional.of(object.kind()),
                        stored.modRevision(),
                        metadata.path("creationTimestamp").stringValueOpt(),
                        metadata.hasNonNull("deletionTimestamp")));
    }

    /// Returns the manifest of the one matching object, or no item if the object is unreadable.
    public ObjectReport<ObjectNode> get(BackupKeys keys, ProgressListener progress)
            throws IOException, InterruptedException {
        var found = new HashMap<ResourceKey, BackupKey>();
        forEachExisting(keys, found::put);

        ResourceKey key = query.single(found.keySet());
        BackupKey stored = Objects.requireNonNull(found.get(key));
        var warnings = new LinkedHashSet<String>();
        ObjectNode manifest;
        try {
            DecodedObject object = query.decode(key, stored.key(), stored.value(), warnings);
            manifest =
                    ObjectGuard.call(
                            () -> query.presenter().manifest(object, stored.modRevision()));
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return new ObjectReport<>(List.of(), List.copyOf(warnings));
        }
        if (query.presenter().masks(manifest)) {
            progress.note(
                    "The data and annotations of the Secret are masked. Add --show-secrets to print"
                            + " them.");
        }
        if (manifest.path("metadata").has("ownerReferences")) {
            progress.note(
                    "The object has ownerReferences. If its owners no longer exist, Kubernetes"
                            + " deletes it after it is applied.");
        }
        return new ObjectReport<>(List.of(manifest), List.copyOf(warnings));
    }

    /// Visits the selected objects of one point, and throws if the selection does not exist there.
    private void forEachExisting(BackupKeys keys, BiConsumer<ResourceKey, BackupKey> visitor)
            throws IOException, InterruptedException {
        SelectionCheck check = query.newCheck();
        query.forEach(keys, check::selects, visitor);
        check.requireExists("at this point");
    }
}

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
import dev.quorate.restore.keys.KeyPosition;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Reads the Kubernetes objects at one point, without an API server. An unreadable value becomes a
/// warning and does not affect other objects.
public final class ObjectService {
    private final ObjectQuery query;

    private record Found(ResourceKey key, KeyPosition position) {}

    public ObjectService(ObjectQuery query) {
        this.query = query;
    }

    /// Lists the objects. One that is unreadable is included, because its labels are unknown.
    ///
    /// @param keys selected with [ObjectQuery#keys]
    public ObjectReport list(BackupKeys keys, LabelSelector labels, ReportItems<Listed> items)
            throws IOException, InterruptedException {
        var warnings = new LinkedHashSet<String>();
        for (Found found : findExisting(keys)) {
            ResourceKey key = found.key();
            BackupKey stored = found.position().read();
            try {
                // The metadata would do, but a drill relies on this list to name malformed objects.
                var object = query.decoder().decode(stored.key(), stored.value());
                ObjectGuard.call(() -> listed(key, stored, object, labels)).ifPresent(items::add);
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
        }
        return new ObjectReport(List.copyOf(warnings));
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

    /// Reports the manifest of the one matching object, or no item if the object is unreadable.
    public ObjectReport get(
            BackupKeys keys, ReportItems<ObjectNode> items, ProgressListener progress)
            throws IOException, InterruptedException {
        var found = new HashMap<ResourceKey, KeyPosition>();
        findExisting(keys).forEach(object -> found.put(object.key(), object.position()));

        ResourceKey key = query.single(found.keySet());
        BackupKey stored = Objects.requireNonNull(found.get(key)).read();
        var warnings = new LinkedHashSet<String>();
        ObjectNode manifest;
        try {
            DecodedObject object = query.decode(key, stored.key(), stored.value(), warnings);
            manifest =
                    ObjectGuard.call(
                            () -> query.presenter().manifest(object, stored.modRevision()));
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return new ObjectReport(List.copyOf(warnings));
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
        items.add(manifest);
        return new ObjectReport(List.copyOf(warnings));
    }

    /// Returns the selected objects in order, and throws if the selection does not exist.
    private List<Found> findExisting(BackupKeys keys) throws IOException, InterruptedException {
        SelectionCheck check = query.newCheck();
        var found = new ArrayList<Found>();
        query.forEach(
                keys,
                (key, position) -> {
                    check.add(key);
                    found.add(new Found(key, position));
                });
        check.requireExists("at this point", List.of(keys));
        found.sort(Comparator.comparing(Found::key, ObjectQuery.ORDER));
        return found;
    }
}

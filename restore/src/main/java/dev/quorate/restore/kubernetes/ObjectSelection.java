package dev.quorate.restore.kubernetes;

import dev.quorate.backup.inspect.KeyText;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ObjectKey;
import dev.quorate.backup.kubernetes.StoredObject;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Selects one object and everything that is deleted with it: the contents of a namespace, the
/// custom resources of a definition, or the objects that it owns.
///
/// @param kind a kind or a resource, optionally followed by `.GROUP`
/// @param namespace empty for a cluster-scoped object
public record ObjectSelection(String kind, String namespace, String name) {
    /// An object in a backup.
    ///
    /// @param object empty if the value is unreadable, for the reason in `problem`
    public record Entry(ObjectKey key, Optional<StoredObject> object, String problem) {
        JsonNode at(String pointer) {
            return object.map(stored -> stored.json().at(pointer))
                    .orElse(MissingNode.getInstance());
        }

        /// Endpoints are deleted with their Service, although they have no owner reference.
        private boolean owns(Entry other) {
            return other.at("/metadata/ownerReferences")
                            .findValues("uid")
                            .contains(at("/metadata/uid"))
                    || (key.qualifiedResource().equals("services")
                            && other.key.equals(
                                    new ObjectKey("", "endpoints", key.namespace(), key.name())));
        }
    }

    /// @param entries in the order of creation
    /// @param unreadable other objects of the namespace, which the named object may own
    /// @param clusterUid the UID of `kube-system` in the backup
    public record Contents(
            List<Entry> entries, List<Entry> unreadable, Optional<String> clusterUid) {}

    public static ObjectSelection ofNamespace(String name) {
        return new ObjectSelection("namespace", "", name);
    }

    /// Returns whether this is the key of the named object.
    public boolean names(ObjectKey key) {
        return key.namespace().equals(namespace)
                && ObjectFilter.parse(kind + "/" + name, namespace).matches(key);
    }

    /// Returns the namespace that is selected, or that contains the object; empty for neither.
    public String targetNamespace() {
        return names(new ObjectKey("", "namespaces", "", name)) ? name : namespace;
    }

    public String text() {
        return new ObjectKey("", kind, namespace, name).text();
    }

    /// Returns the arguments of `kube restore` for this selection.
    public List<String> arguments() {
        if (!targetNamespace().equals(namespace)) {
            return List.of("--namespace", KeyText.argument(name));
        }
        return new ObjectFilter(kind, "", namespace, name).arguments();
    }

    /// Reads the selected objects. Returns no entries if the named object does not exist.
    public Contents read(BackupKeys keys, ObjectDecoder decoder)
            throws IOException, InterruptedException {
        var selected = new ArrayList<Entry>();
        var neighbors = new ArrayList<Entry>();
        var system = new ArrayList<Entry>();
        var inside = targetNamespace();
        var definition =
                names(new ObjectKey("apiextensions.k8s.io", "customresourcedefinitions", "", name));
        keys.forEach(stored ->
                ObjectKey.parse(stored.key())
                        .ifPresent(key -> {
                            if (key.equals(new ObjectKey("", "namespaces", "", "kube-system"))) {
                                system.add(decode(key, stored, decoder));
                            }
                            if (names(key)
                                    || (definition && key.qualifiedResource().equals(name))) {
                                selected.add(decode(key, stored, decoder));
                            } else if (!inside.isEmpty()
                                    && key.namespace().equals(inside)
                                    && !ObjectRules.isTransient(key)) {
                                (namespace.isEmpty() ? selected : neighbors)
                                        .add(decode(key, stored, decoder));
                            }
                        }));
        for (int i = 0; i < selected.size(); i++) {
            var owned = neighbors.stream().filter(selected.get(i)::owns).toList();
            neighbors.removeAll(owned);
            selected.addAll(owned);
        }
        selected.sort(
                Comparator.comparingInt((Entry entry) -> ObjectRules.rank(entry.key()))
                        .thenComparing(entry -> entry.key().text()));
        return new Contents(
                selected,
                neighbors.stream().filter(entry -> entry.object().isEmpty()).toList(),
                system.stream()
                        .findFirst()
                        .flatMap(entry -> entry.at("/metadata/uid").stringValueOpt()));
    }

    private static Entry decode(ObjectKey key, BackupKey stored, ObjectDecoder decoder) {
        try {
            return new Entry(key, Optional.of(decoder.decode(stored.key(), stored.value())), "");
        } catch (UnreadableValueException unreadable) {
            return new Entry(key, Optional.empty(), unreadable.reason());
        }
    }
}

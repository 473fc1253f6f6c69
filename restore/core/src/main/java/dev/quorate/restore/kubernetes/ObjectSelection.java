package dev.quorate.restore.kubernetes;

import dev.quorate.KeyText;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Selects one object and everything that is deleted with it, directly or not: the contents of a
/// namespace, the custom resources of a definition, and the objects that an object owns.
///
/// @param kind a kind or a resource, optionally followed by `.GROUP`
/// @param namespace empty for a cluster-scoped object
public record ObjectSelection(String kind, String namespace, String name) {
    private static final Set<String> RELATIONS = Set.of("uid", "ownerReferences");

    /// An object in a backup.
    ///
    /// @param object empty if the value is unreadable, for the reason in `problem`
    /// @param owners the UIDs of the object's owners
    public record Entry(
            ResourceKey key,
            Optional<DecodedObject> object,
            String problem,
            String uid,
            List<String> owners) {
        public static Entry of(ResourceKey key, DecodedObject object) {
            var metadata = object.json().path("metadata");
            return new Entry(
                    key,
                    Optional.of(object),
                    "",
                    metadata.path("uid").asString(""),
                    metadata.path("ownerReferences").findValuesAsString("uid"));
        }

        static Entry unreadable(ResourceKey key, UnreadableValueException cause) {
            return new Entry(key, Optional.empty(), cause.reason(), "", List.of());
        }

        JsonNode at(String pointer) {
            return object.map(stored -> stored.json().at(pointer))
                    .orElse(MissingNode.getInstance());
        }

        /// Returns the UIDs and keys of the objects whose deletion also deletes this object.
        private List<Object> parents() {
            var parents = new ArrayList<Object>(owners());
            parents.add(new ResourceKey("", "namespaces", "", key.namespace()));
            parents.add(ObjectRules.definition(key));
            ObjectRules.service(key).ifPresent(parents::add);
            return parents;
        }
    }

    /// @param entries in the order of creation
    /// @param unreadable other objects, which a selected object may own
    /// @param clusterUid the UID of `kube-system` in the backup
    public record Contents(
            List<Entry> entries, List<Entry> unreadable, Optional<String> clusterUid) {}

    public static ObjectSelection ofNamespace(String name) {
        return new ObjectSelection("namespace", "", name);
    }

    /// Returns whether this is the key of the named object.
    public boolean names(ResourceKey key) {
        return key.namespace().equals(namespace)
                && ObjectFilter.named(kind, namespace, name).matches(key);
    }

    /// Returns the namespace that is selected, or that contains the object; empty for neither.
    public String targetNamespace() {
        return names(new ResourceKey("", "namespaces", "", name)) ? name : namespace;
    }

    public String text() {
        return new ResourceKey("", kind, namespace, name).text();
    }

    /// Returns the arguments of `kube restore` for this selection.
    public List<String> arguments() {
        if (!targetNamespace().equals(namespace)) {
            return List.of("--namespace", KeyText.argument(name));
        }
        return ObjectFilter.named(kind, namespace, name).arguments();
    }

    /// Returns the keys that [#read] needs.
    public KeyFilter keys(ObjectDecoder decoder) {
        return key -> decoder.key(key).filter(this::mayInclude).isPresent();
    }

    /// The machine of a deleted node is probably gone, and a kubelet registers its own.
    private boolean mayInclude(ResourceKey key) {
        return names(key)
                || !(ObjectRules.isTransient(key) || ObjectRules.resource(key).equals("nodes"));
    }

    /// Reads the selected objects. Returns no entries if the named object does not exist.
    public Contents read(BackupKeys keys, ObjectDecoder decoder)
            throws IOException, InterruptedException {
        // Only the keys and UIDs of other objects are held in memory, so the backup is read twice.
        var dependents = new HashMap<Object, List<ResourceKey>>();
        var uids = new HashMap<ResourceKey, String>();
        var unreadable = new ArrayList<Entry>();
        var pending = new ArrayDeque<ResourceKey>();
        forEach(
                keys,
                decoder,
                this::mayInclude,
                (_, stored) -> decoder.decodeMetadata(stored.key(), stored.value(), RELATIONS),
                entry -> {
                    uids.put(entry.key(), entry.uid());
                    entry.parents()
                            .forEach(parent ->
                                    dependents
                                            .computeIfAbsent(parent, _ -> new ArrayList<>())
                                            .add(entry.key()));
                    if (entry.object().isEmpty()) {
                        unreadable.add(entry);
                    }
                    if (names(entry.key())) {
                        pending.add(entry.key());
                    }
                });
        var selected = new HashSet<ResourceKey>();
        while (!pending.isEmpty()) {
            var key = pending.remove();
            if (selected.add(key)) {
                pending.addAll(dependents.getOrDefault(key, List.of()));
                pending.addAll(dependents.getOrDefault(uids.get(key), List.of()));
            }
        }
        var entries = new ArrayList<Entry>();
        forEach(
                keys,
                decoder,
                selected::contains,
                (key, stored) -> decodeForRestore(key, stored, decoder),
                entries::add);
        // A cluster-scoped object can own objects in any namespace.
        var scopes =
                selected.stream()
                        .filter(key -> !ObjectRules.isContainer(key))
                        .map(ResourceKey::namespace)
                        .collect(Collectors.toSet());
        unreadable.removeIf(entry ->
                selected.contains(entry.key())
                        || !(scopes.contains("") || scopes.contains(entry.key().namespace())));
        return new Contents(
                ordered(entries),
                unreadable,
                Optional.ofNullable(uids.get(new ResourceKey("", "namespaces", "", "kube-system")))
                        .filter(uid -> !uid.isEmpty()));
    }

    /// Orders by kind, and moves objects before an owner whose controller might replace them.
    public static List<Entry> ordered(List<Entry> entries) {
        entries.sort(
                Comparator.comparingInt((Entry entry) -> ObjectRules.rank(entry.key()))
                        .thenComparing(entry -> entry.key().text()));
        var owned = new HashMap<String, List<Entry>>();
        entries.forEach(entry ->
                entry.owners()
                        .forEach(uid ->
                                owned.computeIfAbsent(uid, _ -> new ArrayList<>()).add(entry)));
        var ordered = new LinkedHashMap<ResourceKey, Entry>();
        entries.forEach(entry -> add(entry, owned, ordered));
        return List.copyOf(ordered.values());
    }

    private static void add(
            Entry entry, Map<String, List<Entry>> owned, Map<ResourceKey, Entry> ordered) {
        // A long chain of owners would overflow the call stack.
        var pending = new ArrayDeque<>(List.of(entry));
        while (!pending.isEmpty()) {
            var next = pending.getFirst();
            // Removing the list ends a cycle of owners.
            var first = owned.remove(next.uid());
            if (first != null && !ObjectRules.isPrerequisite(next.key())) {
                first.reversed().forEach(pending::addFirst);
            } else {
                ordered.putIfAbsent(next.key(), pending.removeFirst());
            }
        }
    }

    /// A namespace can have more Pods than fit in memory, and they are left to their controllers.
    private DecodedObject decodeForRestore(ResourceKey key, BackupKey stored, ObjectDecoder decoder)
            throws UnreadableValueException {
        DecodedObject object = decoder.decode(stored.key(), stored.value());
        return ObjectGuard.call(() -> {
            if (!names(key)) {
                ObjectRules.shrinkIfReplaced(key, object.json());
            }
            return object;
        });
    }

    private interface Decoding {
        DecodedObject of(ResourceKey key, BackupKey stored) throws UnreadableValueException;
    }

    private static void forEach(
            BackupKeys keys,
            ObjectDecoder decoder,
            Predicate<ResourceKey> filter,
            Decoding decoding,
            Consumer<Entry> visitor)
            throws IOException, InterruptedException {
        keys.forEach(stored ->
                decoder.key(stored.key())
                        .filter(filter)
                        .ifPresent(key -> visitor.accept(decode(key, stored, decoding))));
    }

    private static Entry decode(ResourceKey key, BackupKey stored, Decoding decoding) {
        try {
            return ObjectGuard.call(() -> Entry.of(key, decoding.of(key, stored)));
        } catch (UnreadableValueException unreadable) {
            return Entry.unreadable(key, unreadable);
        }
    }
}

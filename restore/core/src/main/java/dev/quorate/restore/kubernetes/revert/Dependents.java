package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.kubernetes.ObjectRules;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds what the garbage collector would delete with an object that the window has created. Each
/// of its dependents was written after it, so the changes since then show all of them.
final class Dependents {
    private static final Pattern UID =
            Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final ObjectDecoder decoder;

    /// The creation revisions of the window's objects and of their dependents, by UID.
    private final Map<String, Long> owners = new HashMap<>();

    private final Map<ResourceKey, Dependent> dependents = new HashMap<>();

    /// The creation revisions of objects that were written since, and whose owners cannot be read.
    private final Map<ResourceKey, Long> unreadable = new HashMap<>();

    private @Nullable Map<String, List<Dependent>> byOwner;

    private record Dependent(
            ResourceKey key, String uid, long createRevision, List<String> owners) {}

    Dependents(ObjectDecoder decoder) {
        this.decoder = decoder;
    }

    boolean hasOwners() {
        return !owners.isEmpty();
    }

    /// @param owner whether the change creates an object that the revert may delete
    void add(ResourceKey key, KeyEvent change, boolean owner) {
        byOwner = null;
        dependents.remove(key);
        unreadable.remove(key);
        if (change.kind() == KeyEvent.Kind.DELETED
                || !(owner || mayHaveOwner(key, change.value()))) {
            return;
        }
        JsonNode metadata;
        try {
            metadata =
                    ObjectGuard.call(() ->
                            decoder.decode(change.key(), change.value()).json().path("metadata"));
        } catch (UnreadableValueException _) {
            unreadable.put(key, change.createRevision());
            return;
        }
        var object =
                new Dependent(
                        key,
                        metadata.path("uid").asString(""),
                        change.createRevision(),
                        metadata.path("ownerReferences").findValuesAsString("uid"));
        boolean dependent = object.owners().stream().anyMatch(owners::containsKey);
        if (dependent) {
            dependents.put(key, object);
        }
        if (dependent || owner) {
            owners.put(object.uid(), object.createRevision());
        }
    }

    /// Saves decoding most changes: a UID is plain text in protobuf and in JSON.
    private boolean mayHaveOwner(ResourceKey key, byte[] value) {
        if (owners.isEmpty() || ObjectRules.isTransient(key)) {
            return false;
        }
        var text = new String(value, StandardCharsets.ISO_8859_1);
        return text.startsWith("k8s:enc:")
                || UID.matcher(text).results().anyMatch(found -> owners.containsKey(found.group()));
    }

    /// Returns a PVC, or an object from before the owner, that would be deleted with it.
    synchronized Optional<ResourceKey> withData(String uid) {
        if (byOwner == null) {
            byOwner = new HashMap<>();
            for (Dependent dependent : dependents.values()) {
                for (String owner : dependent.owners()) {
                    byOwner.computeIfAbsent(owner, _ -> new ArrayList<>()).add(dependent);
                }
            }
        }
        long created = owners.getOrDefault(uid, 0L);
        var seen = new HashSet<>(Set.of(uid));
        var pending = new ArrayDeque<>(seen);
        while (!pending.isEmpty()) {
            for (Dependent dependent : byOwner.getOrDefault(pending.remove(), List.of())) {
                if (dependent.createRevision() < created
                        || ObjectRules.resource(dependent.key()).equals("persistentvolumeclaims")) {
                    return Optional.of(dependent.key());
                }
                if (seen.add(dependent.uid())) {
                    pending.add(dependent.uid());
                }
            }
        }
        return Optional.empty();
    }

    /// Returns an older object that the owner may have adopted, but that cannot be read.
    Optional<ResourceKey> unreadableWithin(ResourceKey owner, String uid) {
        long created = owners.getOrDefault(uid, 0L);
        for (Map.Entry<ResourceKey, Long> object : unreadable.entrySet()) {
            boolean reachable =
                    owner.namespace().isEmpty()
                            || owner.namespace().equals(object.getKey().namespace());
            if (reachable && object.getValue() < created) {
                return Optional.of(object.getKey());
            }
        }
        return Optional.empty();
    }
}

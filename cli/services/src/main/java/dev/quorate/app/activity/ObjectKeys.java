package dev.quorate.app.activity;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.ObjectScope;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/// Translates etcd keys into a selection of Kubernetes objects.
final class ObjectKeys {
    private static final ObjectScope ALL = ObjectScope.of(List.of(), List.of());

    private ObjectKeys() {}

    /// Returns the narrowest object, kind or namespace that has all objects with these keys; empty
    /// if the keys are not below a usual prefix of an API server.
    static Optional<ObjectScope> scope(KeyScope keys) {
        return switch (keys) {
            case KeyScope.Key(byte[] key) ->
                    ResourceKey.parse(key).map(object -> scope(object, object.name()));
            case KeyScope.Prefix(byte[] prefix) -> {
                String directory =
                        new String(prefix, StandardCharsets.UTF_8).replaceFirst("[^/]*\\z", "");
                yield parse(directory + "name")
                        .map(object -> scope(object, ""))
                        .or(() -> parse(directory + "kind/name").map(_ -> ALL));
            }
        };
    }

    /// Like [#scope(KeyScope)], but a prefix that includes all of `/registry/` selects all objects.
    static Optional<ObjectScope> overlap(KeyScope keys) {
        if (keys instanceof KeyScope.Prefix(byte[] prefix)
                && "/registry/".startsWith(new String(prefix, StandardCharsets.UTF_8))) {
            return Optional.of(ALL);
        }
        return scope(keys);
    }

    private static Optional<ResourceKey> parse(String key) {
        return ResourceKey.parse(key.getBytes(StandardCharsets.UTF_8));
    }

    /// Events and Pods are only the effect of a change to another kind, which is the one to revert.
    private static ObjectScope scope(ResourceKey key, String name) {
        List<String> namespaces = key.namespace().isEmpty() ? List.of() : List.of(key.namespace());
        if (ObjectRules.isTransient(key) || ObjectRules.isReplica(key)) {
            return ObjectScope.of(List.of(), namespaces);
        }
        return ObjectScope.of(
                List.of(ObjectFilter.named(key.qualifiedResource(), "", name)), namespaces);
    }
}

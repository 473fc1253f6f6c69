package dev.quorate.app.kube;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.KeyPosition;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Says which Kubernetes objects a command reads from backups, and how they are decoded and shown.
///
/// @param sourceOptions the options that select the backups, for suggested commands
public record ObjectQuery(
        ObjectDecoder decoder,
        ObjectPresenter presenter,
        ObjectFilter filter,
        List<String> sourceOptions) {
    static final Comparator<ResourceKey> ORDER =
            Comparator.comparing(ResourceKey::namespace)
                    .thenComparing(ResourceKey::qualifiedResource)
                    .thenComparing(ResourceKey::name);

    /// Returns a copy that decodes the values in another way.
    public ObjectQuery withDecoder(ObjectDecoder other) {
        return new ObjectQuery(other, presenter, filter, sourceOptions);
    }

    SelectionCheck newCheck() {
        return new SelectionCheck(filter, decoder, sourceOptions);
    }

    /// Returns the etcd keys of the selected objects. Without a filter, these are all keys.
    public KeyFilter keys() {
        if (filter.equals(ObjectFilter.allIn(""))) {
            return KeyFilter.ALL;
        }
        // A search for these rules out most keys, and costs far less than parsing them.
        String part = filter.name().isEmpty() ? filter.namespace() : filter.name();
        return key ->
                new String(key, StandardCharsets.UTF_8).contains(part)
                        && decoder.key(key).filter(filter::matches).isPresent();
    }

    interface Visitor {
        void visit(ResourceKey key, KeyPosition position) throws IOException;
    }

    /// @param keys selected with [#keys]
    void forEach(BackupKeys keys, Visitor visitor) throws IOException, InterruptedException {
        // Callers hold the keys of all objects, in which these parts repeat.
        var shared = new HashMap<String, String>();
        keys.forEachPosition((etcdKey, position) -> {
            ResourceKey key = decoder.key(etcdKey).orElse(null);
            if (key == null) {
                return;
            }
            visitor.visit(
                    new ResourceKey(
                            shared.computeIfAbsent(key.group(), same -> same),
                            shared.computeIfAbsent(key.resource(), same -> same),
                            shared.computeIfAbsent(key.namespace(), same -> same),
                            key.name()),
                    position);
        });
    }

    /// Decodes a value whose fields are shown, and adds a warning if some cannot be.
    DecodedObject decode(ResourceKey key, byte[] etcdKey, byte[] value, Set<String> warnings)
            throws UnreadableValueException {
        DecodedObject object = decoder.decode(etcdKey, value);
        if (!object.unknownFields().isEmpty()) {
            String fields = String.join(", ", new LinkedHashSet<>(object.unknownFields()));
            warnings.add(
                    "%s has fields that this version of Quorate cannot show: %s"
                            .formatted(key.text(), Text.printable(fields)));
        }
        return object;
    }

    /// Returns the one object that the name selects. As in kubectl, a built-in kind takes
    /// precedence over a custom resource with the same name.
    ResourceKey single(Collection<ResourceKey> found) {
        var builtIn = found.stream().filter(key -> key.group().isEmpty()).toList();
        var keys = (builtIn.isEmpty() ? found : builtIn).stream().sorted(ORDER).toList();
        if (keys.size() > 1) {
            throw ErrorCode.USAGE.error(
                    "%s matches %d objects, such as %s and %s"
                            .formatted(
                                    filter.text(),
                                    keys.size(),
                                    keys.get(0).text(),
                                    keys.get(1).text()),
                    Remedy.check("add -n NAMESPACE, or write the kind as KIND.GROUP"));
        }
        return keys.getFirst();
    }
}

package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.spec.yaml.Position;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.spec.yaml.YamlNode.Entry;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Completes the spec file of a restored cluster with the settings of its source. This happens
/// before decoding, because only the document shows what was omitted, and so that the combined
/// settings are validated together.
final class InheritedSettings {
    /// These identify a cluster, or would move clients to it.
    private static final Set<String> NEVER =
            Set.of(
                    "apiVersion",
                    "kind",
                    "metadata",
                    "spec.version",
                    "spec.members",
                    "spec.hosts",
                    "spec.ssh",
                    "spec.external",
                    "spec.hooks",
                    "spec.tls.extraNames");

    private InheritedSettings() {}

    static Mapping addTo(Mapping document, ClusterSpec source) {
        // A managed cluster has other defaults for automatic repair.
        ClusterSpec inherited =
                source instanceof AdoptedSpec adopted
                        ? new AdoptedSpec(
                                adopted.name(),
                                adopted.access(),
                                adopted.policies(),
                                ClusterSpec.ReplacementSettings.OFF)
                        : source;
        var written = YamlDocument.read(SpecWriter.yaml(inherited), new ProblemCollector(""));
        return merge("", document, (Mapping) written.orElseThrow());
    }

    private static Mapping merge(String path, Mapping own, Mapping source) {
        var entries = new ArrayList<>(own.entries());
        for (var entry : source.entries()) {
            var key = entry.key().text();
            var field = path + key;
            if (NEVER.contains(field) || excludes(own, key)) {
                continue;
            }
            var given = own.entry(key);
            if (given.isEmpty()) {
                entries.add(new Entry(unplaced(entry.key()), copy(field, entry.value())));
            } else if (given.get().value() instanceof Mapping inner
                    && entry.value() instanceof Mapping theirs
                    && !inner.entries().isEmpty()
                    // Otherwise a single flag could not be removed.
                    && !field.equals("spec.etcd.flags")) {
                entries.set(
                        entries.indexOf(given.get()),
                        new Entry(given.get().key(), merge(field + ".", inner, theirs)));
            }
        }
        return new Mapping(own.at(), entries);
    }

    /// Returns whether the cluster's own settings rule out inheriting this key. Settings for a
    /// feature imply that it is on, and a store takes no options of another kind of store.
    private static boolean excludes(Mapping own, String key) {
        return (key.equals("enabled") && !own.entries().isEmpty())
                || (StoreAddressParser.optionKeys().contains(key)
                        && own.entry("store").map(Entry::value).orElse(own) instanceof Scalar store
                        && !store.text().startsWith(key + ":"));
    }

    private static YamlNode copy(String field, YamlNode node) {
        return switch (node) {
            case Mapping mapping ->
                    merge(field + ".", new Mapping(Position.WHOLE_FILE, List.of()), mapping);
            case Scalar scalar -> unplaced(scalar);
            default -> node;
        };
    }

    /// Returns the value without its position. An inherited value has no line in the user's file.
    private static Scalar unplaced(Scalar scalar) {
        return new Scalar(Position.WHOLE_FILE, scalar.text(), scalar.plain());
    }
}

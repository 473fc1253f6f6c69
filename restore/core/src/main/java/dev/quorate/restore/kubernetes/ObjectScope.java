package dev.quorate.restore.kubernetes;

import dev.quorate.KeyText;
import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Selects the changes that `kube revert` takes back. An empty part selects everything.
///
/// @param objects selects an object that any of these matches
/// @param namespaces also selects the Namespace objects with these names
/// @param writer the field manager whose changes are selected
/// @param includeUnknown whether changes without a writer are selected beside those of `writer`
public record ObjectScope(
        List<ObjectFilter> objects,
        List<String> namespaces,
        LabelSelector labels,
        List<ObjectFilter> excluded,
        boolean deletionsOnly,
        Optional<String> writer,
        boolean includeUnknown) {
    public ObjectScope {
        objects = List.copyOf(objects);
        namespaces = List.copyOf(namespaces);
        excluded = List.copyOf(excluded);
    }

    /// Selects all changes to objects.
    public static ObjectScope of(List<ObjectFilter> objects, List<String> namespaces) {
        return new ObjectScope(
                objects, namespaces, LabelSelector.ALL, List.of(), false, Optional.empty(), false);
    }

    /// Selects the deletions of objects.
    public static ObjectScope deleted(
            List<ObjectFilter> objects, List<String> namespaces, List<ObjectFilter> excluded) {
        return new ObjectScope(
                objects, namespaces, LabelSelector.ALL, excluded, true, Optional.empty(), false);
    }

    public ObjectScope includingUnknown() {
        return new ObjectScope(objects, namespaces, labels, excluded, deletionsOnly, writer, true);
    }

    /// Returns the scope of the same changes to one object, which it names.
    public ObjectScope only(ResourceKey key) {
        return new ObjectScope(
                List.of(ObjectFilter.named(key.qualifiedResource(), "", key.name())),
                key.namespace().isEmpty() ? List.of() : List.of(key.namespace()),
                LabelSelector.ALL,
                List.of(),
                deletionsOnly,
                writer,
                includeUnknown);
    }

    public boolean contains(ResourceKey key) {
        var namespace = new ResourceKey("", "namespaces", "", key.namespace());
        for (ObjectFilter filter : excluded) {
            if (filter.matches(key) || (!filter.name().isEmpty() && filter.matches(namespace))) {
                return false;
            }
        }
        return isInNamespaces(key)
                && (objects.isEmpty() || objects.stream().anyMatch(filter -> filter.matches(key)));
    }

    /// As in kubectl, `-n` does not restrict a kind without namespaces that the command has listed.
    private boolean isInNamespaces(ResourceKey key) {
        if (namespaces.isEmpty() || namespaces.contains(key.namespace())) {
            return true;
        }
        if (ObjectRules.resource(key).equals("namespaces")) {
            return namespaces.contains(key.name()) || names(key);
        }
        return key.namespace().isEmpty()
                && objects.stream()
                        .anyMatch(filter -> !filter.kinds().isEmpty() && filter.matches(key));
    }

    /// Returns whether the command has this object as `KIND/NAME`.
    public boolean names(ResourceKey key) {
        return objects.stream().anyMatch(filter -> !filter.name().isEmpty() && filter.matches(key));
    }

    /// Like [#names], but a name without `-n` means an object in each namespace, and so none in
    /// particular.
    public boolean namesAlone(ResourceKey key) {
        return names(key) && (key.namespace().isEmpty() || !namespaces.isEmpty());
    }

    /// Helm writes its release as `Helm`, and its objects as `helm`.
    public boolean selects(ChangeAuthor author) {
        if (writer.isEmpty()) {
            return true;
        }
        return author.writer().map(writer.get()::equalsIgnoreCase).orElse(includeUnknown);
    }

    /// Returns the equivalent command-line arguments.
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        objects.forEach(filter -> arguments.add(filter.argument()));
        namespaces.forEach(
                namespace -> arguments.addAll(List.of("-n", KeyText.argument(namespace))));
        if (!labels.text().isEmpty()) {
            arguments.addAll(List.of("-l", labels.text()));
        }
        excluded.forEach(filter -> arguments.addAll(List.of("--exclude", filter.argument())));
        if (deletionsOnly) {
            arguments.add("--deleted");
        }
        writer.ifPresent(name -> arguments.addAll(List.of("--by", KeyText.argument(name))));
        if (includeUnknown) {
            arguments.add("--include-unknown");
        }
        return arguments;
    }
}

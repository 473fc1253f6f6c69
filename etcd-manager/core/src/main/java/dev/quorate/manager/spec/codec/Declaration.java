package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Declares one key of the spec. The reader, the writer, the suggestions for unknown keys and the
/// published JSON Schema all use the tree of these declarations.
///
/// Methods that take a section accept that of any enclosing mapping. Inside a list, they need that
/// of the item.
sealed class Declaration permits Key {
    final String name;

    /// For example `spec.hosts[].zone`; empty for the document.
    final String path;

    final List<Declaration> children = new ArrayList<>();

    /// Keywords of JSON Schema, as the entries of a YAML flow mapping.
    final List<String> constraints = new ArrayList<>();

    String description = "";
    Optional<String> defaultText = Optional.empty();
    boolean required;
    boolean managedOnly;

    private final @Nullable Declaration parent;

    /// @param name ends with `[]` for a list of mappings
    Declaration(@Nullable Declaration parent, String name) {
        this.parent = parent;
        this.name = name.replace("[]", "");
        this.path = parent == null || parent.path.isEmpty() ? name : parent.path + "." + name;
    }

    /// Returns this declaration and all below it.
    Stream<Declaration> all() {
        return Stream.concat(Stream.of(this), children.stream().flatMap(Declaration::all));
    }

    SectionSchema schema() {
        var keys = children.stream().map(child -> child.name).toList();
        return new SectionSchema(label(), keys, this::mappingThatAllows);
    }

    /// Returns the section of this mapping, or empty if it is absent or invalid.
    Optional<Section> section(Section in) {
        if (in.schema().path().equals(label())) {
            return Optional.of(in);
        }
        return outer(in).flatMap(outer -> outer.section(name, schema()));
    }

    boolean has(Section in) {
        return outer(in).filter(outer -> outer.has(name)).isPresent();
    }

    /// Reports a problem at this key, or at the enclosing mapping if the key is absent.
    void refuse(Section in, String message, String remedy) {
        outer(in).ifPresent(outer -> outer.refuse(name, message, remedy));
    }

    /// Rejects the keys of this mapping that only a managed cluster has.
    void refuseManagedKeys(Section section) {
        children.stream()
                .filter(key -> key.managedOnly)
                .flatMap(key -> section.field(key.name).stream())
                .forEach(key -> key.refuseKey("does not apply to an adopted cluster", "remove it"));
    }

    Optional<Section> outer(Section in) {
        return parent == null ? Optional.empty() : parent.section(in);
    }

    private String label() {
        return parent == null ? "the document" : path;
    }

    private Optional<String> mappingThatAllows(String key) {
        if (parent != null) {
            return parent.mappingThatAllows(key);
        }
        return all().filter(each -> each.schema().keys().contains(key))
                .map(Declaration::label)
                .min(Comparator.comparingInt(String::length));
    }
}

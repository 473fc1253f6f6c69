package dev.quorate.manager.spec.yaml;

import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.YamlNode.Entry;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// One mapping of a spec, read field by field. Problems are reported with their position, and
/// reading continues.
public final class Section {
    private final ProblemCollector problems;
    private final String path;
    private final Position at;
    private final Mapping node;
    private final SectionSchema schema;

    /// Each inner mapping is opened once, so that its problems are reported once.
    private final Map<String, Optional<Section>> inner = new HashMap<>();

    private Section(
            ProblemCollector problems,
            String path,
            Position at,
            Mapping node,
            SectionSchema schema) {
        this.problems = problems;
        this.path = path;
        this.at = at;
        this.node = node;
        this.schema = schema;
    }

    /// @param at the position at which missing fields are reported
    public static Section of(
            ProblemCollector problems, String path, Position at, Mapping node, SectionSchema part) {
        var section = new Section(problems, path, at, node, part);
        node.entries().forEach(entry -> refuseUnknown(field(problems, path, entry), part));
        return section;
    }

    static Field field(ProblemCollector problems, String parent, Entry entry) {
        var name = new Excerpt(entry.key().text()).unquoted();
        var path = parent.isEmpty() ? name : parent + "." + name;
        return new Field(problems, path, entry.key(), entry.value());
    }

    public int line() {
        return at.line();
    }

    public boolean has(String key) {
        return node.entry(key).isPresent();
    }

    public SectionSchema schema() {
        return schema;
    }

    public Optional<Field> field(String key) {
        return node.entry(key).map(entry -> field(problems, path, entry));
    }

    /// Reports a problem at the field, or at the section if the field is absent.
    public void refuse(String key, String message, String remedy) {
        field(key)
                .ifPresentOrElse(
                        field -> field.refuse(message, remedy),
                        () -> problems.add(at, path(key), message, remedy));
    }

    public <T> Optional<T> optional(String key, Field.Rule<T> rule, String remedy) {
        return field(key).flatMap(field -> field.read(rule, remedy));
    }

    public <T> Optional<T> require(String key, Field.Rule<T> rule, String remedy) {
        return required(key, remedy).flatMap(field -> field.read(rule, remedy));
    }

    public Optional<Section> section(String key, SectionSchema part) {
        return inner.computeIfAbsent(key, _ -> field(key).flatMap(field -> field.section(part)));
    }

    public Optional<Section> requireSection(String key, SectionSchema part) {
        return required(key, part.keysRemedy()).flatMap(_ -> section(key, part));
    }

    public Optional<List<Section>> requireSections(String key, SectionSchema part, String remedy) {
        return required(key, remedy).flatMap(field -> field.sections(part, remedy));
    }

    public <T> Optional<List<T>> requireList(String key, Field.Rule<T> rule, String remedy) {
        return required(key, remedy).flatMap(field -> field.list(rule, remedy));
    }

    public Optional<Field> required(String key, String remedy) {
        if (!has(key)) {
            problems.add(at, path(key), "is missing", remedy);
        }
        return field(key);
    }

    private String path(String key) {
        return path.isEmpty() ? key : path + "." + key;
    }

    private static void refuseUnknown(Field field, SectionSchema part) {
        if (!part.keys().contains(field.name())) {
            field.refuseKey("unknown key", part.remedyFor(field.name()));
        }
    }
}

package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The place of a field in an object. An item of a list is found by its key, and not by its
/// position.
public record FieldPath(List<Step> steps) {
    public static final FieldPath ROOT = new FieldPath(List.of());

    private static final Pattern PLAIN = Pattern.compile("[\\w-]+");

    public FieldPath {
        steps = List.copyOf(steps);
    }

    public sealed interface Step {
        /// Returns the part of a value that this step leads to, or a missing node.
        JsonNode in(JsonNode parent);
    }

    /// A property of a map.
    public record Name(String name) implements Step {
        @Override
        public JsonNode in(JsonNode parent) {
            return parent.path(name);
        }
    }

    /// An item of a list.
    ///
    /// @param key the properties that identify the item, in the order of their names
    public record Item(ObjectNode key) implements Step {
        static Item of(JsonNode item, Collection<String> keyNames) {
            ObjectNode key = JsonNodeFactory.instance.objectNode();
            for (String name : new TreeSet<>(keyNames)) {
                if (item.has(name)) {
                    key.set(name, item.get(name));
                }
            }
            return new Item(key);
        }

        @Override
        public JsonNode in(JsonNode parent) {
            int index = indexIn(parent);
            return index < 0 ? MissingNode.getInstance() : parent.get(index);
        }

        /// Returns -1 if the list has no such item.
        int indexIn(JsonNode list) {
            for (int i = 0; list.isArray() && i < list.size(); i++) {
                if (matches(list.get(i))) {
                    return i;
                }
            }
            return -1;
        }

        private boolean matches(JsonNode item) {
            return key.propertyStream()
                    .allMatch(part -> ObjectDiff.same(part.getValue(), item.path(part.getKey())));
        }

        /// Returns `name=web`.
        String text() {
            var parts = new StringJoiner(",");
            key.forEachEntry((name, value) ->
                    parts.add(name + "=" + (value.isString() ? word(value.asString()) : value)));
            return parts.toString();
        }
    }

    public static FieldPath of(String... names) {
        return new FieldPath(Stream.of(names).<Step>map(Name::new).toList());
    }

    FieldPath then(Step step) {
        var longer = new ArrayList<>(steps);
        longer.add(step);
        return new FieldPath(longer);
    }

    /// Returns the field's value, or a missing node.
    public JsonNode in(JsonNode object) {
        JsonNode value = object;
        for (Step step : steps) {
            value = step.in(value);
        }
        return value;
    }

    /// Returns a text such as `spec.containers[name=web].image` or `data["app.properties"]`.
    public String text() {
        var text = new StringBuilder();
        for (Step step : steps) {
            switch (step) {
                case Name(String name) when PLAIN.matcher(name).matches() ->
                        text.append(text.isEmpty() ? "" : ".").append(name);
                case Name(String name) -> text.append('[').append(word(name)).append(']');
                case Item item -> text.append('[').append(item.text()).append(']');
            }
        }
        return text.toString();
    }

    private static String word(String text) {
        return PLAIN.matcher(text).matches()
                ? text
                : JsonNodeFactory.instance.stringNode(text).toString();
    }
}

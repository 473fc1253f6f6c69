package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds the fields in which versions of one object differ. The keys of its lists come from
/// `managedFields`, so that no schema is needed. Any other list is one value.
public final class ObjectDiff {
    /// The metadata that the server assigns, or that belongs to controllers.
    public static final List<String> NOT_CONTENT =
            List.of(
                    "uid",
                    "resourceVersion",
                    "selfLink",
                    "generation",
                    "creationTimestamp",
                    "deletionTimestamp",
                    "deletionGracePeriodSeconds",
                    "managedFields",
                    "finalizers",
                    "ownerReferences");

    private static final int UNLEARNED_MAX = 32;

    private static final Pattern CUSTOM_VERSION =
            Pattern.compile("[^/]*\\.[^/]*(?<!\\.k8s\\.io)/.*");

    /// The names of the properties that identify an item, for each list. Its path has only names.
    private final Map<List<String>, Set<String>> listKeys = new HashMap<>();

    /// The `fieldsV1` whose keys are not in [#listKeys] yet. Most changes touch no list, and never
    /// need them.
    private final List<JsonNode> unlearned = new ArrayList<>();

    /// Learns the keys of lists from a version.
    public ObjectDiff withKeysOf(JsonNode object) {
        for (JsonNode entry : object.path("metadata").path("managedFields")) {
            unlearned.add(entry.path("fieldsV1"));
        }
        if (unlearned.size() > UNLEARNED_MAX) {
            learnKeys();
        }
        return this;
    }

    private void learnKeys() {
        for (int i = 0; i < unlearned.size(); i++) {
            // Consecutive versions mostly have the same owners.
            if (unlearned.indexOf(unlearned.get(i)) == i) {
                addKeys(List.of(), unlearned.get(i));
            }
        }
        unlearned.clear();
    }

    private void addKeys(List<String> names, JsonNode fields) {
        fields.forEachEntry((step, below) -> {
            if (step.startsWith("k:")) {
                listKeys.computeIfAbsent(names, _ -> new HashSet<>())
                        .addAll(FieldOwners.itemKey(step).propertyNames());
                addKeys(names, below);
            } else if (step.startsWith("f:") && !below.isEmpty()) {
                addKeys(
                        Stream.concat(names.stream(), Stream.of(step.substring(2))).toList(),
                        below);
            }
        });
    }

    /// Returns a copy with what clients write: without the status, and without the metadata of the
    /// server and of controllers.
    public static ObjectNode content(ObjectNode object) {
        return content(object, _ -> true);
    }

    /// @param wanted selects among the top-level fields
    private static ObjectNode content(ObjectNode object, Predicate<String> wanted) {
        ObjectNode content = object.objectNode();
        object.forEachEntry((name, value) -> {
            if (!name.equals("status") && wanted.test(name)) {
                content.set(name, name.equals("metadata") ? ofClients(value) : value.deepCopy());
            }
        });
        // In a custom resource, null can be a value, such as one that turns off a chart's default.
        if (!CUSTOM_VERSION.matcher(object.path("apiVersion").asString("")).matches()) {
            removeNulls(content);
        }
        return content;
    }

    private static JsonNode ofClients(JsonNode metadata) {
        if (metadata instanceof ObjectNode all) {
            return all.objectNode().setAll(all).remove(NOT_CONTENT).deepCopy();
        }
        return metadata.deepCopy();
    }

    /// Versions of the API server differ in whether they write an unset time as null.
    private static void removeNulls(JsonNode value) {
        if (value instanceof ObjectNode map) {
            map.removeNulls();
        }
        value.forEach(ObjectDiff::removeNulls);
    }

    /// Compares numbers by value, because their type depends on the parser.
    public static boolean same(JsonNode one, JsonNode other) {
        return one.equals(ObjectDiff::compareValues, other);
    }

    private static int compareValues(JsonNode one, JsonNode other) {
        if (one.isNumber() && other.isNumber()) {
            return one.decimalValue().compareTo(other.decimalValue());
        }
        return one.equals(other) ? 0 : 1;
    }

    /// Returns the differences in the [#content], and learns the keys of lists from both versions.
    public List<FieldDifference> inContent(ObjectNode before, ObjectNode after) {
        // Copying the fields that are equal would take longer than comparing all of them.
        var changed = new HashSet<>(before.propertyNames());
        changed.addAll(after.propertyNames());
        changed.removeIf(
                name -> !name.equals("metadata") && before.path(name).equals(after.path(name)));
        return withKeysOf(before)
                .withKeysOf(after)
                .between(content(before, changed::contains), content(after, changed::contains));
    }

    /// Returns the differences. An added or removed map is listed by its fields, and an item of a
    /// list as a whole.
    public List<FieldDifference> between(JsonNode before, JsonNode after) {
        var found = new ArrayList<FieldDifference>();
        compare(FieldPath.ROOT, before, after, found);
        return found;
    }

    private void compare(
            FieldPath path, JsonNode before, JsonNode after, List<FieldDifference> found) {
        if (same(before, after)) {
            return;
        }
        if (before.isEmpty() && after.isEmpty()) {
            found.add(new FieldDifference(path, before, after, false));
            return;
        }
        if (isMapOrMissing(before) && isMapOrMissing(after)) {
            var names = new LinkedHashSet<>(before.propertyNames());
            names.addAll(after.propertyNames());
            for (String name : names) {
                compare(
                        path.then(new FieldPath.Name(name)),
                        before.path(name),
                        after.path(name),
                        found);
            }
            return;
        }
        learnKeys();
        Optional<Map<String, FieldPath.Item>> earlier = items(path, before);
        Optional<Map<String, FieldPath.Item>> later = items(path, after);
        if (earlier.isPresent() && later.isPresent()) {
            compareItems(path, before, after, earlier.get(), later.get(), found);
        } else {
            found.add(new FieldDifference(path, before, after, false));
        }
    }

    private static boolean isMapOrMissing(JsonNode value) {
        return value.isObject() || value.isMissingNode();
    }

    private void compareItems(
            FieldPath path,
            JsonNode before,
            JsonNode after,
            Map<String, FieldPath.Item> earlier,
            Map<String, FieldPath.Item> later,
            List<FieldDifference> found) {
        // The order comes first, because a new item is placed by its neighbors.
        ArrayNode order = commonKeys(earlier, later);
        ArrayNode newOrder = commonKeys(later, earlier);
        if (!same(order, newOrder)) {
            found.add(new FieldDifference(path, order, newOrder, true));
        }
        var all = new LinkedHashMap<>(earlier);
        all.putAll(later);
        for (FieldPath.Item item : all.values()) {
            JsonNode from = item.in(before);
            JsonNode to = item.in(after);
            if (from.isMissingNode() || to.isMissingNode()) {
                found.add(new FieldDifference(path.then(item), from, to, false));
            } else {
                compare(path.then(item), from, to, found);
            }
        }
    }

    private static ArrayNode commonKeys(
            Map<String, FieldPath.Item> ordered, Map<String, FieldPath.Item> other) {
        ArrayNode keys = JsonNodeFactory.instance.arrayNode();
        ordered.forEach((text, item) -> {
            if (other.containsKey(text)) {
                keys.add(item.key());
            }
        });
        return keys;
    }

    /// Returns the items of a list by the text of their keys, or empty if the value is compared as
    /// a whole.
    private Optional<Map<String, FieldPath.Item>> items(FieldPath path, JsonNode list) {
        var names = new ArrayList<String>();
        for (FieldPath.Step step : path.steps()) {
            if (step instanceof FieldPath.Name(String name)) {
                names.add(name);
            }
        }
        Set<String> keyNames = listKeys.get(names);
        if (keyNames == null || !(list.isArray() || list.isMissingNode())) {
            return Optional.empty();
        }
        var items = new LinkedHashMap<String, FieldPath.Item>();
        for (JsonNode value : list) {
            FieldPath.Item item = FieldPath.Item.of(value, keyNames);
            // Kubernetes accepts two variables with one name, and two ports with one number.
            if (item.key().size() < keyNames.size() || items.put(item.text(), item) != null) {
                return Optional.empty();
            }
        }
        return Optional.of(items);
    }

    /// Returns the JSON merge patch (RFC 7386) that turns one version into another.
    public static ObjectNode mergePatch(JsonNode from, JsonNode to) {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        for (String name : from.propertyNames()) {
            if (!to.has(name)) {
                patch.putNull(name);
            }
        }
        to.forEachEntry((name, value) -> {
            JsonNode earlier = from.path(name);
            if (!same(earlier, value)) {
                patch.set(
                        name,
                        earlier.isObject() && value.isObject()
                                ? mergePatch(earlier, value)
                                : value);
            }
        });
        return patch;
    }
}

package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The owners of an object's fields, from its `managedFields`. Server-side apply refuses to change
/// a field that has another owner, and removes a field when its last owner drops it.
public final class FieldOwners {
    /// The field manager of Quorate's own writes, which the server takes from the user agent.
    public static final String QUORATE = "quorate";

    /// Ends each step of a path, and is lower than every other character.
    private static final String END = "\0";

    private static final JsonMapper JSON = new JsonMapper();

    /// The steps of each path are those of `fieldsV1`, such as `f:data`.
    private final NavigableMap<String, Set<Owner>> fields = new TreeMap<>();

    private final Map<Owner, JsonNode> times = new HashMap<>();

    /// An entry of `managedFields`. A manager's updates and applies are different owners.
    ///
    /// @param subresource empty for the object itself
    public record Owner(String manager, String operation, String apiVersion, String subresource) {}

    private FieldOwners() {}

    public static FieldOwners of(JsonNode object) {
        return of(object, _ -> true);
    }

    /// Returns the owners within the top-level fields that have differences. That is enough for
    /// [#ownersOf] their paths.
    static FieldOwners around(JsonNode object, List<FieldDifference> differences) {
        var steps = new HashSet<String>();
        differences.forEach(difference -> steps.add(step(difference.path().steps().getFirst())));
        return of(object, steps::contains);
    }

    private static FieldOwners of(JsonNode object, Predicate<String> topLevel) {
        var owners = new FieldOwners();
        for (JsonNode entry : object.at("/metadata/managedFields")) {
            var owner =
                    new Owner(
                            entry.path("manager").asString(""),
                            entry.path("operation").asString(""),
                            entry.path("apiVersion").asString(""),
                            entry.path("subresource").asString(""));
            owners.times.put(owner, entry.path("time"));
            owners.addParts("", entry.path("fieldsV1"), owner, topLevel);
        }
        return owners;
    }

    private void add(String path, JsonNode below, Owner owner) {
        if (below.isEmpty() || below.has(".")) {
            fields.computeIfAbsent(path, _ -> new LinkedHashSet<>()).add(owner);
        }
        addParts(path, below, owner, _ -> true);
    }

    private void addParts(String path, JsonNode below, Owner owner, Predicate<String> wanted) {
        below.forEachEntry((name, next) -> {
            String step = name + END;
            if (name.startsWith("k:")) {
                JsonNode key = itemKey(name);
                step = step(FieldPath.Item.of(key, key.propertyNames()));
            }
            if (!name.equals(".") && wanted.test(step)) {
                add(path + step, next, owner);
            }
        });
    }

    /// Parses a step such as `k:{"name":"web"}`.
    static JsonNode itemKey(String step) {
        return JSON.readTree(step.substring(2));
    }

    private static String step(FieldPath.Step step) {
        return switch (step) {
            case FieldPath.Name(String name) -> "f:" + name + END;
            case FieldPath.Item(ObjectNode key) -> "k:" + key + END;
        };
    }

    private static String key(List<FieldPath.Step> steps) {
        return steps.stream().map(FieldOwners::step).collect(Collectors.joining());
    }

    private SortedMap<String, Set<Owner>> atOrBelow(FieldPath path) {
        String key = key(path.steps());
        return fields.subMap(key, key + Character.MAX_VALUE);
    }

    /// Returns the owners of a field or its parts, or else those of the map that contains it and is
    /// owned as a whole.
    public Set<Owner> ownersOf(FieldPath path) {
        var owners = new HashSet<Owner>();
        atOrBelow(path).values().forEach(owners::addAll);
        for (int length = path.steps().size() - 1; owners.isEmpty() && length > 0; length--) {
            var parent = new FieldPath(path.steps().subList(0, length));
            SortedMap<String, Set<Owner>> below = atOrBelow(parent);
            if (!below.isEmpty()) {
                return below.size() == 1
                        ? below.getOrDefault(key(parent.steps()), Set.of())
                        : Set.of();
            }
        }
        return owners;
    }

    /// Returns the owners that have a field of the [ObjectDiff#content] here, and not in another
    /// version.
    Set<Owner> gainedOver(FieldOwners other) {
        var gained = new HashSet<Owner>();
        fields.forEach((path, owners) -> {
            if (isContent(path)) {
                owners.stream()
                        .filter(owner -> !other.at(path).contains(owner))
                        .forEach(gained::add);
            }
        });
        return gained;
    }

    private static boolean isContent(String path) {
        return !path.startsWith("f:status" + END)
                && ObjectDiff.NOT_CONTENT.stream()
                        .noneMatch(name -> path.startsWith("f:metadata" + END + "f:" + name + END));
    }

    public Set<Owner> all() {
        return Set.copyOf(times.keySet());
    }

    private Set<Owner> at(String path) {
        return fields.getOrDefault(path, Set.of());
    }

    /// Repeats the change of owners between two other versions. Fields that Quorate has taken keep
    /// their owners.
    public void follow(FieldOwners before, FieldOwners after) {
        var paths = new HashSet<>(before.fields.keySet());
        paths.addAll(after.fields.keySet());
        for (String path : paths) {
            Set<Owner> earlier = before.at(path);
            Set<Owner> later = after.at(path);
            if (earlier.equals(later)
                    || later.stream().anyMatch(owner -> owner.manager().equals(QUORATE))) {
                continue;
            }
            // A write that changes the value replaces all owners. One that repeats it only joins
            // them.
            var owners =
                    new LinkedHashSet<>(Collections.disjoint(earlier, later) ? Set.of() : at(path));
            owners.removeIf(owner -> earlier.contains(owner) && !later.contains(owner));
            later.stream().filter(owner -> !earlier.contains(owner)).forEach(owners::add);
            fields.compute(path, (_, _) -> owners.isEmpty() ? null : owners);
        }
        times.putAll(after.times);
    }

    /// Gives a field and its parts the owners that they have in another version.
    public void copy(FieldPath path, FieldOwners from) {
        atOrBelow(path).clear();
        fields.putAll(from.atOrBelow(path));
        from.times.forEach(times::putIfAbsent);
    }

    /// Returns these owners, with those of another version for the [ObjectDiff#content].
    public FieldOwners withContentOf(FieldOwners other) {
        var merged = new FieldOwners();
        fields.forEach((path, owners) -> {
            if (!isContent(path)) {
                merged.fields.put(path, owners);
            }
        });
        other.fields.forEach((path, owners) -> {
            if (isContent(path)) {
                merged.fields.put(path, owners);
            }
        });
        merged.times.putAll(other.times);
        merged.times.putAll(times);
        return merged;
    }

    public boolean isSameAs(FieldOwners other) {
        return fields.equals(other.fields);
    }

    /// Returns the value of `managedFields` for a patch.
    public ArrayNode toJson() {
        var entries = new LinkedHashMap<Owner, ObjectNode>();
        fields.forEach((path, owners) ->
                owners.forEach(owner ->
                        addField(
                                entries.computeIfAbsent(owner, this::entry)
                                        .withObjectProperty("fieldsV1"),
                                path,
                                owner)));
        ArrayNode list = JSON.createArrayNode().addAll(entries.values());
        // The server ignores an empty list, and takes one empty entry as the request to remove all.
        return list.isEmpty() ? list.add(JSON.createObjectNode()) : list;
    }

    /// Paths arrive in order, so a field precedes its parts.
    private void addField(ObjectNode root, String path, Owner owner) {
        ObjectNode node = root;
        var parent = new StringBuilder();
        for (String step : path.split(END)) {
            if (at(parent.toString()).contains(owner)) {
                node.withObjectProperty(".");
            }
            node = node.withObjectProperty(step);
            parent.append(step).append(END);
        }
    }

    private ObjectNode entry(Owner owner) {
        ObjectNode entry =
                JSON.createObjectNode()
                        .put("manager", owner.manager())
                        .put("operation", owner.operation())
                        .put("apiVersion", owner.apiVersion())
                        .put("fieldsType", "FieldsV1");
        if (!owner.subresource().isEmpty()) {
            entry.put("subresource", owner.subresource());
        }
        JsonNode time = times.get(owner);
        return time == null || !time.isString() ? entry : entry.set("time", time);
    }
}

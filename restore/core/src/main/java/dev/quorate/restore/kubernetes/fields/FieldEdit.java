package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;

/// Repeats one difference between two versions of an object in a third, which may differ from both.
///
/// @param after the whole version that the difference leads to
public record FieldEdit(FieldDifference difference, JsonNode after) {
    /// Returns whether an object has the field as it was before, so that the edit replaces nothing
    /// else.
    public boolean fits(JsonNode object) {
        List<FieldPath.Step> steps = difference.path().steps();
        JsonNode value = object;
        for (int i = 0; i < steps.size(); i++) {
            boolean lacksItem =
                    i > 0 && steps.get(i - 1) instanceof FieldPath.Item && value.isMissingNode();
            if (lacksItem || !(value.isMissingNode() || canHold(value, steps.get(i)))) {
                return false;
            }
            value = steps.get(i).in(value);
        }
        if (difference.reordered()) {
            List<Integer> places = places(difference.before(), value);
            return places.equals(places.stream().sorted().toList());
        }
        return ObjectDiff.same(value, difference.before());
    }

    public void applyTo(ObjectNode object) {
        apply(object, after, 0);
    }

    /// @param source the same part of `after` as `target` is of the edited object
    private void apply(JsonNode target, JsonNode source, int depth) {
        List<FieldPath.Step> steps = difference.path().steps();
        FieldPath.Step step = steps.get(depth);
        JsonNode value = step.in(target);
        JsonNode model = step.in(source);
        if (depth == steps.size() - 1) {
            if (difference.reordered()) {
                reorder(value);
            } else if (!(isEmptyContainerEdit() && !value.isEmpty())) {
                set(target, step, model.deepCopy(), source);
            }
            return;
        }

        FieldPath.Step next = steps.get(depth + 1);
        if (value.isMissingNode() && step instanceof FieldPath.Name) {
            value =
                    next instanceof FieldPath.Name
                            ? JsonNodeFactory.instance.objectNode()
                            : JsonNodeFactory.instance.arrayNode();
            set(target, step, value, source);
        } else if (!canHold(value, next)) {
            // A field is of no use without the rest of its item.
            set(target, step, model.deepCopy(), source);
            return;
        }
        apply(value, model, depth + 1);
        if (value.isEmpty() && model.isMissingNode()) {
            set(target, step, model, source);
        }
    }

    /// Adding or removing an empty map says nothing about the fields in another version of it.
    private boolean isEmptyContainerEdit() {
        return isEmptyOrMissing(difference.before()) && isEmptyOrMissing(difference.after());
    }

    private static boolean isEmptyOrMissing(JsonNode value) {
        return value.isMissingNode() || (value.isContainer() && value.isEmpty());
    }

    private static boolean canHold(JsonNode value, FieldPath.Step step) {
        return step instanceof FieldPath.Name ? value.isObject() : value.isArray();
    }

    private static void set(JsonNode target, FieldPath.Step step, JsonNode value, JsonNode source) {
        switch (step) {
            case FieldPath.Name(String name) when value.isMissingNode() ->
                    ((ObjectNode) target).remove(name);
            case FieldPath.Name(String name) -> ((ObjectNode) target).set(name, value);
            case FieldPath.Item item -> setItem((ArrayNode) target, item, value, source);
        }
    }

    private static void setItem(
            ArrayNode list, FieldPath.Item item, JsonNode value, JsonNode source) {
        int index = item.indexIn(list);
        if (index >= 0) {
            list.remove(index);
        } else {
            index = placeBeforeSuccessor(list, item, source);
        }
        if (!value.isMissingNode()) {
            list.insert(index, value);
        }
    }

    /// The order matters for init containers, and for variables that refer to each other.
    private static int placeBeforeSuccessor(ArrayNode list, FieldPath.Item item, JsonNode source) {
        for (int i = item.indexIn(source) + 1; i < source.size(); i++) {
            int index = FieldPath.Item.of(source.path(i), item.key().propertyNames()).indexIn(list);
            if (index >= 0) {
                return index;
            }
        }
        return list.size();
    }

    /// Gives the items their new order, in the places that they have among the others.
    private void reorder(JsonNode value) {
        if (value instanceof ArrayNode list) {
            List<Integer> places = places(difference.after(), list);
            List<JsonNode> items = places.stream().map(list::get).toList();
            List<Integer> sorted = places.stream().sorted().toList();
            for (int i = 0; i < items.size(); i++) {
                list.set(sorted.get(i), items.get(i));
            }
        }
    }

    /// Returns the positions of the items with these keys that the list has.
    private static List<Integer> places(JsonNode keys, JsonNode list) {
        return keys.valueStream()
                .map(key -> new FieldPath.Item((ObjectNode) key).indexIn(list))
                .filter(index -> index >= 0)
                .toList();
    }
}

package dev.quorate.app.kube;

import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.FieldPath;
import dev.quorate.restore.kubernetes.fields.ObjectDiff;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.List;

/// Compares versions of one object with the rules of `kube revert`.
final class ObjectComparison {
    private static final FieldPath UID = FieldPath.of("metadata", "uid");
    private static final FieldPath DELETION = FieldPath.of("metadata", "deletionTimestamp");

    private static final List<FieldPath> OF_CONTROLLERS =
            List.of(
                    FieldPath.of("status"),
                    FieldPath.of("metadata", "finalizers"),
                    FieldPath.of("metadata", "ownerReferences"));

    private final boolean allFields;
    private final ObjectDiff diff = new ObjectDiff();
    private @Nullable Compared last;

    private record Compared(ObjectNode before, ObjectNode after, List<FieldDifference> content) {}

    /// The fields that one write has changed.
    record Write(List<FieldDifference> fields, ChangeAuthor author) {}

    ObjectComparison(boolean allFields) {
        this.allFields = allFields;
    }

    /// Compares a version with the one just before it.
    Write write(ObjectNode before, ObjectNode after) {
        List<FieldDifference> content = content(before, after);
        // The start of a deletion sets no content, and would pass for a controller's work.
        boolean deletion = ObjectRules.isTerminating(after) && !ObjectRules.isTerminating(before);
        return new Write(
                fields(content, before, after),
                deletion ? ChangeAuthor.UNKNOWN : ChangeAuthor.ofUpdate(before, after, content));
    }

    /// Compares two versions that may have others between them. The write has an author only if all
    /// its fields have the same one.
    Write acrossGap(ObjectNode before, ObjectNode after) {
        List<FieldDifference> fields = fields(before, after);
        if (fields.isEmpty()) {
            return new Write(fields, ChangeAuthor.SOME_CONTROLLER);
        }
        FieldOwners owners = FieldOwners.of(after);
        List<ChangeAuthor> authors =
                fields.stream().map(field -> owner(field, owners)).distinct().toList();
        return new Write(fields, authors.size() == 1 ? authors.getFirst() : ChangeAuthor.UNKNOWN);
    }

    List<FieldDifference> fields(ObjectNode before, ObjectNode after) {
        return fields(content(before, after), before, after);
    }

    /// A caller that has asked for the fields often asks for the author of the same write next.
    @SuppressWarnings("ReferenceEquality") // Comparing the content is the work to be saved.
    private List<FieldDifference> content(ObjectNode before, ObjectNode after) {
        if (last == null || last.before() != before || last.after() != after) {
            last = new Compared(before, after, diff.inContent(before, after));
        }
        return last.content();
    }

    private List<FieldDifference> fields(
            List<FieldDifference> content, ObjectNode before, ObjectNode after) {
        if (allFields) {
            return diff.between(before, after);
        }
        var fields = new ArrayList<>(content);
        // These are no content, but nothing else shows a replacement or a pending deletion.
        for (FieldPath path : List.of(UID, DELETION)) {
            if (!path.in(before).stringValueOpt().equals(path.in(after).stringValueOpt())) {
                fields.add(new FieldDifference(path, path.in(before), path.in(after), false));
            }
        }
        return fields;
    }

    /// Returns the author of a field as the later version alone tells it: the one manager that owns
    /// the value. A removed field has none.
    static ChangeAuthor owner(FieldDifference field, FieldOwners later) {
        // With the same owners on both sides, no change of other fields' owners is taken as
        // evidence.
        return ChangeAuthor.ofUpdate(later, later, List.of(field));
    }

    /// Tells the work of controllers from a change that was taken back, which also leaves the
    /// content equal.
    static boolean differInControllersFields(ObjectNode before, ObjectNode after) {
        return OF_CONTROLLERS.stream()
                .anyMatch(path -> !ObjectDiff.same(path.in(before), path.in(after)));
    }
}

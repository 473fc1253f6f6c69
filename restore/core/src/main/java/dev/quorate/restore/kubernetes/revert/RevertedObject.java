package dev.quorate.restore.kubernetes.revert;

import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldEdit;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.ObjectDiff;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;
import java.util.Optional;

/// An object as it would be without the selected changes. It begins as the version before the first
/// of them, and then follows only the changes of others.
///
/// It does so twice. Where another writer changes what a selected change has touched, one copy
/// takes the new value, and one does not. Their differences are the conflicts.
final class RevertedObject {
    /// The owners before the first selected change.
    private final FieldOwners earlier;

    /// The content if conflicts are skipped; null if the object would not exist.
    private @Nullable ObjectNode skipping;

    /// The content if conflicts are overwritten.
    private @Nullable ObjectNode overwriting;

    /// The owners of `skipping`.
    private FieldOwners owners;

    /// @param original the version before the first selected change
    RevertedObject(Optional<ObjectNode> original) {
        JsonNode object = original.isPresent() ? original.get() : MissingNode.getInstance();
        this.earlier = FieldOwners.of(object);
        this.skipping = original.map(ObjectDiff::content).orElse(null);
        this.overwriting = original.map(ObjectDiff::content).orElse(null);
        this.owners = FieldOwners.of(object);
    }

    /// Follows a change that is not taken back.
    void follow(ObjectChange change) {
        if (change.after().isEmpty()) {
            followDeletion(ObjectDiff.content(change.before().orElseThrow()));
        } else if (change.before().isEmpty()) {
            followCreation(change, change.after().get());
        } else {
            followUpdate(change, change.after().get());
        }
    }

    private void followDeletion(ObjectNode deleted) {
        skipping = null;
        if (overwriting != null && ObjectDiff.same(overwriting, deleted)) {
            overwriting = null;
        }
    }

    private void followCreation(ObjectChange change, ObjectNode created) {
        if (change.author().controller() && skipping != null) {
            // A controller's substitute for a deleted object is not a conflict.
            return;
        }
        adopt(created);
        // An earlier run may have had to leave something out, such as an address that was taken.
        if (overwriting == null || change.isByQuorate()) {
            overwriting = ObjectDiff.content(created);
        }
    }

    private void adopt(ObjectNode object) {
        skipping = ObjectDiff.content(object);
        owners = FieldOwners.of(object);
    }

    private void followUpdate(ObjectChange change, ObjectNode after) {
        boolean controller = change.author().controller();
        edit(change.differences(), after, controller);
        if (skipping != null) {
            owners.follow(FieldOwners.of(change.before().orElseThrow()), FieldOwners.of(after));
        } else if (!controller) {
            adopt(after);
        }
    }

    /// Follows what the server has assigned to an object that replaces another, such as its cluster
    /// IP.
    void followAssigned(ObjectChange replacement) {
        FieldOwners before = FieldOwners.of(replacement.before().orElseThrow());
        FieldOwners after = FieldOwners.of(replacement.after().orElseThrow());
        List<FieldDifference> assigned =
                replacement.differences().stream()
                        .filter(field ->
                                !field.before().isMissingNode() && !field.after().isMissingNode())
                        .filter(field ->
                                before.ownersOf(field.path()).isEmpty()
                                        && after.ownersOf(field.path()).isEmpty())
                        .toList();
        edit(assigned, replacement.after().orElseThrow(), true);
    }

    /// @param always whether the differences also replace what a selected change has touched
    private void edit(List<FieldDifference> differences, ObjectNode after, boolean always) {
        if (differences.isEmpty()) {
            return;
        }
        ObjectNode content = ObjectDiff.content(after);
        for (FieldDifference difference : differences) {
            var edit = new FieldEdit(difference, content);
            if (skipping != null) {
                edit.applyTo(skipping);
            }
            if (overwriting != null && (always || edit.fits(overwriting))) {
                edit.applyTo(overwriting);
            }
        }
    }

    /// Returns whether only one policy keeps the object.
    boolean existenceConflicts() {
        return (skipping == null) != (overwriting == null);
    }

    /// Returns the fields on which the policies disagree, from the later value to the earlier one.
    List<FieldDifference> conflicts(ObjectDiff diff) {
        if (skipping == null || overwriting == null) {
            return List.of();
        }
        // Every `kubectl apply` replaces its annotation, whatever it changes.
        return diff.between(skipping, overwriting).stream()
                .filter(field -> !field.isLastApplied())
                .toList();
    }

    /// Returns the content to write; empty if the object is not to exist.
    Optional<ObjectNode> content(boolean overwrite) {
        return Optional.ofNullable(overwrite ? overwriting : skipping);
    }

    /// Returns the owners of that content.
    FieldOwners owners(boolean overwrite, ObjectDiff diff) {
        if (!overwrite || overwriting == null) {
            return owners;
        }

        if (skipping == null) {
            return earlier;
        }
        FieldOwners merged = owners.withContentOf(owners);
        diff.between(skipping, overwriting).forEach(field -> merged.copy(field.path(), earlier));
        return merged;
    }
}

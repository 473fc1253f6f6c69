package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.ObjectDiff;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;
import java.util.Optional;

/// One change to an object. An object that is terminating counts as deleted.
///
/// @param before empty for a creation
/// @param after empty for a deletion
/// @param differences those of the [ObjectDiff#content]; empty unless both versions exist
public record ObjectChange(
        ResourceKey key,
        Optional<ObjectNode> before,
        Optional<ObjectNode> after,
        List<FieldDifference> differences,
        ChangeAuthor author) {
    public static ObjectChange creation(ResourceKey key, ObjectNode created) {
        return new ObjectChange(
                key, Optional.empty(), Optional.of(created), List.of(), creator(key, created));
    }

    public static ObjectChange deletion(ResourceKey key, ObjectNode deleted) {
        return new ObjectChange(
                key, Optional.of(deleted), Optional.empty(), List.of(), ChangeAuthor.UNKNOWN);
    }

    /// @param diff learns the keys of lists from both versions
    public static ObjectChange update(
            ResourceKey key, ObjectNode before, ObjectNode after, ObjectDiff diff) {
        List<FieldDifference> differences = diff.inContent(before, after);
        ChangeAuthor author = ChangeAuthor.ofUpdate(before, after, differences);
        return new ObjectChange(key, Optional.of(before), Optional.of(after), differences, author);
    }

    /// The controller manager creates the account `default` without a field, so nothing names it.
    private static ChangeAuthor creator(ResourceKey key, JsonNode object) {
        ChangeAuthor author = ChangeAuthor.ofCreation(object);
        boolean defaultAccount =
                ObjectRules.resource(key).equals("serviceaccounts") && key.name().equals("default");
        return defaultAccount && author.writer().isEmpty() ? ChangeAuthor.SOME_CONTROLLER : author;
    }

    /// Returns whether the object is one that `kube restore` leaves to its controller.
    public boolean isOfControlledObject() {
        JsonNode object = before.or(() -> after).orElseThrow();
        if (ObjectRules.isTransient(key) || ObjectRules.controller(key, object).isPresent()) {
            return true;
        }
        return after.isEmpty()
                && switch (ObjectRules.resource(key)) {
                    // The machine is probably gone, and so is the disk.
                    case "nodes" -> true;
                    case "persistentvolumes" ->
                            object.at("/spec/persistentVolumeReclaimPolicy")
                                    .asString("")
                                    .equals("Delete");
                    // Those of a Service with a selector have no owner reference.
                    case "endpoints" ->
                            FieldOwners.of(object).all().stream()
                                    .allMatch(ChangeAuthor::isController);
                    default -> false;
                };
    }

    boolean isByQuorate() {
        return author.writer().equals(Optional.of(FieldOwners.QUORATE));
    }
}

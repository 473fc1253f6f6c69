package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Says who made a change to an object. The object names only the field managers that own its
/// values, so a deletion has no writer, and neither has a patch that only removes fields.
///
/// @param writer the field manager, which is a name that the client chooses
/// @param controller whether this is the work of a controller, which no revert takes back
public record ChangeAuthor(Optional<String> writer, boolean controller) {
    public static final ChangeAuthor UNKNOWN = new ChangeAuthor(Optional.empty(), false);

    public static final ChangeAuthor SOME_CONTROLLER = new ChangeAuthor(Optional.empty(), true);

    /// k3s runs all of them in one process, under its own name.
    private static final Set<String> CONTROLLERS =
            Set.of("kube-controller-manager", "kube-scheduler", "kubelet", "kube-apiserver", "k3s");

    public static ChangeAuthor ofCreation(JsonNode object) {
        return of(FieldOwners.of(object).all());
    }

    /// @param differences those of the [ObjectDiff#content] of the two versions
    public static ChangeAuthor ofUpdate(
            JsonNode before, JsonNode after, List<FieldDifference> differences) {
        // The owners of the changed fields nearly always tell, and are a small part of all.
        ChangeAuthor byValues =
                of(ownersOfSetValues(FieldOwners.around(after, differences), differences));
        if (byValues.writer().isPresent()) {
            return byValues;
        }
        return ofUpdate(FieldOwners.of(before), FieldOwners.of(after), differences);
    }

    public static ChangeAuthor ofUpdate(
            FieldOwners before, FieldOwners after, List<FieldDifference> differences) {
        ChangeAuthor byValues = of(ownersOfSetValues(after, differences));
        if (byValues.writer().isPresent()) {
            return byValues;
        }
        Set<FieldOwners.Owner> gained = after.gainedOver(before);
        Set<FieldOwners.Owner> lost = before.gainedOver(after);
        if (differences.isEmpty()
                && lost.stream().anyMatch(owner -> owner.manager().equals(FieldOwners.QUORATE))) {
            // The second write of a revert or a restore returns fields to their owners.
            return new ChangeAuthor(Optional.of(FieldOwners.QUORATE), false);
        }
        if (!gained.isEmpty()) {
            return of(gained);
        }
        if (lost.isEmpty()) {
            return differences.isEmpty() ? SOME_CONTROLLER : UNKNOWN;
        }
        return lost.stream().allMatch(ChangeAuthor::isController) ? SOME_CONTROLLER : UNKNOWN;
    }

    /// Returns the owners of all set values. Values that the server has defaulted may have none.
    private static Set<FieldOwners.Owner> ownersOfSetValues(
            FieldOwners after, List<FieldDifference> differences) {
        Set<FieldOwners.Owner> common = null;
        for (FieldDifference difference : differences) {
            if (difference.after().isMissingNode() || difference.reordered()) {
                continue;
            }
            Set<FieldOwners.Owner> owners = after.ownersOf(difference.path());
            if (common == null && !owners.isEmpty()) {
                common = new HashSet<>(owners);
            } else if (common != null && !owners.isEmpty()) {
                common.retainAll(owners);
            }
        }
        return common == null ? Set.of() : common;
    }

    private static ChangeAuthor of(Set<FieldOwners.Owner> owners) {
        List<String> managers = owners.stream().map(FieldOwners.Owner::manager).distinct().toList();
        if (managers.size() != 1) {
            return UNKNOWN;
        }
        return new ChangeAuthor(
                Optional.of(managers.getFirst()),
                owners.stream().allMatch(ChangeAuthor::isController));
    }

    /// Whatever writes through the subresource `status` acts as a controller.
    public static boolean isController(FieldOwners.Owner owner) {
        return CONTROLLERS.contains(owner.manager()) || owner.subresource().equals("status");
    }
}

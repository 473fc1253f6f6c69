package dev.quorate.restore.kubernetes.revert;

import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;

import tools.jackson.databind.node.ObjectNode;

import java.util.List;

/// The action of a revert for one object.
public sealed interface ObjectDecision {
    /// The object has no selected change left to take back.
    record Unchanged() implements ObjectDecision {}

    /// @param object as it would be stored, with its status and the metadata of the server
    record Create(ObjectNode object) implements ObjectDecision {}

    /// @param patch a JSON merge patch; empty if only the owners of fields return
    /// @param fields from the live values to the reverted ones
    record Patch(ObjectNode patch, List<FieldDifference> fields, FieldOwners owners)
            implements ObjectDecision {}

    record Delete() implements ObjectDecision {}

    /// @param reason a clause
    record Fail(String reason) implements ObjectDecision {}
}

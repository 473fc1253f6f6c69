package dev.quorate.backup.kubernetes;

import tools.jackson.databind.node.ObjectNode;

import java.util.List;

/// A decoded Kubernetes object.
///
/// @param json the object as the API server would return it, without `resourceVersion`, which is
///   not stored; the data of a Secret is not masked
/// @param unknownFields the protobuf fields that are missing from `json` because the schema lacks
///   them, such as `spec.template.spec.#43`
public record DecodedObject(ObjectNode json, List<String> unknownFields) {

    public String kind() {
        return json.path("kind").asString("");
    }

    /// @throws UnreadableValueException if a field outside the status is missing from [#json]
    public void requireKnownContent() throws UnreadableValueException {
        List<String> unknown =
                unknownFields.stream()
                        .filter(field -> !field.startsWith("status."))
                        .distinct()
                        .toList();
        if (!unknown.isEmpty()) {
            throw new UnreadableValueException(
                    "it has fields that this version of Quorate does not know: "
                            + String.join(", ", unknown));
        }
    }
}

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
}

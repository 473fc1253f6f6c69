package dev.quorate.restore.kubernetes.fields;

import tools.jackson.databind.JsonNode;

/// A field that differs between two versions of an object.
///
/// @param before a missing node if the field was added
/// @param after a missing node if the field was removed
/// @param reordered whether the field is a list whose items have changed places. The values are
///   then the keys of the items that both versions have.
public record FieldDifference(FieldPath path, JsonNode before, JsonNode after, boolean reordered) {
    /// The annotation in which `kubectl apply` repeats the manifest.
    private static final FieldPath LAST_APPLIED =
            FieldPath.of(
                    "metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration");

    public boolean isLastApplied() {
        return path.equals(LAST_APPLIED);
    }

    /// Returns the path, with a remark for a change of order.
    public String text() {
        return reordered ? path.text() + " (order)" : path.text();
    }
}

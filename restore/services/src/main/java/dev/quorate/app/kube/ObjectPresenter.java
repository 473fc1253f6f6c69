package dev.quorate.app.kube;

import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.fields.FieldDifference;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.List;

/// Decides what is shown of an object. Every value that the `kube` commands print passes through
/// this class, which masks Secrets.
///
/// @param allFields true to include the status and the metadata that the server assigns
public record ObjectPresenter(boolean showSecrets, boolean allFields) {
    /// This is not base64, so the API server rejects a masked Secret.
    private static final String MASK = "<masked>";

    /// A field that differs between two versions of an object.
    ///
    /// @param path such as `spec.containers[name=web].image`
    /// @param before null if the field was added
    /// @param after null if the field was removed
    public record FieldChange(String path, @Nullable JsonNode before, @Nullable JsonNode after) {}

    /// Returns the object in a form that `kubectl apply` accepts, unless all fields are requested.
    ObjectNode manifest(DecodedObject object, long modRevision) {
        ObjectNode json = masked(object.json().deepCopy());
        if (!allFields) {
            json.remove("status");
            ObjectRules.removeAssigned(json);
        } else if (json.path("metadata") instanceof ObjectNode metadata) {
            metadata.put("resourceVersion", Long.toString(modRevision));
        }
        return json;
    }

    /// Returns the differences of one object as they are shown. They come from the real values, so
    /// a changed password is listed.
    public List<FieldChange> shown(ResourceKey key, List<FieldDifference> differences) {
        boolean secret = !showSecrets && key.group().isEmpty() && key.resource().equals("secrets");
        var changes = new ArrayList<FieldChange>();
        for (FieldDifference field : differences) {
            // The annotation repeats the other changes.
            if (allFields || !field.isLastApplied() || differences.size() == 1) {
                boolean masked =
                        secret
                                && field.text()
                                        .matches(
                                                "(?s)(data|stringData|metadata\\.annotations)\\b.*");
                changes.add(
                        new FieldChange(
                                field.text(),
                                shown(field.before(), masked),
                                shown(field.after(), masked)));
            }
        }
        return changes;
    }

    private static @Nullable JsonNode shown(JsonNode value, boolean masked) {
        if (value.isMissingNode()) {
            return null;
        }
        return masked ? JsonNodeFactory.instance.stringNode(MASK) : value;
    }

    /// Returns whether values of the object are hidden.
    boolean masks(JsonNode json) {
        return !showSecrets
                && json.path("kind").asString("").equals("Secret")
                && json.path("apiVersion").asString("").equals("v1");
    }

    /// Masks all annotations too, because kubectl, kapp and OpenShift copy the data into theirs.
    private ObjectNode masked(ObjectNode json) {
        if (!masks(json)) {
            return json;
        }
        var copy = json.deepCopy();
        for (var path : List.of("/data", "/stringData", "/metadata/annotations")) {
            if (copy.at(path) instanceof ObjectNode values) {
                List.copyOf(values.propertyNames()).forEach(name -> values.put(name, MASK));
            }
        }
        // A Secret without data must be rejected too, or it would get the masked annotations.
        return copy.has("data") || copy.equals(json) ? copy : copy.put("data", MASK);
    }
}

package dev.quorate.app.kube;

import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.fields.FieldDifference;

import org.jspecify.annotations.Nullable;

import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/// Decides what is shown of an object. Every value that the `kube` commands print passes through
/// this class, which masks Secrets.
///
/// @param allFields true to include the status and the metadata that the server assigns
public record ObjectPresenter(boolean showSecrets, boolean allFields) {
    /// This is not base64, so the API server rejects a masked Secret.
    private static final String MASK = "<masked>";

    private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
    private static final List<String> BOOKKEEPING =
            List.of("managedFields", "generation", "resourceVersion", "selfLink");

    /// A field that differs between two versions of an object.
    ///
    /// @param path such as `spec.containers[0].image`
    /// @param before null if the field was added
    /// @param after null if the field was removed
    public record FieldChange(String path, @Nullable JsonNode before, @Nullable JsonNode after) {}

    /// Returns the object in a form that `kubectl apply` accepts, unless all fields are requested.
    ObjectNode manifest(DecodedObject object, long modRevision) {
        var json = masked(trimmed(object));
        if (!allFields) {
            ObjectRules.removeAssigned(json);
        } else if (json.path("metadata") instanceof ObjectNode metadata) {
            metadata.put("resourceVersion", Long.toString(modRevision));
        }
        return json;
    }

    /// Compares the real values and reports the masked ones, so that a changed password is listed.
    List<FieldChange> changes(DecodedObject before, DecodedObject after) {
        var from = trimmed(before);
        var to = trimmed(after);
        for (var json : List.of(from, to)) {
            // The annotation repeats the other changes.
            if (!allFields && json.at("/metadata/annotations") instanceof ObjectNode annotations) {
                annotations.remove(LAST_APPLIED);
                if (annotations.isEmpty()) {
                    json.withObject("/metadata").remove("annotations");
                }
            }
        }
        var comparison = new Comparison(masked(from), masked(to), new ArrayList<>());
        comparison.add("", JsonPointer.empty(), from, to);
        return comparison.changes();
    }

    /// Returns the differences of one object as they are shown.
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

    private ObjectNode trimmed(DecodedObject object) {
        var json = object.json().deepCopy();
        if (!allFields) {
            json.remove("status");
            if (json.path("metadata") instanceof ObjectNode metadata) {
                metadata.remove(BOOKKEEPING);
            }
        }
        return json;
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

    private record Comparison(
            JsonNode shownBefore, JsonNode shownAfter, List<FieldChange> changes) {
        void add(String path, JsonPointer at, JsonNode before, JsonNode after) {
            if (before.isObject() && after.isObject()) {
                var names = new LinkedHashSet<>(before.propertyNames());
                names.addAll(after.propertyNames());
                for (var name : names) {
                    add(
                            path.isEmpty() ? name : path + "." + name,
                            at.appendProperty(name),
                            before.path(name),
                            after.path(name));
                }
            } else if (before.isArray() && after.isArray()) {
                for (int i = 0; i < Math.max(before.size(), after.size()); i++) {
                    add(path + "[" + i + "]", at.appendIndex(i), before.path(i), after.path(i));
                }
            } else if (!before.equals(after)) {
                changes.add(
                        new FieldChange(
                                path,
                                before.isMissingNode() ? null : shownBefore.at(at),
                                after.isMissingNode() ? null : shownAfter.at(at)));
            }
        }
    }
}

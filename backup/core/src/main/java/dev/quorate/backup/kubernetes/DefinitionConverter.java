package dev.quorate.backup.kubernetes;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;

/// Converts a CustomResourceDefinition to `v1`. The API server stores definitions as `v1beta1`,
/// which is more compact (kubernetes/kubernetes#82292), but has not served that version since 1.22.
final class DefinitionConverter {
    private DefinitionConverter() {}

    /// Converts in place. Leaves other objects unchanged.
    static void toV1(ObjectNode json) throws UnreadableValueException {
        if (!json.path("apiVersion").asString("").equals("apiextensions.k8s.io/v1beta1")
                || !(json.path("spec") instanceof ObjectNode spec)) {
            return;
        }
        json.put("apiVersion", "apiextensions.k8s.io/v1");
        spec.remove("version");
        if (!spec.path("preserveUnknownFields").asBoolean(false)) {
            spec.remove("preserveUnknownFields");
        }
        // In v1beta1, the settings that all versions share are in the spec.
        move(spec, "validation", spec, "schema");
        for (var name :
                List.of("schema", "subresources", "additionalPrinterColumns", "selectableFields")) {
            var shared = spec.remove(name);
            if (shared != null
                    && values(shared) * spec.path("versions").size() > ObjectLimits.TOKENS_MAX) {
                throw ObjectLimits.tooLarge();
            }
            for (var version : spec.path("versions")) {
                if (shared != null && version instanceof ObjectNode object) {
                    object.set(name, shared.deepCopy());
                }
            }
        }
        for (var version : spec.path("versions")) {
            for (var column : version.path("additionalPrinterColumns")) {
                move(column, "JSONPath", column, "jsonPath");
            }
        }
        if (spec.path("conversion") instanceof ObjectNode conversion
                && conversion.has("webhookClientConfig")) {
            var webhook = conversion.putObject("webhook");
            move(conversion, "webhookClientConfig", webhook, "clientConfig");
            move(conversion, "conversionReviewVersions", webhook, "conversionReviewVersions");
        }
    }

    private static long values(JsonNode node) {
        long count = 1;
        for (JsonNode child : node) {
            count += values(child);
        }
        return count;
    }

    private static void move(JsonNode from, String oldName, JsonNode to, String newName) {
        if (from instanceof ObjectNode source
                && to instanceof ObjectNode target
                && source.has(oldName)) {
            target.set(newName, source.remove(oldName));
        }
    }
}

package dev.quorate.statefulset;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Builds Kubernetes objects for tests.
final class Manifests {
    private Manifests() {}

    static JsonNode yaml(String text) {
        return JsonMapper.shared()
                .valueToTree(new Load(LoadSettings.builder().build()).loadFromString(text));
    }
}

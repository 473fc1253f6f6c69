package dev.quorate.restore.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.io.YamlInput;

import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// Builds Kubernetes objects and their keys from short texts.
final class TestObjects {

    static final String TERMINATING = "deletionTimestamp: '2026-01-02T03:04:05Z'";

    private static final JsonMapper JSON = new JsonMapper();

    private TestObjects() {}

    /// @param path an etcd key without `/registry/`
    static ResourceKey key(String path) {
        return ResourceKey.parse(("/registry/" + path).getBytes(UTF_8)).orElseThrow();
    }

    /// Parses the fields of a YAML flow mapping.
    static ObjectNode yaml(String fields) {
        return JSON.valueToTree(YamlInput.onlyDocument("{" + fields + "}"));
    }

    /// Returns the stored value of an object that has only metadata.
    static String object(String metadata) {
        return yaml("apiVersion: v1, kind: Any, metadata: {%s}".formatted(metadata)).toString();
    }

    static String controlledBy(String uid) {
        return "ownerReferences: [{uid: %s, controller: true}]".formatted(uid);
    }
}

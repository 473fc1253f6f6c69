package dev.quorate.tests.support;

import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Path;

/// Finds the signing key as the guide tells an operator who has lost its fingerprint.
public final class StoredKey {
    private StoredKey() {}

    /// @param store the URL of a directory store
    public static String fingerprint(String store, String cluster) {
        var manifest = Path.of(store.substring("file://".length()), cluster, "cluster.json");
        return new JsonMapper().readTree(manifest).at("/signer/fingerprint").asString();
    }
}

package dev.quorate.restore.kubernetes;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds the version and the path at which an API server serves a kind. It caches the answers.
final class ApiDiscovery {
    private final KubeClient api;
    private final Map<String, JsonNode> documents = new HashMap<>();

    record Served(String apiVersion, String resource, boolean namespaced) {}

    ApiDiscovery(KubeClient api) {
        this.api = api;
    }

    /// Finds a version in which the server offers this kind: the given one, or else another of its
    /// group, in the server's order.
    ///
    /// @param typed an object or an owner reference
    Optional<Served> served(JsonNode typed) throws InterruptedException {
        var given = typed.path("apiVersion").asString("");
        var versions = new ArrayList<>(List.of(given));
        if (given.contains("/")) {
            versions.addAll(
                    document(given.replaceFirst("/.*", "/"))
                            .path("versions")
                            .findValuesAsString("groupVersion"));
        }
        for (var version : versions) {
            for (var resource : document(version).path("resources")) {
                var plural = resource.path("name").asString("");
                if (resource.path("kind").equals(typed.path("kind")) && !plural.contains("/")) {
                    return Optional.of(
                            new Served(
                                    version, plural, resource.path("namespaced").asBoolean(false)));
                }
            }
        }
        return Optional.empty();
    }

    /// Returns an owner reference with the UID of the current owner, unless that is terminating.
    Optional<JsonNode> liveOwner(JsonNode reference, String namespace) throws InterruptedException {
        var kind = served(reference).orElse(null);
        if (kind == null) {
            return Optional.empty();
        }
        var name = reference.path("name").asString("");
        var owner =
                api.get(
                                KubeClient.path(
                                        kind.apiVersion(),
                                        kind.namespaced() ? namespace : "",
                                        kind.resource(),
                                        name))
                        .body();
        if (ObjectRules.isTerminating(owner)) {
            return Optional.empty();
        }
        return owner.at("/metadata/uid")
                .stringValueOpt()
                .map(uid ->
                        ((ObjectNode) reference)
                                .deepCopy()
                                .put("apiVersion", kind.apiVersion())
                                .put("uid", uid));
    }

    private JsonNode document(String version) throws InterruptedException {
        var document = documents.get(version);
        if (document == null) {
            document = api.get(KubeClient.path(version, "", "", "")).body();
            documents.put(version, document);
        }
        return document;
    }
}

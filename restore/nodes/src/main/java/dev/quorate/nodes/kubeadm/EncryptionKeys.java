package dev.quorate.nodes.kubeadm;

import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.YamlInput;

import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;
import java.util.Optional;

/// Adds the keys of other `EncryptionConfiguration` files to an API server's own. They are added
/// last, so they only decrypt.
final class EncryptionKeys {
    private static final JsonMapper JSON = new JsonMapper();

    private EncryptionKeys() {}

    /// Returns the new text, or empty if the configuration has every key already.
    static Optional<String> merge(String own, List<String> others) {
        var merged = parse(own);
        if (!(merged.path("resources") instanceof ArrayNode rules)) {
            return Optional.empty();
        }
        for (var other : others) {
            for (var rule : parse(other).path("resources")) {
                var same =
                        rules.valueStream()
                                .filter(at -> at.path("resources").equals(rule.path("resources")))
                                .findFirst();
                // A resource that is no longer listed must still be written unencrypted.
                var providers =
                        same.isPresent()
                                ? same.get().withArrayProperty("providers")
                                : newRule(rules, rule.path("resources"));
                rule.path("providers").forEach(provider -> add(providers, provider));
            }
        }
        var block = DumpSettings.builder().setDefaultFlowStyle(FlowStyle.BLOCK).build();
        return Optional.of(merged)
                .filter(result -> !result.equals(parse(own)))
                .map(result ->
                        new Dump(block).dumpToString(JSON.treeToValue(result, Object.class)));
    }

    /// Returns the providers of a rule for these resources: a wildcard's, or else those of a new
    /// rule. The API server joins the providers of all rules that list a resource, in their order,
    /// but rejects a rule that an earlier wildcard covers.
    private static ArrayNode newRule(ArrayNode rules, JsonNode resources) {
        var wildcard =
                rules.valueStream().filter(at -> at.path("resources").toString().contains("*"));
        return wildcard.findFirst()
                .map(rule -> rule.withArrayProperty("providers"))
                .orElseGet(() -> {
                    var providers =
                            rules.addObject().set("resources", resources).putArray("providers");
                    providers.addObject().putObject("identity");
                    return providers;
                });
    }

    /// Adds a provider with those of its keys that the list lacks. The API server tries each
    /// provider whose key has the name in a value.
    private static void add(ArrayNode providers, JsonNode provider) {
        for (var each : provider.properties()) {
            var present = providers.findValues(each.getKey());
            if (!(each.getValue() instanceof ObjectNode settings)) {
                continue;
            }
            if (settings.path("keys") instanceof ArrayNode keys) {
                keys.removeIf(key ->
                        present.stream()
                                .anyMatch(
                                        at -> at.path("keys").valueStream().anyMatch(key::equals)));
                if (!keys.isEmpty()) {
                    providers.add(provider);
                }
            } else if (each.getKey().equals("identity") && present.isEmpty()) {
                // A KMS provider is not added: the API server is not ready while its plugin is
                // gone.
                providers.add(provider);
            }
        }
    }

    private static JsonNode parse(String text) {
        try {
            return JSON.valueToTree(YamlInput.onlyDocument(text));
        } catch (InvalidYamlException | IllegalArgumentException _) {
            // No API server has used this text.
            return JSON.missingNode();
        }
    }
}

package dev.quorate.manager.spec.yaml;

import dev.quorate.manager.spec.value.DidYouMean;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The keys that one mapping allows. Other keys are rejected rather than ignored, so that a user
/// never silently gets less than requested.
///
/// @param path the path of the mapping, for messages
/// @param elsewhere finds the path of another mapping that allows a key
public record SectionSchema(
        String path, List<String> keys, Function<String, Optional<String>> elsewhere) {
    public SectionSchema(String path, List<String> keys) {
        this(path, keys, _ -> Optional.empty());
    }

    String keysRemedy() {
        return "define " + path + " as a mapping (keys: " + String.join(", ", keys) + ")";
    }

    /// Suggests a fix for an unknown key.
    String remedyFor(String unknown) {
        return new DidYouMean(unknown)
                .among(keys)
                .map("did you mean %s?"::formatted)
                .or(() -> elsewhere.apply(unknown).map("move it under %s"::formatted))
                .orElseGet(
                        () -> "valid keys in %s are %s".formatted(path, String.join(", ", keys)));
    }
}

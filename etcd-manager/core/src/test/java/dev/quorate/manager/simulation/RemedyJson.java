package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.manager.json.JsonFormat;

import tools.jackson.databind.JsonNode;

/// Reads a remedy from the JSON output of a command.
public final class RemedyJson {
    private RemedyJson() {}

    /// Returns the lines that the terminal would show, or an empty string for `null`.
    public static String text(JsonNode steps) {
        if (steps.isNull() || steps.isMissingNode()) {
            return "";
        }
        assertThat(steps.isArray()).as("a remedy is a list: %s", steps).isTrue();
        return JsonFormat.mapper().treeToValue(steps, Remedy.class).text();
    }
}

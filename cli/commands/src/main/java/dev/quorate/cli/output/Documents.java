package dev.quorate.cli.output;

import dev.quorate.app.ResultJson;

import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/// Renders result records as JSON or YAML.
public final class Documents {
    private Documents() {}

    /// Returns indented JSON.
    public static String json(Object result) {
        return ResultJson.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(result);
    }

    /// Returns JSON on one line.
    public static String line(Object result) {
        return ResultJson.mapper().writeValueAsString(result);
    }

    /// Returns YAML with the same fields and values as [#json].
    public static String yaml(Object result) {
        var settings = DumpSettings.builder().setDefaultFlowStyle(FlowStyle.BLOCK).build();
        var plain = ResultJson.mapper().readValue(line(result), Object.class);
        return new Dump(settings).dumpToString(plain).stripTrailing();
    }
}

package dev.quorate.cli.output;

import dev.quorate.app.ResultJson;

import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

import tools.jackson.core.StreamWriteFeature;

import java.io.PrintWriter;

/// Renders result records as JSON or YAML.
public final class Documents {
    private Documents() {}

    /// Returns indented JSON.
    public static String json(Object result) {
        return ResultJson.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(result);
    }

    /// Prints indented JSON without holding its text.
    public static void printJson(Object result, PrintWriter out) {
        ResultJson.mapper()
                .writerWithDefaultPrettyPrinter()
                .without(StreamWriteFeature.AUTO_CLOSE_TARGET)
                .writeValue(out, result);
        out.println();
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

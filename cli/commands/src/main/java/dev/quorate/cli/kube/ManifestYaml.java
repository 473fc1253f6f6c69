package dev.quorate.cli.kube;

import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.emitter.Emitter;
import org.snakeyaml.engine.v2.events.DocumentEndEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.ImplicitTuple;
import org.snakeyaml.engine.v2.events.MappingEndEvent;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceEndEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;
import org.snakeyaml.engine.v2.events.StreamEndEvent;
import org.snakeyaml.engine.v2.events.StreamStartEvent;

import tools.jackson.databind.JsonNode;

import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Prints a Kubernetes object as YAML for kubectl. It holds no text, because indentation can make
/// the YAML hundreds of times larger than the stored value.
final class ManifestYaml {
    /// kubectl reads YAML 1.1, in which `on`, `0755` and `1_000` are not strings unless they are
    /// quoted.
    private static final Pattern PLAIN =
            Pattern.compile("(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z/][\\w./:-]*");

    private static final Pattern BLOCK = Pattern.compile("[!-~][ -~]*\n[ -~\n]*");
    private static final ImplicitTuple UNTAGGED = new ImplicitTuple(true, true);

    private final Emitter emitter;

    private ManifestYaml(PrintWriter out) {
        emitter = new Emitter(DumpSettings.builder().setSplitLines(false).build(), new Output(out));
    }

    static void print(JsonNode manifest, PrintWriter out) {
        new ManifestYaml(out).document(manifest);
    }

    private void document(JsonNode manifest) {
        emitter.emit(new StreamStartEvent());
        emitter.emit(new DocumentStartEvent(false, Optional.empty(), Map.of()));
        node(manifest);
        emitter.emit(new DocumentEndEvent(false));
        emitter.emit(new StreamEndEvent());
    }

    private void node(JsonNode node) {
        if (node.isObject()) {
            emitter.emit(
                    new MappingStartEvent(
                            Optional.empty(), Optional.empty(), true, FlowStyle.BLOCK));
            for (Map.Entry<String, JsonNode> field : node.properties()) {
                scalar(field.getKey(), style(field.getKey()));
                node(field.getValue());
            }
            emitter.emit(new MappingEndEvent());
        } else if (node.isArray()) {
            emitter.emit(
                    new SequenceStartEvent(
                            Optional.empty(), Optional.empty(), true, FlowStyle.BLOCK));
            node.forEach(this::node);
            emitter.emit(new SequenceEndEvent());
        } else if (node.isString()) {
            scalar(node.stringValue(), style(node.stringValue()));
        } else {
            scalar(node.isNull() ? "null" : node.asString(), ScalarStyle.PLAIN);
        }
    }

    private void scalar(String text, ScalarStyle style) {
        emitter.emit(new ScalarEvent(Optional.empty(), Optional.empty(), UNTAGGED, text, style));
    }

    private static ScalarStyle style(String value) {
        if (PLAIN.matcher(value).matches()) {
            return ScalarStyle.PLAIN;
        }
        return BLOCK.matcher(value).matches() ? ScalarStyle.LITERAL : ScalarStyle.DOUBLE_QUOTED;
    }

    private record Output(PrintWriter out) implements StreamDataWriter {
        @Override
        public void write(String text) {
            // These are line breaks in YAML 1.1. They occur only in double quotes, which allow
            // escapes.
            out.write(text.replace("\u2028", "\\L").replace("\u2029", "\\P"));
        }

        @Override
        public void write(String text, int offset, int length) {
            write(text.substring(offset, offset + length));
        }
    }
}

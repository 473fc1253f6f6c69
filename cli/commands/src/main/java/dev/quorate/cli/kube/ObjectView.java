package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.ResultJson;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.cli.output.Format;

import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.representer.StandardRepresenter;

import tools.jackson.databind.JsonNode;

import java.util.List;
import java.util.regex.Pattern;

/// Formats Kubernetes objects and their changes.
final class ObjectView {

    /// kubectl reads YAML 1.1, in which `on`, `0755` and `1_000` are not strings unless they are
    /// quoted.
    private static final Pattern PLAIN =
            Pattern.compile("(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z/][\\w./:-]*");

    private static final Pattern BLOCK = Pattern.compile("[!-~][ -~]*\n[ -~\n]*");

    private ObjectView() {}

    /// Returns YAML without its final line break.
    static String yaml(JsonNode manifest) {
        var settings =
                DumpSettings.builder()
                        .setDefaultFlowStyle(FlowStyle.BLOCK)
                        .setSplitLines(false)
                        .build();
        var representer =
                new StandardRepresenter(settings) {
                    @Override
                    protected Node representScalar(Tag tag, String value, ScalarStyle style) {
                        return super.representScalar(
                                tag, value, tag.equals(Tag.STR) ? style(value) : style);
                    }
                };
        var text =
                new Dump(settings, representer)
                        .dumpToString(ResultJson.mapper().treeToValue(manifest, Object.class));
        // These are line breaks in YAML 1.1. They occur only in double quotes, which allow escapes.
        return text.substring(0, text.length() - 1)
                .replace("\u2028", "\\L")
                .replace("\u2029", "\\P");
    }

    private static ScalarStyle style(String value) {
        if (PLAIN.matcher(value).matches()) {
            return ScalarStyle.PLAIN;
        }
        return BLOCK.matcher(value).matches() ? ScalarStyle.LITERAL : ScalarStyle.DOUBLE_QUOTED;
    }

    /// Returns one line for each change, or for each changed line or item of a long value.
    ///
    /// @param format the `wide` format shortens nothing
    static List<String> lines(List<FieldChange> changes, Format format) {
        var view = new FieldChangeView(format == Format.WIDE);
        return changes.stream()
                .flatMap(change -> view.lines(change).stream())
                .map(Text::printable)
                .toList();
    }
}

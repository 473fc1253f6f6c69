package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.YamlNode;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Reads the labels by which alerts are routed, in a spec and in `daemon.yaml`.
public final class LabelsFormat {
    /// The labels that Quorate gives an alert.
    public static final Set<String> RESERVED =
            Set.of("incident", "alertname", "cluster", "condition", "severity", "subject", "type");

    private static final String REMEDY = "use names and values such as {site: eu-1}";

    static final ValueType<Map<String, String>> TYPE =
            new ValueType<>(
                    (field, _) -> Optional.of(read(field)),
                    LabelsFormat::yaml,
                    REMEDY,
                    "type: object, propertyNames: {pattern: '^[a-zA-Z][a-zA-Z0-9_]*$'},"
                            + " additionalProperties: {type: [string, number, boolean]}");

    private LabelsFormat() {}

    public static Map<String, String> read(Field field) {
        var labels = new TreeMap<String, String>();
        for (Field label : field.entries(REMEDY)) {
            if (RESERVED.contains(label.name()) || !label.name().matches("[a-zA-Z]\\w*")) {
                label.refuseKey("is reserved or not a valid label name", REMEDY);
            }
            label.read(YamlNode.Scalar::text, REMEDY)
                    .ifPresent(value -> labels.put(label.name(), value));
        }
        return labels;
    }

    private static String yaml(Map<String, String> labels) {
        var lines = new StringBuilder();
        for (var label : new TreeMap<>(labels).entrySet()) {
            lines.append(ValueType.quoted(label.getKey()))
                    .append(": ")
                    .append(ValueType.quoted(label.getValue()))
                    .append('\n');
        }
        return ValueType.block(lines.toString());
    }
}

package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Checks that the chart agrees with the files that it repeats. A chart cannot refer to them.
@Tag("convention")
class ValuesSchemaTest {
    private static final JsonMapper JSON = new JsonMapper();

    private final Path root = Repository.current().root();
    private final Path chart = root.resolve("cli/dist/src/helm/quorate");

    /// After a change of the spec, rewrite the file with `-Dformat=apply`.
    @Test
    void valuesSchemaContainsTheSchemaOfAnExternalSpec() throws IOException {
        // Helm 3 knows only draft 7, which has another name for this keyword.
        var published =
                Repository.read(root.resolve("docs/reference/cluster-v1.schema.json"))
                        .replace("\"dependentRequired\"", "\"dependencies\"")
                        // Go's regular expressions repeat at most 1,000 times.
                        .replaceAll("\\{1,\\d{4,}}", "+");
        var spec = (ObjectNode) JSON.readTree(published).at("/properties/spec");
        spec.retain("type", "additionalProperties", "properties");
        spec.withObject("/properties")
                .retain("external", "backup", "objectives", "drills", "maintenance");
        // The chart has a default for controlPlane mode.
        spec.withObject("/properties/external").remove("required");
        var file = chart.resolve("values.schema.json");
        var values = (ObjectNode) JSON.readTree(file);
        values.withObject("/definitions").set("spec", spec);
        var printer =
                new DefaultPrettyPrinter(
                                Separators.createDefaultInstance()
                                        .withObjectNameValueSpacing(Separators.Spacing.AFTER))
                        .withObjectIndenter(new DefaultIndenter("  ", "\n"));
        var expected = JSON.writer().with(printer).writeValueAsString(values) + "\n";

        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(file, expected);
        }

        assertThat(file).hasContent(expected);
    }

    @Test
    void chartHasTheVersionOfTheProject() {
        var version = Repository.read(root.resolve("pom.xml")).split("</?version>", 3)[1];

        assertThat(Repository.read(chart.resolve("Chart.yaml")).lines())
                .contains("version: " + version, "appVersion: " + version);
    }
}

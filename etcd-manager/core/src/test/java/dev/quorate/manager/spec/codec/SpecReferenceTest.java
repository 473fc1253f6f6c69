package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that the cluster spec reference matches the reader.
class SpecReferenceTest {
    private static final String PAGE = page();
    private static final Pattern ROW =
            Pattern.compile("^\\| `([^`]+)` \\| [^|]+ \\| ([^|]+) \\|[^|]*\\|$", Pattern.MULTILINE);
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```yaml\\n(.*?)```");

    @Test
    void documentsExactlyTheSupportedFields() {
        assertThat(defaults().keySet())
                .containsExactlyInAnyOrderElementsOf(
                        keys().map(key -> key.path.replaceFirst("\\[]$", "")).toList());
    }

    @Test
    void documentsCorrectDefaults() {
        assertThat(keys().filter(key -> key.defaultText.isPresent()))
                .isNotEmpty()
                .allSatisfy(key ->
                        assertThat(defaults())
                                .containsEntry(
                                        key.path, "`" + key.defaultText.orElseThrow() + "`"));
    }

    @Test
    void marksRequiredFields() {
        var smallest =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec: {members: 1, hosts: [{name: h, local: true, dataDir: /srv/etcd}]}
                """;

        assertThat(new SpecText(smallest).problems()).isEmpty();
        assertThat(defaults())
                .allSatisfy((field, otherwise) ->
                        assertThat(otherwise.equals("required"))
                                .as(field)
                                .isEqualTo(
                                        smallest.contains(
                                                        field.substring(field.lastIndexOf('.') + 1)
                                                                + ":")
                                                && !field.contains(".external.")
                                                && !field.endsWith(".dataDir")
                                                && !field.endsWith(".local")));
    }

    @Test
    void exampleIsValid() {
        var example = EXAMPLE.matcher(PAGE);

        assertThat(example.find()).isTrue();
        assertThat(new SpecText(example.group(1)).problems()).isEmpty();
    }

    private static Stream<Declaration> keys() {
        return SpecWriter.DOCUMENT.mapping.all().skip(1);
    }

    /// Returns the Default column by field name. The page says once that the secondary store has
    /// the primary's S3 and Azure fields.
    private static Map<String, String> defaults() {
        var rows = new TreeMap<String, String>();
        ROW.matcher(PAGE).results().forEach(row -> rows.put(row.group(1), row.group(2).strip()));
        for (String field : List.copyOf(rows.keySet())) {
            if (field.startsWith("spec.backup.s3.") || field.startsWith("spec.backup.azure.")) {
                rows.put(field.replace(".backup.", ".backup.secondary."), rows.get(field));
            }
        }
        return rows;
    }

    private static String page() {
        try {
            return Files.readString(Checkout.file("docs/reference/specification.md"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

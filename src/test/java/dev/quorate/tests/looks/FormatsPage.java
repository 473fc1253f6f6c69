package dev.quorate.tests.looks;

import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// `docs/formats.md`, held against what a store really has.
final class FormatsPage {
    private static final Pattern OBJECT = Pattern.compile("(?m)^\\| `([^`]+)` \\|");
    private static final String TIME = "\\\\d{8}T\\\\d{6}\\\\.\\\\d{3}Z";

    /// Every document has them, and a chapter of their own.
    private static final Set<String> EVERYWHERE = Set.of("signer", "signature");

    /// The chapter of a document, by what its path begins or ends with.
    private static final Map<Pattern, String> CHAPTERS =
            Map.of(
                    Pattern.compile("cluster\\.json"), "cluster.json",
                    Pattern.compile("lineages/.*"), "lineages/LINEAGE.json",
                    Pattern.compile("snapshots/.*/manifest\\.json"), "manifest.json",
                    Pattern.compile("verifications/[^/]+/drills/.*"), "Drill records",
                    Pattern.compile("verifications/[^/]+/\\d.*"), "Verification records",
                    Pattern.compile("gaps/.*"), "Gap records");

    private final String page;

    private FormatsPage(String page) {
        this.page = page;
    }

    /// That every object below the folder of a cluster is on the page, and every field of it.
    ///
    /// @return the objects
    static List<String> expectAllOf(Path folder) throws IOException {
        var at = Path.of("").toAbsolutePath();
        while (!Files.exists(at.resolve("docs/formats.md"))) {
            at = Objects.requireNonNull(at.getParent(), "docs/formats.md is nowhere above");
        }
        var page = new FormatsPage(Files.readString(at.resolve("docs/formats.md")));
        var objects = new ArrayList<String>();
        try (var files = Files.walk(folder)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                var name = folder.relativize(file).toString();
                page.expectObject(name);
                if (name.endsWith(".json")) {
                    page.expectFields(name, new JsonMapper().readTree(Files.readAllBytes(file)));
                }
                objects.add(name);
            }
        }
        return objects;
    }

    private String chapter(String heading) {
        var from = page.indexOf("\n## " + heading + "\n");
        assertThat(from).as("chapter " + heading).isPositive();
        var to = page.indexOf("\n## ", from + 1);
        return page.substring(from, to < 0 ? page.length() : to);
    }

    private void expectObject(String name) {
        assertThat(OBJECT.matcher(chapter("Layout")).results().map(row -> form(row.group(1))))
                .as(name)
                .anyMatch(form -> Pattern.matches(form, name));
    }

    private static String form(String object) {
        return object.replace(".", "\\.")
                .replaceAll("FIRST-LAST-HASH", "\\\\d{20}-\\\\d{20}-[0-9a-f]{8}")
                .replaceAll("FIRST-LAST", "\\\\d{20}-\\\\d{20}")
                .replaceAll("REVISION-TIME", "\\\\d{20}-" + TIME)
                .replaceAll("LEVEL-TIME", "[a-z]+-" + TIME)
                .replaceAll("TIME", TIME)
                .replaceAll("LINEAGE", "[0-9a-f]{16}-[^/]+");
    }

    private void expectFields(String name, JsonNode document) {
        var heading =
                CHAPTERS.entrySet().stream()
                        .filter(entry -> entry.getKey().matcher(name).matches())
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("no chapter for " + name));
        expectFields(name, chapter(heading), "", document);
    }

    private static void expectFields(String name, String chapter, String above, JsonNode fields) {
        for (var field : fields.properties()) {
            if (above.isEmpty() && EVERYWHERE.contains(field.getKey())) {
                continue;
            }
            assertThat(chapter)
                    .as("%s: %s%s", name, above, field.getKey())
                    .containsAnyOf(
                            "`%s%s`".formatted(above, field.getKey()),
                            "`%s%s.".formatted(above, field.getKey()),
                            "`.%s`".formatted(field.getKey()),
                            "`%s`".formatted(field.getKey()));
            var inner = field.getValue();
            for (var part : inner.isArray() ? inner.values() : List.of(inner)) {
                expectFields(name, chapter, above + field.getKey() + ".", part);
            }
        }
    }
}

package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// Checks `docs/reference/formats.md` against the contents of a real repository.
final class FormatsPage {
    private static final Pattern OBJECT = Pattern.compile("(?m)^\\| `([^`]+)` \\|");
    private static final String TIME = "\\\\d{8}T\\\\d{6}\\\\.\\\\d{3}Z";

    /// Fields of every document, which have their own section.
    private static final Set<String> COMMON_FIELDS = Set.of("format", "signer", "signature");

    /// Maps object paths to the heading of the section that describes them.
    private static final Map<Pattern, String> SECTIONS =
            Map.of(
                    Pattern.compile("cluster\\.json"),
                    "cluster.json",
                    Pattern.compile("escrow\\.json"),
                    "escrow.age",
                    Pattern.compile("claim\\.json"),
                    "claim.json",
                    Pattern.compile("pruned/.*"),
                    "pruned/LINEAGE.json",
                    Pattern.compile("prunes/.*"),
                    "Prune summaries",
                    Pattern.compile("lineages/.*"),
                    "lineages/LINEAGE.json",
                    Pattern.compile("snapshots/.*/manifest\\.json"),
                    "manifest.json",
                    Pattern.compile("verifications/[^/]+/drills/.*"),
                    "Drill records",
                    Pattern.compile("verifications/[^/]+/\\d.*"),
                    "Verification records",
                    Pattern.compile("gaps/.*"),
                    "Gap records");

    private final String page;

    private FormatsPage(String page) {
        this.page = page;
    }

    /// Asserts that every object in a cluster's folder, and each of its fields, is documented.
    ///
    /// @return the object names
    static List<String> expectAllOf(Path folder) throws IOException {
        var page = new FormatsPage(Files.readString(Checkout.file("docs/reference/formats.md")));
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

    private String section(String heading) {
        var from = page.indexOf("\n## " + heading + "\n");
        assertThat(from).as("section " + heading).isPositive();
        var to = page.indexOf("\n## ", from + 1);
        return page.substring(from, to < 0 ? page.length() : to);
    }

    private void expectObject(String name) {
        assertThat(OBJECT.matcher(section("Layout")).results().map(row -> regex(row.group(1))))
                .as(name)
                .anyMatch(regex -> Pattern.matches(regex, name));
    }

    private static String regex(String object) {
        return object.replace(".", "\\.")
                .replaceAll("FIRST-LAST-HASH", "\\\\d{20}-\\\\d{20}-[0-9a-f]{8}")
                .replaceAll("FIRST-LAST", "\\\\d{20}-\\\\d{20}")
                .replaceAll("REVISION-TIME", "\\\\d{20}-" + TIME)
                .replaceAll("LEVEL-TIME", "[a-z]+-" + TIME)
                .replaceAll("TIME-HASH", TIME + "-[0-9a-f]{8}")
                .replaceAll("TIME", TIME)
                .replaceAll("LINEAGE", "[0-9a-f]{16}-[^/]+");
    }

    private void expectFields(String name, JsonNode document) {
        var heading =
                SECTIONS.entrySet().stream()
                        .filter(entry -> entry.getKey().matcher(name).matches())
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("no section for " + name));
        expectFields(name, section(heading), "", document);
    }

    private void expectFields(String name, String section, String prefix, JsonNode fields) {
        for (var field : fields.properties()) {
            if (prefix.isEmpty() && COMMON_FIELDS.contains(field.getKey())) {
                continue;
            }
            assertThat(section)
                    .as("%s: %s%s", name, prefix, field.getKey())
                    .containsAnyOf(
                            "`%s%s`".formatted(prefix, field.getKey()),
                            "`%s%s.".formatted(prefix, field.getKey()),
                            "`.%s`".formatted(field.getKey()),
                            "`%s`".formatted(field.getKey()));
            var inner = field.getValue();
            if (field.getKey().equals("fencingToken") && inner.isObject()) {
                // Several documents have a fencing token, and one section describes it.
                expectFields(name, section("claim.json"), "", inner);
                continue;
            }
            for (var part : inner.isArray() ? inner.values() : List.of(inner)) {
                expectFields(name, section, prefix + field.getKey() + ".", part);
            }
        }
    }
}

package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.notify.RunbookUrl;
import dev.quorate.app.status.model.Condition;
import dev.quorate.tests.local.installation.Guide;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that every alert and symptom leads to a page that says what to do.
@Tag("convention")
class TroubleshootingPagesTest {
    private static final String CONDITIONS = "docs/reference/conditions.md";
    private static final String TROUBLESHOOTING = "docs/troubleshooting.md";
    private static final List<String> PARTS =
            List.of("- **Meaning.** ", "- **Impact.** ", "- **What to do.** ");

    @ParameterizedTest
    @EnumSource(Condition.Type.class)
    void typeHasAnEntryWithExactlyItsReasons(Condition.Type type) throws IOException {
        Guide page = Guide.read(CONDITIONS);
        List<String> reasons =
                Stream.of(Condition.Reason.values())
                        .filter(reason -> reason.type() == type)
                        .map(Condition.Reason::text)
                        .toList();

        assertThat(page.section(type.text()).text()).contains(PARTS);
        String entries =
                matches("(?s)\n## " + type.text() + "\n(.*?)\n## ", page.text()).getFirst();
        assertThat(matches("(?m)^### (.*)", entries)).containsExactlyInAnyOrderElementsOf(reasons);
    }

    @Test
    void everyReasonHasItsSeverityMeaningImpactAndAction() throws IOException {
        Guide page = Guide.read(CONDITIONS);

        for (Condition.Reason reason : Condition.Reason.values()) {
            assertThat(page.section(reason.text()).text())
                    .contains("Severity: `" + reason.severity().text() + "`")
                    .contains(PARTS);
        }
    }

    @Test
    void symptomTableLeadsToEveryCondition() throws IOException {
        var page = new RunbookUrl(URI.create("reference/conditions.md"));

        assertThat(symptomLinks())
                .containsAll(Stream.of(Condition.Reason.values()).map(page::of).toList());
    }

    @Test
    void symptomTableLeadsToEveryRecoveryGuide() throws IOException {
        List<String> guides = links(Guide.read("docs/README.md").section("Recover"));

        assertThat(guides).isNotEmpty();
        assertThat(symptomLinks()).map(link -> link.replaceFirst("#.*", "")).containsAll(guides);
    }

    @Test
    void symptomTableLeadsToEverySectionOfItsPage() throws IOException {
        List<String> links = symptomLinks();

        assertThat(DocumentationTest.anchors(Guide.read(TROUBLESHOOTING).text()))
                .filteredOn(anchor -> !links.contains("#" + anchor))
                .containsOnly("troubleshooting", "symptoms");
    }

    @Test
    void thereIsOnlyOneSymptomTable() {
        Repository repository = Repository.current();

        assertThat(repository.files("docs", ".md"))
                .filteredOn(page -> Repository.read(page).contains("\n| Symptom |"))
                .map(repository::relative)
                .containsExactly(TROUBLESHOOTING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    void everyPrometheusRuleLinksToAnEntry(String name) throws IOException {
        String file =
                Files.readString(
                        Guide.ROOT.resolve("cli/dist/src/monitoring/" + name + ".rules.yml"));
        Set<String> entries = DocumentationTest.anchors(Guide.read(CONDITIONS).text());

        assertThat(Stream.of(file.split("- alert: ")).skip(1))
                .isNotEmpty()
                .allSatisfy(
                        rule -> assertThat(linkedEntries(rule)).isNotEmpty().isSubsetOf(entries));
    }

    private static List<String> linkedEntries(String rule) {
        List<String> anchors = matches("docs: \"conditions.md#(.*)\"", rule);
        if (!anchors.contains("{{ $labels.reason | toLower }}")) {
            return anchors;
        }
        String reasons = String.join("|", matches("reason=~?\"(.*?)\"", rule));
        return matches("(\\w+)", reasons.toLowerCase(Locale.ROOT));
    }

    private static List<String> symptomLinks() throws IOException {
        return links(Guide.read(TROUBLESHOOTING).section("Symptoms"));
    }

    private static List<String> links(Guide section) {
        return matches("]\\((.*?)\\)", section.text());
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(each -> each.group(1)).toList();
    }
}

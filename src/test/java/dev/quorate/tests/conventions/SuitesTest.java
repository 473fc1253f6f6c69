package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Checks that every test belongs to a documented suite and tier.
@Tag("convention")
class SuitesTest {
    private static final Pattern TAG = Pattern.compile("@Tag\\(\"(\\w+)\"\\)");

    private final Repository repository = Repository.current();
    private final String contributing =
            Repository.read(repository.root().resolve("docs/CONTRIBUTING.md"));

    @Test
    void helpListsExactlyTheSuites() {
        var lines = Repository.read(repository.root().resolve("src/test/suites")).lines();

        assertThat(lines.filter(line -> !line.startsWith("#")).map(line -> line.split(" ")[0]))
                .containsExactlyInAnyOrderElementsOf(suites());
    }

    @Test
    void contributingMapsSourcesToEverySuite() {
        assertThat(suites())
                .filteredOn(suite -> !contributing.contains("`" + suite + "`"))
                .isEmpty();
    }

    @Test
    void everySuiteSaysWhatItNeeds() {
        assertThat(repository.files("src/test/java", ".java"))
                .allMatch(source ->
                        source.toString()
                                .matches(
                                        ".*/tests/((conventions|simulation|bench)/\\w+|(local|hosts)/[a-z]+/\\w+|support/(hosts/)?\\w+|.*package-info)\\.java"));
    }

    @Test
    void noTwoSuitesDifferByOneLetter() {
        for (String suite : suites()) {
            assertThat(suites())
                    .filteredOn(other -> !other.equals(suite))
                    .noneMatch(other -> differByOneLetter(suite, other));
        }
        assertThat(differByOneLetter("restore", "restores")).isTrue();
    }

    /// Returns whether one letter, added or replaced, turns the first name into the second.
    private static boolean differByOneLetter(String first, String second) {
        return IntStream.range(0, second.length())
                .anyMatch(at ->
                        first.matches(
                                Pattern.quote(second.substring(0, at))
                                        + ".?"
                                        + Pattern.quote(second.substring(at + 1))));
    }

    /// The report of the hosted workflow would otherwise fail every night.
    @Test
    void jobsOfTheHostedWorkflowHaveEachClassExactlyOnce() throws Exception {
        String workflow = Repository.read(repository.root().resolve(".github/workflows/full.yml"));
        String jobs = workflow.replaceFirst("(?s).* part: \\[(.*?)].*", "$1").replace(",", "");
        String count = workflow.replaceFirst("(?s).* parts: (\\d+).*", "$1");
        String script =
                """
                . src/test/runner/classes.sh
                entries() { grep -v '^#' src/test/$1; }
                for job in %s; do classes_in_suites $(suites_of_part $job %s); done
                """
                        .formatted(jobs, count);

        Process listing =
                new ProcessBuilder("bash", "-c", script)
                        .directory(repository.root().toFile())
                        .start();

        assertThat(listing.inputReader().lines())
                .containsExactlyInAnyOrderElementsOf(
                        repository.sources().stream()
                                .map(Path::toString)
                                .filter(file -> file.matches(".*/src/test/java/.*(Test|IT)\\.java"))
                                .map(file ->
                                        file.replaceAll(".*/src/test/java/|\\.java", "")
                                                .replace('/', '.'))
                                .toList());
    }

    /// These tags move a class from the default tier to the tier `check`.
    @ParameterizedTest
    @CsvSource({"conventions, convention", "simulation, simulation"})
    void exactlyTheTestsOfThesePackagesHaveTheirTag(String packageName, String tag) {
        var tagged = Pattern.compile("(?m)^@Tag\\(\"" + tag + "\"\\)");

        assertThat(repository.sources())
                .filteredOn(source -> tagged.matcher(Repository.read(source)).find())
                .isNotEmpty()
                .containsExactlyElementsOf(
                        repository.sources().stream()
                                .filter(source ->
                                        repository
                                                .relative(source)
                                                .matches(".*/" + packageName + "/.*Test\\.java"))
                                .toList());
    }

    /// A mistyped tag would silently move a test to another tier.
    @Test
    void everyTagIsDocumented() {
        var tags =
                repository.sources().stream()
                        .flatMap(source -> TAG.matcher(Repository.read(source)).results())
                        .map(tag -> tag.group(1))
                        .distinct();

        assertThat(tags)
                .contains("journey")
                .filteredOn(tag -> !contributing.contains("\n| `" + tag + "` |"))
                .isEmpty();
    }

    private Set<String> suites() {
        var suites = new TreeSet<String>();
        for (var module : Repository.MODULES) {
            suites.add(Path.of(module).getName(0).toString());
        }
        for (var source : repository.files("src/test/java", ".java")) {
            if (source.toString().matches(".*(Test|IT)\\.java")) {
                suites.add(
                        source.toString()
                                .replaceAll(".*/dev/quorate/tests/|/[^/]*$", "")
                                .replace('/', '.'));
            }
        }
        return suites;
    }
}

package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Checks that every test belongs to a documented suite and tier.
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
        for (var module : Repository.MODULES.keySet()) {
            suites.add(Path.of(module).getFileName().toString());
        }
        for (var source : repository.files("src/test/java", ".java")) {
            if (source.toString().matches(".*(Test|IT)\\.java")) {
                suites.add(source.getName(source.getNameCount() - 2).toString());
            }
        }
        return suites;
    }
}

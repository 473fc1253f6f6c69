package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Checks that the reliability tables cover the required failures and refer to existing tests.
@Tag("convention")
class ReliabilityTableTest {
    private static final String RELIABILITY = "docs/reference/reliability.md";
    private static final Pattern ROW =
            Pattern.compile("^\\| ([A-Z]-?[0-9]+) \\|(.*)\\|([^|]*)\\|$", Pattern.MULTILINE);
    private static final Pattern NAME = Pattern.compile("`(\\w+)\\.(\\w+)`");
    private static final Pattern TEST =
            Pattern.compile(
                    "@(?:Test|ParameterizedTest)\\b(?:(?!@Test|@ParameterizedTest)[\\s\\S])*?"
                            + "\\bvoid (\\w+)\\(");

    private final Repository repository = Repository.current();

    @ParameterizedTest
    @ValueSource(strings = {RELIABILITY, "docs/SECURITY.md"})
    void everyRowRefersToExistingTests(String page) {
        var tests = tests();
        var missing = new ArrayList<String>();
        rows(page)
                .forEach((row, names) -> {
                    assertThat(names).as("tests of " + row).isNotEmpty();
                    names.stream()
                            .filter(name -> !tests.contains(name))
                            .forEach(name -> missing.add(row + ": " + name));
                });

        assertThat(rows(page)).isNotEmpty();
        assertThat(missing).isEmpty();
    }

    /// The most damaging known failures that can be tested on one machine.
    private static final List<String> MOST_DAMAGING =
            List.of(
                    "A-01", "A-02", "A-07", "A-10", "B-05", "B-07", "D-03", "G-01", "G-02", "G-03",
                    "H-13", "M-01", "M-02", "M-04", "M-15", "N-04", "R-01", "R-02", "R-05", "S-14",
                    "T-01");

    @Test
    void tablesCoverTheRequiredFailures() {
        var required =
                Stream.of(
                                IntStream.rangeClosed(1, 10).mapToObj("P-%02d"::formatted),
                                Stream.of("D-01", "D-02", "D-12", "D-13", "F1", "F2", "F3"),
                                MOST_DAMAGING.stream())
                        .flatMap(rows -> rows);

        assertThat(rows(RELIABILITY).keySet()).containsAll(required.toList());
        assertThat(rows(RELIABILITY).keySet())
                .filteredOn(id -> id.startsWith("K-"))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, 14).mapToObj("K-%02d"::formatted).toList());
    }

    private TreeMap<String, List<String>> rows(String page) {
        var rows = new TreeMap<String, List<String>>();
        for (String line : Repository.read(repository.root().resolve(page)).lines().toList()) {
            Matcher row = ROW.matcher(line);
            if (!row.matches()) {
                assertThat(line)
                        .as("a row without one ID")
                        .doesNotMatch("\\|.*(Test|IT)\\.\\w+`.*");
                continue;
            }
            assertThat(rows).as("earlier rows").doesNotContainKey(row.group(1));
            rows.put(
                    row.group(1),
                    NAME.matcher(row.group(3))
                            .results()
                            .map(name -> name.group(1) + "." + name.group(2))
                            .toList());
        }
        return rows;
    }

    private TreeSet<String> tests() {
        var tests = new TreeSet<String>();
        for (Path source : repository.sources()) {
            var file = source.getFileName().toString();
            if (file.matches(".*(Test|IT|Contract)\\.java")) {
                var name = file.substring(0, file.length() - ".java".length());
                TEST.matcher(Repository.read(source))
                        .results()
                        .forEach(test -> tests.add(name + "." + test.group(1)));
            }
        }
        return tests;
    }
}

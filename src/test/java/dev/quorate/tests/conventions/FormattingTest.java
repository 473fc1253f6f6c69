package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions;
import com.google.googlejavaformat.java.JavaFormatterOptions.Style;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import com.google.googlejavaformat.java.StringWrapper;

import dev.quorate.io.Sha256;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Checks that all sources are formatted with google-java-format (AOSP: 4 spaces, 100 columns).
///
/// With `-Dformat=apply`, reformats the files instead of failing.
@Tag("convention")
class FormattingTest {
    private static final boolean APPLY = "apply".equals(System.getProperty("format"));

    private static final int ROUNDS_MAX = 5;

    private final Formatter formatter =
            new Formatter(JavaFormatterOptions.builder().style(Style.AOSP).build());

    @Test
    void allSourcesAreFormatted() throws IOException {
        var repository = Repository.current();
        var digests = digests(repository.sources());
        assertThat(digests).isNotEmpty();
        var cache = cacheFile(repository);
        var formatted =
                Files.exists(cache) ? Set.copyOf(Files.readAllLines(cache)) : Set.<String>of();

        var unformatted =
                digests.keySet().parallelStream()
                        .filter(source -> !formatted.contains(digests.get(source)))
                        .filter(this::differs)
                        .map(repository::relative)
                        .toList();

        assertThat(unformatted).as("to reformat: src/test/run format").isEmpty();
        if (!APPLY) {
            Files.write(cache, digests.values());
        }
    }

    /// Returns the file with the digests of the sources that have passed, which saves a minute. Its
    /// name changes with the build files, which set the formatter's version, and with this test.
    private static Path cacheFile(Repository repository) throws IOException {
        var tests = repository.root().resolve("src/test");
        var rules =
                List.of(
                        repository.root().resolve("pom.xml"),
                        tests.resolve("pom.xml"),
                        tests.resolve(
                                "java/"
                                        + FormattingTest.class.getName().replace('.', '/')
                                        + ".java"));
        return tests.resolve("target/formatted-%x".formatted(digests(rules).hashCode()));
    }

    private static Map<Path, String> digests(List<Path> files) throws IOException {
        var digests = new TreeMap<Path, String>();
        for (var file : files) {
            digests.put(file, Sha256.of(file).hex());
        }
        return digests;
    }

    /// Returns whether the file needs formatting. In apply mode, reformats it and returns false.
    private boolean differs(Path source) {
        try {
            String actual = Files.readString(source);
            String formatted = format(actual);
            if (formatted.equals(actual)) {
                return false;
            }
            if (APPLY) {
                Files.writeString(source, formatUntilStable(formatted));
            }
            return !APPLY;
        } catch (IOException | FormatterException e) {
            throw new IllegalStateException("cannot format " + source, e);
        }
    }

    /// The formatter sorts a doc comment among the imports if no empty line precedes it.
    @Test
    void noCommentIsAmongTheImports() {
        var misplaced = Pattern.compile("(?m)^import .*\\n//|^//.*\\n+import ");

        assertThat(Repository.current().sources())
                .filteredOn(source -> misplaced.matcher(Repository.read(source)).find())
                .isEmpty();
    }

    @Test
    void reformatsUnformattedSource() throws FormatterException {
        String unformatted = "class A {int a ;\n}\n";

        assertThat(format(unformatted)).isEqualTo("class A {\n    int a;\n}\n");
    }

    /// Formats until the result is stable. A wrapped string is only indented in the next pass.
    private String formatUntilStable(String source) throws FormatterException {
        String next = format(source);
        for (int round = 0; round < ROUNDS_MAX && !next.equals(source); round++) {
            source = next;
            next = format(source);
        }
        return source;
    }

    private String format(String source) throws FormatterException {
        String ordered = ImportOrderer.reorderImports(source, Style.AOSP);
        String used = RemoveUnusedImports.removeUnusedImports(ordered);
        return StringWrapper.wrap(formatter.formatSource(used), formatter);
    }
}

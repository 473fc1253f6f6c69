package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Checks that each word of the glossary and the architecture keeps its one meaning, in the main
/// code and in the documentation.
@Tag("convention")
class VocabularyTest {
    private static final Repository REPOSITORY = Repository.current();

    /// The retired meanings of "identity" and "claim", as far as a pattern can find them, and the
    /// former name of an adopted cluster.
    private static final Pattern RETIRED =
            Pattern.compile(
                    "(?i:identity ?record|(member|manager|store|cluster)('s)?"
                            + " ?identity)|\\b(MemberRecord|DataOwner|StateHeader|TlsCredentials)>?"
                            + " identity\\b|\\bclaims? to"
                            + " have|\\bclaim\\((LockManager\\.)?Role|\\b(empty|volume)"
                            + " claim|\\b[Ee]xternal cluster");

    private static final Pattern COMMENT = Pattern.compile("(?m)(^|\\s)//.*");
    private static final Pattern TOKEN = Pattern.compile("(?<!@param) tokens?[ .,]");
    private static final Pattern QUALIFIED_TOKEN =
            Pattern.compile(
                    "(?i)\\b(fencing|cluster|API|server|bearer|session|account|authentication"
                            + "|access|continuation) token");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/// Reads the identity\n    /// record.",
                "String storeIdentity",
                "Optional<DataOwner> identity,",
                "a key claims to have replaced it",
                "locks.claim(Role.LEADER)"
            })
    void findsPlantedMeanings(String text) {
        assertThat(joined(text)).containsPattern(RETIRED);
    }

    @Test
    void retiredMeaningsDoNotReturn() {
        var found = new ArrayList<String>();
        for (Path file : mainSourcesAndPages()) {
            RETIRED.matcher(joined(Repository.read(file)))
                    .results()
                    .forEach(match -> found.add(file.getFileName() + ": " + match.group()));
        }

        assertThat(found).as("see Terms in docs/ARCHITECTURE.md").isEmpty();
    }

    @Test
    void findsPlantedTokenWithoutQualifier() {
        assertThat(omitsKindOfToken("Sends the token to the host.")).isTrue();
        assertThat(omitsKindOfToken("Sends the fencing token. The token is kept.")).isFalse();
    }

    @Test
    void everyFileSaysWhichTokenItMeans() {
        assertThat(mainSourcesAndPages())
                .filteredOn(file -> omitsKindOfToken(prose(file)))
                .as("write \"fencing token\", \"cluster token\" or \"API token\" at the first use")
                .isEmpty();
    }

    @Test
    void glossaryDefinesTheOperatorsWords() {
        assertDefines(
                "docs/GLOSSARY.md",
                "API token",
                "claim",
                "cluster token",
                "fencing token",
                "fingerprint",
                "identity",
                "manager",
                "member record",
                "settings in force",
                "signing key",
                "spare",
                "unknown successor");
    }

    @Test
    void architectureDefinesTheInternalWords() {
        assertDefines(
                "docs/ARCHITECTURE.md",
                "chain",
                "deposed",
                "endorse",
                "incarnation",
                "minority",
                "suspect",
                "watermark");
    }

    private static void assertDefines(String page, String... terms) {
        List<String> firstCells =
                Repository.read(REPOSITORY.root().resolve(page))
                        .lines()
                        .filter(line -> line.startsWith("| "))
                        .map(row -> row.split("\\|")[1].strip())
                        .toList();
        assertThat(firstCells).contains(terms);
    }

    private static boolean omitsKindOfToken(String prose) {
        return TOKEN.matcher(prose).find() && !QUALIFIED_TOKEN.matcher(prose).find();
    }

    private static List<Path> mainSourcesAndPages() {
        var files = new ArrayList<>(REPOSITORY.files("docs", ".md"));
        files.add(REPOSITORY.root().resolve("README.md"));
        REPOSITORY.sources().stream()
                .filter(file -> file.toString().contains("/src/main/"))
                .forEach(files::add);
        return files;
    }

    /// Returns a whole page, or the comments of a source file.
    private static String prose(Path file) {
        String text = Repository.read(file);
        if (file.toString().endsWith(".md")) {
            return joined(text);
        }
        List<String> comments = COMMENT.matcher(text).results().map(MatchResult::group).toList();
        return joined(String.join("\n", comments));
    }

    /// Joins the lines, so that a phrase is also found across a line break in a comment.
    private static String joined(String text) {
        return text.replaceAll("\\s*\n\\s*(//+ *)?", " ");
    }
}

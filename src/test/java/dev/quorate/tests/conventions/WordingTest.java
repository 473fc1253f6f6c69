package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.regex.Pattern;

/// Checks that no behavior depends on the wording of Quorate's own messages. Use an enum or an
/// error code instead.
@Tag("convention")
class WordingTest {
    private static final Pattern SEARCHES_MESSAGE =
            Pattern.compile(
                    "\\.(problem|reason|message|summary|description)\\(\\)\\s*"
                            + "\\.((startsWith|contains|endsWith|matches)\\(|equals\\(\"[^\"]* )"
                            + "|case \"[^\"]*[a-z] [a-z]");

    @Test
    void findsPlantedMatches() {
        assertThat("failed.problem()\n.contains(TEXT)").containsPattern(SEARCHES_MESSAGE);
        assertThat("gap.reason().equals(\"was removed\")").containsPattern(SEARCHES_MESSAGE);
        assertThat("case \"outcome unknown\" ->").containsPattern(SEARCHES_MESSAGE);
    }

    @Test
    void mainCodeSearchesNoMessageOfItsOwn() {
        assertThat(Repository.current().sources())
                .filteredOn(file -> file.toString().contains("/src/main/"))
                .filteredOn(file -> SEARCHES_MESSAGE.matcher(Repository.read(file)).find())
                .extracting(file -> file.getFileName().toString())
                .containsExactlyInAnyOrder(
                        // The kernel's text for a failed connection.
                        "GrpcEtcd.java",
                        // The suffix of a quarantine directory's name, which is a format.
                        "ManagedDriver.java",
                        "OldDataExamination.java",
                        // Only avoids printing a word twice.
                        "DaemonDecision.java");
    }
}

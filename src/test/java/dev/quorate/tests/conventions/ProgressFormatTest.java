package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.regex.Pattern;

/// Checks that only the front ends format progress and warnings.
@Tag("convention")
class ProgressFormatTest {
    private static final Pattern FORMATTED =
            Pattern.compile(
                    "\"(warning|note|next): |\" +[✔…!]"
                        + " |✔|Consumer<String>|\\.(note|remark|warning|next|done|report)\\(\\s*([\\w.]+,\\s*)?\""
                        + " ");

    @Test
    void servicesReportUnformattedMessages() {
        var repository = Repository.current();
        var services =
                Repository.MODULES.stream()
                        .filter(module ->
                                !module.equals("cli/commands") && !module.equals("cli/daemon"))
                        .flatMap(module ->
                                repository.files(module + "/src/main/java", ".java").stream())
                        .toList();

        assertThat(services).hasSizeGreaterThan(100);
        assertThat(services)
                .filteredOn(source -> FORMATTED.matcher(Repository.read(source)).find())
                .as("use the typed methods of ProgressListener or NoticeListener")
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "list.add(\"warning: \" + cause)",
                "var line = \"  ✔ Done\"",
                "progress.note(\n\"  indented\")",
                "progress.report(Kind.DETAIL, \"  indented\")",
                "void run(Consumer<String> progress)"
            })
    void reportsPlantedViolation(String code) {
        assertThat(code).containsPattern(FORMATTED);
    }
}

package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Test;

import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The help, the compatibility page and the guides agree on what is experimental.
class ExperimentalFeatureTest {
    private static final Path PAGE = Checkout.file("docs/reference/compatibility.md");

    /// A table row that begins with a feature's title, as a link to its guide.
    private static final Pattern ROW = Pattern.compile("(?m)^\\| \\[([^]]+)]\\(([^)#]+)");

    @Test
    void helpMarksExactlyTheListedCommandsAndOptions() {
        CommandSpec root = Commands.tree(Environment.ofProcess()).getCommandSpec();

        assertThat(CommandReference.pages(root).flatMap(page -> marksIn(page).stream()))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(ExperimentalFeature.values())
                                .flatMap(feature -> feature.marks().stream())
                                .toList());
    }

    @Test
    void compatibilityPageListsExactlyTheseFeatures() throws IOException {
        assertThat(rows())
                .map(row -> row.group(1))
                .containsExactlyElementsOf(
                        Stream.of(ExperimentalFeature.values())
                                .map(ExperimentalFeature::title)
                                .toList());
    }

    @Test
    void guideOfEachFeatureLinksToTheExplanation() throws IOException {
        for (MatchResult row : rows()) {
            assertThat(PAGE.resolveSibling(row.group(2)))
                    .content()
                    .contains("compatibility.md#experimental-features");
        }
    }

    private static List<String> marksIn(HelpPage page) {
        String command = page.command().qualifiedName().replaceFirst("quorate ", "");
        var marks = new ArrayList<String>();
        page.description().stream()
                .filter(paragraph -> paragraph.contains("experimental"))
                .forEach(_ -> marks.add(command));
        page.options().stream()
                .flatMap(section -> section.rows().stream())
                .filter(row -> row.description().contains("Experimental"))
                .forEach(row -> marks.add(command + " " + row.label().split(" ")[0]));
        return marks;
    }

    private static List<MatchResult> rows() throws IOException {
        String section =
                Files.readString(PAGE).split("\n## Experimental features\n")[1].split("\n## ")[0];
        return ROW.matcher(section).results().toList();
    }
}

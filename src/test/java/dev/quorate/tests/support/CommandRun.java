package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.util.regex.Pattern;

/// The exit code and output of a finished command.
public record CommandRun(String command, int exitCode, String out, String err) {
    private static final JsonMapper JSON = new JsonMapper();

    /// Matches a `next:` line or one of its continuation lines that has a confirmation option.
    private static final Pattern CONFIRMED =
            Pattern.compile("(?m)^ *next: (?:.*\\n {7,})*.*quorate .* (?:--yes|-y|--confirm)\\b.*");

    /// Matches the name of an exception, a record as Java prints it, and a position in a shell
    /// script.
    private static final Pattern INTERNALS =
            Pattern.compile(
                    "\\b[A-Z]\\w+Exception\\b|\\b[A-Z]\\w+\\[\\w+=|\\bOptional(\\[|\\.empty)|sh:"
                            + " (line )?\\d+: ");

    private static final Pattern UNCONDITIONAL_ALTERNATIVE =
            Pattern.compile("(?m)^Or: (?!.*(\\n {6}.*)*\\b(if|unless)\\b)");

    /// Fails any test in which Quorate suggests a command that would skip its prompt, or an
    /// alternative that does not say when it applies.
    public CommandRun {
        assertThat(out + "\n" + err)
                .as("advice of quorate " + command)
                .doesNotContainPattern(CONFIRMED)
                .doesNotContainPattern(UNCONDITIONAL_ALTERNATIVE);
    }

    /// Asserts that the output of Quorate has no internals, unless the command has asked for them.
    public CommandRun withoutInternals() {
        if (!command.matches("(?s).*( -v| --verbose|daemon run)\\b.*")) {
            assertThat(out + "\n" + err)
                    .as("output of quorate " + command)
                    .doesNotContainPattern(INTERNALS);
        }
        return this;
    }

    /// Returns standard output on one line, however it was wrapped.
    public String words() {
        return out.replaceAll("\\s+", " ");
    }

    /// Asserts the exit code. The failure message includes the command's output.
    public CommandRun expect(int code) {
        assertThat(exitCode).as(toString()).isEqualTo(code);
        return this;
    }

    /// Asserts that the command failed in the standard format: problem, what is unchanged, next
    /// step.
    ///
    /// @param code the expected exit code
    /// @param expectedText text that standard error must contain, in any order
    public CommandRun expectRefusal(int code, String... expectedText) {
        expect(code);
        assertThat(err)
                .as(toString())
                .contains(expectedText)
                .containsPattern("(?m)^error: .+")
                .containsPattern("(?m)^       .+")
                .containsPattern("(?m)^next:  .+");
        return this;
    }

    /// Parses standard output as one JSON document.
    public JsonNode json() {
        return JSON.readTree(out);
    }

    @Override
    public String toString() {
        return "quorate %s: exit %d%n%s%n%s".formatted(command, exitCode, out, err);
    }
}

package dev.quorate.io;

import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Gives the line and the cause of an error of the YAML library, whose messages quote the text.
final class YamlErrors {
    /// The parts of the library's messages that never depend on the text.
    private static final Pattern FIXED_WORDS =
            Pattern.compile(
                    String.join(
                            "|",
                            "(sequence entries|mapping keys|mapping values) are not allowed here",
                            "could not find expected ':'",
                            "could not determine a constructor for the tag",
                            "expected (<block end>|',' or '[\\]}]'|the node content)",
                            "found unexpected (end of stream|document separator)",
                            "found (duplicate key|undefined alias|unknown escape character)",
                            "Number of aliases for non-scalar nodes exceeds the specified max=\\d+",
                            "Non scalar key is detected"));

    /// The library notices these errors only after the line that has the mistake.
    private static final Pattern NOTICED_LATER =
            Pattern.compile("while scanning a (simple key|quoted scalar)");

    private YamlErrors() {}

    static InvalidYamlException withoutContent(YamlEngineException error, String text) {
        return switch (error) {
            case MarkedYamlEngineException marked -> marked(marked);
            case ReaderException character ->
                    InvalidYamlException.at(
                            text,
                            text.indexOf(character.getCodePoint()),
                            "invisible character U+%04X".formatted(character.getCodePoint()));
            default ->
                    new InvalidYamlException(
                            0, 0, invalid(fixedWords(String.valueOf(error.getMessage()))));
        };
    }

    private static InvalidYamlException marked(MarkedYamlEngineException error) {
        String context = Objects.requireNonNullElse(error.getContext(), "");
        String reason = invalid(cause(error.getProblem(), context));
        Optional<Mark> mark = error.getProblemMark().or(error::getContextMark);
        if (NOTICED_LATER.matcher(context).matches()) {
            mark = error.getContextMark();
        }
        return mark.map(place -> InvalidYamlException.at(place, reason))
                .orElseGet(() -> new InvalidYamlException(0, 0, reason));
    }

    /// @param context the library's current step, which never depends on the text
    private static Optional<String> cause(String problem, String context) {
        if (problem.contains("(TAB)")) {
            return Optional.of("tab in indentation");
        }
        if (problem.startsWith("found character")) {
            return Optional.of("found a character that cannot start a value");
        }
        return fixedWords(problem).or(() -> Optional.of(context).filter(step -> !step.isEmpty()));
    }

    private static Optional<String> fixedWords(String message) {
        Matcher words = FIXED_WORDS.matcher(message);
        return words.lookingAt() ? Optional.of(words.group()) : Optional.empty();
    }

    private static String invalid(Optional<String> cause) {
        return "invalid YAML: " + cause.orElse("the cause is unknown");
    }
}

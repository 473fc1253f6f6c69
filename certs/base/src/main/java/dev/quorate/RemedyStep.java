package dev.quorate;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// One line of a [Remedy], in code and in JSON.
///
/// @param command the text of the [Subcommand], for [Kind#QUORATE]. A stored step may name one that
///   no longer exists
/// @param cluster the value of `-c`
/// @param arguments the further words, unquoted. A word in capitals, such as `FILE`, is a
///   placeholder
/// @param text the command line or the sentence, without the comment
/// @param comment what the step does, or when it applies; may be empty
/// @param alternative whether the step is taken instead of the earlier ones, and not after them
public record RemedyStep(
        Kind kind,
        Optional<String> command,
        Optional<String> cluster,
        List<String> arguments,
        String text,
        String comment,
        boolean alternative,
        Place place) {

    /// The kind of action that the operator takes.
    public enum Kind {
        /// Runs a Quorate command.
        QUORATE,
        /// Runs `text` in a shell.
        SHELL,
        /// Runs an earlier command as it was recorded, in `text`.
        RERUN,
        /// Runs the command that has just ended again, with more arguments.
        REPEAT,
        /// Runs that command again with `sudo`.
        REPEAT_AS_ROOT,
        /// Checks or does something for which there is no command.
        CHECK;

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// The environment in which Quorate must be running for the step to apply.
    public enum Place {
        ANYWHERE,
        SERVER,

        /// A server on which no systemd unit runs the daemon of this state directory.
        SERVER_WITHOUT_UNIT,

        /// A server on which `quorate.service` runs the daemon of this state directory.
        SERVER_WITH_UNIT,

        /// A pod or another container, which has no systemd, apt or sudo.
        CONTAINER;

        /// Returns whether a step for this place applies where Quorate is running.
        boolean includes(Place running) {
            return this == ANYWHERE || this == running || (this == SERVER && running != CONTAINER);
        }

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public RemedyStep {
        arguments = List.copyOf(arguments);
    }

    static RemedyStep run(Subcommand command, Optional<String> cluster) {
        String line = RemedyRenderer.commandLine(command.text(), cluster, List.of());
        return new RemedyStep(
                Kind.QUORATE,
                Optional.of(command.text()),
                cluster,
                List.of(),
                line,
                "",
                false,
                Place.ANYWHERE);
    }

    static RemedyStep of(Kind kind, String text) {
        return new RemedyStep(
                kind,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                text,
                "",
                false,
                Place.ANYWHERE);
    }

    /// Returns whether the step suggests this command.
    public boolean runs(Subcommand wanted) {
        return command.equals(Optional.of(wanted.text()));
    }

    /// Returns the text with its comment.
    public String line() {
        if (alternative && kind == Kind.CHECK) {
            return "or " + annotated(text, comment);
        }
        return annotated(text, alternative ? ("or " + comment).strip() : comment);
    }

    private static String annotated(String text, String comment) {
        return comment.isEmpty() ? text : text + "  # " + comment;
    }

    RemedyStep appending(List<String> words) {
        if (kind == Kind.SHELL || kind == Kind.RERUN) {
            return withText(text + ShellText.arguments(words));
        }
        List<String> all = Stream.concat(arguments.stream(), words.stream()).toList();
        return withArguments(all);
    }

    RemedyStep withArguments(List<String> all) {
        String line =
                switch (kind) {
                    case QUORATE -> RemedyRenderer.commandLine(command.orElseThrow(), cluster, all);
                    case REPEAT -> "run the same command with" + ShellText.arguments(all);
                    case SHELL, RERUN, REPEAT_AS_ROOT, CHECK ->
                            throw new IllegalStateException(
                                    "this step takes no arguments: " + text);
                };
        return new RemedyStep(kind, command, cluster, all, line, comment, alternative, place);
    }

    /// Leaves the steps of other commands unchanged.
    RemedyStep renaming(String option, String other) {
        return switch (kind) {
            case REPEAT ->
                    withArguments(
                            arguments.stream()
                                    .map(word -> word.equals(option) ? other : word)
                                    .toList());
            case CHECK -> withText(text.replace(option, other));
            case QUORATE, SHELL, RERUN, REPEAT_AS_ROOT -> this;
        };
    }

    RemedyStep withCluster(Optional<String> other) {
        return new RemedyStep(kind, command, other, arguments, text, comment, alternative, place)
                .withArguments(arguments);
    }

    RemedyStep withText(String other) {
        return new RemedyStep(
                kind, command, cluster, arguments, other, comment, alternative, place);
    }

    RemedyStep withComment(String other) {
        return new RemedyStep(kind, command, cluster, arguments, text, other, alternative, place);
    }

    RemedyStep asAlternative() {
        return new RemedyStep(kind, command, cluster, arguments, text, comment, true, place);
    }

    RemedyStep only(Place where) {
        return new RemedyStep(kind, command, cluster, arguments, text, comment, alternative, where);
    }
}

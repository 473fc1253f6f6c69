package dev.quorate.cli;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.ErrorResult;
import dev.quorate.app.Errors;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.output.Documents;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.Shutdown;

import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Prints an error with its cause, what is unchanged and the next command, and returns its exit
/// code.
public final class ErrorHandler implements IExecutionExceptionHandler, IParameterExceptionHandler {
    private static final Pattern DOCUMENT =
            Pattern.compile(
                    "(^| )(-o[ =]?|--output[ =])(json|yaml)( |$)", Pattern.CASE_INSENSITIVE);

    @Override
    public int handleExecutionException(
            Exception problem, CommandLine commandLine, ParseResult parsed) {
        // The failures that the shutdown hook causes are not the operator's problem.
        Shutdown.blockIfExiting();
        var err = commandLine.getErr();
        if (problem instanceof Terminal.OutputClosedException) {
            err.println("note:  stopped early: " + problem.getMessage());
            err.flush();
            return ExitCode.OUTPUT_CLOSED;
        }
        OperatorException failure =
                explain(
                        problem instanceof AfterOutputException late ? late.problem() : problem,
                        commandLine);
        if (document(parsed) && !(problem instanceof AfterOutputException)) {
            print(failure, commandLine);
        }
        printLines(failure, err);
        if (QuorateCommand.isVerbose(commandLine.getCommandSpec())) {
            problem.printStackTrace(err);
        }
        err.flush();
        return failure.failure().exitCode();
    }

    /// Returns the error with what only the command knows: what it can change, and its arguments.
    static OperatorException explain(Throwable problem, CommandLine commandLine) {
        OperatorException failure =
                withReserveOverride(Errors.toOperatorException(problem), commandLine);
        if (failure.unchanged().equals(Errors.UNKNOWN_CHANGES)) {
            failure =
                    failure.withUnchanged(
                            CommandEffects.unchanged(commandLine).orElse(Errors.UNKNOWN_CHANGES));
        }
        if (!(commandLine.getCommand() instanceof BaseCommand command)) {
            return failure;
        }
        if (failure.code() == ErrorCode.OUT_OF_MEMORY) {
            return failure.withRemedy(command.repeatWithLargerHeap());
        }
        return failure.withRemedy(command.forSameStore(failure.remedy()));
    }

    static void printLines(OperatorException failure, PrintWriter err) {
        err.println("error: " + printable(failure.problem()));
        err.println("       " + printable(failure.unchanged()));
        err.println("next:  " + printable(failure.remedy().text()));
        err.flush();
    }

    @Override
    public int handleParseException(ParameterException problem, String[] args) {
        var commandLine = problem.getCommandLine();
        CommandSpec command = commandLine.getCommandSpec();
        // Some of picocli's messages have their own "Error:" prefix.
        var message = String.valueOf(problem.getMessage()).replaceFirst("^Error: ", "");
        var unchanged = "Nothing was attempted.";
        var remedy = Remedy.shell(command.qualifiedName()).with("--help");
        var suggestions = new StringWriter();
        String word = unknownCommand(problem);
        if (word.isEmpty()) {
            UnmatchedArgumentException.printSuggestions(problem, new PrintWriter(suggestions));
        } else {
            message = "unknown command '%s %s'".formatted(command.qualifiedName(), word);
        }
        Optional<Remedy> habit = CommandGuess.forHabit(command, word);
        if (habit.isPresent()) {
            remedy = word.isEmpty() ? habit.get().or(remedy) : habit.get();
        } else if (!word.isEmpty()) {
            CommandGuess.forTypo(command, word)
                    .ifPresent(
                            meant -> suggestions.write("Did you mean: " + meant.qualifiedName()));
        }
        if (wantsDocument(args)) {
            print(ErrorCode.USAGE.error(message, unchanged, remedy), commandLine);
        }
        var err = commandLine.getErr();
        err.println("error: " + printable(message));
        if (!suggestions.toString().isEmpty()) {
            err.println("       " + printable(suggestions.toString()));
        }
        err.println("       " + unchanged);
        err.println("next:  " + printable(remedy.text()));
        err.flush();
        return Failure.BAD_INPUT.exitCode();
    }

    /// Returns the word that stands where a group expects a command, or an empty string.
    private static String unknownCommand(ParameterException problem) {
        if (problem instanceof UnmatchedArgumentException unmatched
                && !problem.getCommandLine().getSubcommands().isEmpty()
                && !unmatched.isUnknownOption()) {
            return unmatched.getUnmatched().getFirst();
        }
        return "";
    }

    /// Offers the override if the command has it, and only the reserve is in the way.
    private static OperatorException withReserveOverride(
            OperatorException failure, CommandLine commandLine) {
        if (!failure.details().containsKey(DiskReserve.DETAIL)
                || commandLine.getCommandSpec().findOption(DiskReserveOption.NAME) == null) {
            return failure;
        }
        return failure.withRemedy(
                failure.remedy()
                        .then(
                                Remedy.repeat()
                                        .with(DiskReserveOption.NAME)
                                        .comment("only if no running member needs that disk")));
    }

    private static void print(OperatorException failure, CommandLine commandLine) {
        commandLine.getOut().println(Documents.json(ErrorResult.of(failure)));
        commandLine.getOut().flush();
    }

    /// Returns whether arguments that failed to parse ask for JSON or YAML.
    private static boolean wantsDocument(String[] args) {
        return DOCUMENT.matcher(String.join(" ", args)).find();
    }

    private static String printable(String text) {
        return text.lines().map(Text::printable).collect(Collectors.joining("\n       "));
    }

    private static boolean document(ParseResult parsed) {
        var leaf = leaf(parsed);
        var output = leaf.matchedOption("--output");
        return output != null && output.getValue() instanceof Format format && format.document();
    }

    private static ParseResult leaf(ParseResult parsed) {
        var leaf = parsed;
        while (leaf.hasSubcommand()) {
            leaf = leaf.subcommand();
        }
        return leaf;
    }
}

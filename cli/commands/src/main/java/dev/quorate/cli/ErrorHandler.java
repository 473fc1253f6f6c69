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

import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

import java.io.PrintWriter;
import java.io.StringWriter;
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
        var err = commandLine.getErr();
        if (problem instanceof Terminal.OutputClosedException) {
            err.println("note:  stopped early: " + problem.getMessage());
            err.flush();
            return ExitCode.OUTPUT_CLOSED;
        }
        OperatorException failure =
                Errors.toOperatorException(
                        problem instanceof AfterOutputException late ? late.problem() : problem);
        failure = withReserveOverride(failure, commandLine);
        if (commandLine.getCommand() instanceof BaseCommand command) {
            failure = failure.withRemedy(command.forSameStore(failure.remedy()));
        }
        if (document(parsed) && !(problem instanceof AfterOutputException)) {
            print(failure, commandLine);
        }
        err.println("error: " + printable(failure.problem()));
        err.println("       " + printable(failure.unchanged()));
        err.println("next:  " + printable(failure.remedy().text()));
        if (verbose(commandLine)) {
            problem.printStackTrace(err);
        }
        err.flush();
        return failure.failure().exitCode();
    }

    @Override
    public int handleParseException(ParameterException problem, String[] args) {
        var commandLine = problem.getCommandLine();
        // Some of picocli's messages have their own "Error:" prefix.
        var message = String.valueOf(problem.getMessage()).replaceFirst("^Error: ", "");
        var unchanged = "Nothing was attempted.";
        var remedy = Remedy.shell(commandLine.getCommandSpec().qualifiedName()).with("--help");
        if (wantsDocument(args)) {
            print(ErrorCode.USAGE.error(message, unchanged, remedy), commandLine);
        }
        var err = commandLine.getErr();
        err.println("error: " + printable(message));
        var suggestions = new StringWriter();
        if (UnmatchedArgumentException.printSuggestions(problem, new PrintWriter(suggestions))) {
            err.println("       " + printable(suggestions.toString()));
        }
        err.println("       " + unchanged);
        err.println("next:  " + remedy);
        err.flush();
        return Failure.BAD_INPUT.exitCode();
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

    private static boolean verbose(CommandLine commandLine) {
        return commandLine.getCommandSpec().root().userObject() instanceof QuorateCommand root
                && root.verbose();
    }

    private static ParseResult leaf(ParseResult parsed) {
        var leaf = parsed;
        while (leaf.hasSubcommand()) {
            leaf = leaf.subcommand();
        }
        return leaf;
    }
}

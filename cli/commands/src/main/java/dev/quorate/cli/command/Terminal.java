package dev.quorate.cli.command;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.ResultJson;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.output.DocumentStream;
import dev.quorate.cli.output.Documents;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Progress;
import dev.quorate.cli.output.RowStream;
import dev.quorate.cli.output.Table;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.UnconfirmedSettings;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Prints a command's output and prompts for confirmation. Results go to standard output, and
/// everything else to standard error.
public final class Terminal implements ProgressListener {
    private static final int READER_CHECK_INTERVAL = 500;

    private final CommandLine commandLine;
    private final PrintWriter out;
    private final PrintWriter err;
    private final Environment environment;
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    Terminal(CommandLine commandLine, Environment environment) {
        this.commandLine = commandLine;
        this.out = commandLine.getOut();
        this.err = commandLine.getErr();
        this.environment = environment;
    }

    /// Returns the command's arguments for running it again, without `--yes` and `--confirm`.
    public String arguments() {
        return argumentsWithout(Set.of());
    }

    /// Returns [#arguments] without these options and their values.
    public String argumentsWithout(Set<String> options) {
        return new CommandSuggester(commandLine, environment).argumentsWithout(options);
    }

    public void data(String line) {
        out.println(line);
        out.flush();
    }

    /// Prints data that may be too large to keep in memory.
    public void stream(Consumer<PrintWriter> printer) {
        printer.accept(out);
        out.flush();
    }

    public void data(Table table) {
        table.lines().forEach(out::println);
        out.flush();
    }

    /// Prints a result record as JSON or YAML.
    public void data(Object result, Format format) {
        Object document = completed(result);
        data(format == Format.YAML ? Documents.yaml(document) : Documents.json(document));
    }

    /// Renders the remedies of a result as they are in text, and marks an unverified result.
    private Object completed(Object result) {
        JsonNode tree =
                ResultJson.tree(result, new CommandSuggester(commandLine, environment).renderer());
        if (commandLine.getCommand() instanceof BaseCommand command && command.unverified()) {
            ((ObjectNode) tree).put("trust", "unverified");
        }
        return tree;
    }

    /// Prints a result record as JSON or YAML if the format asks for that, and otherwise as text.
    public <T> void print(T result, Format format, Consumer<T> text) {
        if (format.document()) {
            data(result, format);
        } else {
            text.accept(result);
        }
    }

    /// Prints a table, or a sentence such as "No backups found." if the table has no rows.
    public void data(Table table, String whenEmpty) {
        if (table.isEmpty()) {
            data(whenEmpty);
        } else {
            data(table);
        }
    }

    /// Starts a JSON or YAML list that may be too large to keep in memory.
    public DocumentStream items(Format format) {
        return new DocumentStream(out, format, this::completed);
    }

    /// Starts a table that may be too large to keep in memory.
    public RowStream rows(String... headings) {
        return new RowStream(out, headings);
    }

    /// Signals that the reader closed standard output, as `head` does.
    public static final class OutputClosedException extends RuntimeException {
        OutputClosedException() {
            super("standard output was closed");
        }
    }

    /// Stops a long search if standard output was closed.
    ///
    /// @param printed the number of items printed so far; the check runs only periodically
    /// @throws Unread if standard output was closed
    public void checkOutputOpen(long printed) {
        if (printed % READER_CHECK_INTERVAL == 0 && out.checkError()) {
            throw new OutputClosedException();
        }
    }

    /// Prints a line on standard error.
    @Override
    public void note(String line) {
        err.println(ErrorText.plain(line));
        err.flush();
    }

    /// Prints a message. A note or warning is printed only once, because the checks of a plan run
    /// again when it is applied.
    @Override
    public void report(Kind kind, String message) {
        boolean once = kind == Kind.REMARK || kind == Kind.WARNING;
        if (!once || reported.add(message)) {
            note(Progress.format(kind, message));
        }
    }

    /// Prints a long warning on several lines.
    public void wrappedWarning(String message) {
        if (reported.add(message)) {
            Text.wrapped(Progress.format(Kind.WARNING, message), "         ").forEach(this::note);
        }
    }

    /// Prints a remedy, which may have several lines, on standard error.
    @Override
    public void next(Remedy remedy) {
        if (!remedy.isEmpty()) {
            report(Kind.NEXT, rendered(remedy));
        }
    }

    /// Prints an error of a command that continues after it.
    public void error(OperatorException failure) {
        note("error: " + Text.printable(failure.problem()));
        note("       " + failure.unchanged());
        next(failure.remedy());
    }

    /// Returns a remedy as the lines below a status screen, in which each step has a label.
    public List<String> nextSteps(Remedy remedy) {
        return NextSteps.lines(
                new CommandSuggester(commandLine, environment).renderer().render(remedy));
    }

    /// Prints the remedy below a status screen.
    public void nextAfterStatus(Remedy remedy) {
        if (!remedy.isEmpty()) {
            note("");
            nextSteps(remedy).forEach(this::note);
        }
    }

    private String rendered(Remedy remedy) {
        return new CommandSuggester(commandLine, environment)
                .renderer().render(remedy).lines().stream()
                        .map(Text::printable)
                        .collect(Collectors.joining("\n"));
    }

    /// Returns the running command without `--dry-run`.
    public Remedy realRun() {
        var words =
                new ArrayList<>(
                        new CommandSuggester(commandLine, environment).repeatedWith(List.of()));
        words.remove("--dry-run");
        return Remedy.rerun(ShellText.arguments(words).strip());
    }

    @Override
    public Scope task(String description) {
        return SlowTaskNotice.of(this, description)::close;
    }

    @Override
    public OperationListener steps() {
        return new StepProgress(this, verbose(), environment.terminal());
    }

    /// Returns whether `-v` was given.
    public boolean verbose() {
        var verbose = commandLine.getCommandSpec().findOption("--verbose");
        return verbose != null && verbose.<Boolean>getValue();
    }

    @Override
    public Scope interruptible(String state) {
        return interruptible(state, Remedy.repeat());
    }

    @Override
    public Scope interruptible(String state, Remedy resume) {
        return onInterruption(() -> List.of(state), resume);
    }

    @Override
    public Scope resumable(Supplier<List<String>> checkpoints) {
        return onInterruption(
                () -> Stream.concat(Stream.of(RESUMABLE), checkpoints.get().stream()).toList(),
                Remedy.repeat());
    }

    private Scope onInterruption(Supplier<List<String>> state, Remedy resume) {
        String again = rendered(resume);
        Shutdown.Registration notice =
                Shutdown.afterSignal(() -> {
                    if (environment.terminal()) {
                        // The terminal has echoed ^C on this line.
                        note("");
                    }
                    note("error: interrupted");
                    state.get().forEach(line -> note("       " + line));
                    report(Kind.NEXT, again);
                });
        return notice::close;
    }

    @Override
    public Progress transfer() {
        return new Progress(err, environment.terminal());
    }

    /// Asks for confirmation of a change.
    ///
    /// @param question the prompt, without a question mark
    /// @throws OperatorException [Failure#UNCONFIRMED] if prompting is impossible or the answer is
    ///   no
    public void confirm(ConfirmOptions options, String question) throws IOException {
        if (options.yes) {
            return;
        }
        if (!isInteractive(options)) {
            throw unconfirmed(
                    "confirmation required, but the session is not interactive; run the command on"
                            + " a terminal, or confirm in a script with --yes");
        }
        var answer = ask(question + "? [y/N] ");
        if (answer == null || !answer.strip().matches("(?i)y(es)?")) {
            throw unconfirmed("canceled");
        }
    }

    /// Throws if `--yes` would answer a prompt that only an operator may answer.
    public void refuseYes(ConfirmOptions options, OperatorException refusal) {
        if (options.yes) {
            throw refusal;
        }
    }

    /// Returns whether the operator can answer a prompt.
    public boolean isInteractive(ConfirmOptions options) {
        return !options.noInput && environment.terminal();
    }

    /// Asks the user to type the cluster name before a destructive change.
    ///
    /// @param given the value of `--confirm`, or null
    public void confirmByName(
            ConfirmOptions options, @Nullable String given, String name, String consequence)
            throws IOException {
        if (given == null) {
            note(consequence);
        }
        requireName(options, given, name);
    }

    private void requireName(ConfirmOptions options, @Nullable String given, String name)
            throws IOException {
        if (name.equals(given)) {
            return;
        }
        if (given != null) {
            throw unconfirmed(
                    "--confirm '%s' does not match the cluster name '%s'".formatted(given, name));
        }
        if (!isInteractive(options)) {
            throw unconfirmed(
                    "confirmation by name required, but the session is not interactive; run the"
                            + " command on a terminal, or confirm in a script with --confirm "
                            + name);
        }
        var answer = ask("Type the cluster name to confirm: ");
        if (answer == null || !answer.strip().equals(name)) {
            throw unconfirmed("canceled");
        }
    }

    /// Asks the user to confirm a change, and throws if the user does not.
    public interface Prompt {
        /// Accepts the change without asking.
        Prompt NONE = () -> {};

        void ask() throws IOException;
    }

    /// Confirms a command that stores a spec. A weakening needs the cluster's name.
    ///
    /// @param given the value of `--confirm`, or null
    /// @param otherwise confirms a spec that weakens nothing
    public SettingsConfirmation confirmSettings(
            ConfirmOptions options,
            @Nullable String given,
            String name,
            List<SpecDiff.Change> weakenings,
            Prompt otherwise)
            throws IOException {
        if (weakenings.isEmpty() && given == null) {
            otherwise.ask();
            return SettingsConfirmation.NONE;
        }
        return confirmWeakening(name, weakenings, () -> requireName(options, given, name));
    }

    /// Announces what a spec weakens, before a prompt that the command has anyway.
    public SettingsConfirmation confirmWeakening(
            String name, List<SpecDiff.Change> weakenings, Prompt prompt) throws IOException {
        warnOfWeakening(name, weakenings);
        prompt.ask();
        return SettingsConfirmation.of(weakenings);
    }

    /// Announces what a spec weakens, if anything.
    public void warnOfWeakening(String name, List<SpecDiff.Change> weakenings) {
        if (!weakenings.isEmpty()) {
            warning(Text.printable(UnconfirmedSettings.warning(name, weakenings)));
            noteNewRecipients(weakenings);
        }
    }

    /// Prints each added age key whole, so that the operator can check it before confirming.
    public void noteNewRecipients(List<SpecDiff.Change> changes) {
        for (SpecDiff.Change change : changes) {
            change.newRecipients().forEach(key -> remark("new recipient " + key));
        }
    }

    private @Nullable String ask(String prompt) throws IOException {
        err.print(prompt);
        err.flush();
        var answer = environment.input().readLine();
        // The time that the user took is not a silence of the command; see WaitNotice.
        err.flush();
        return answer;
    }

    private OperatorException unconfirmed(String problem) {
        return ErrorCode.UNCONFIRMED.error(problem, Remedy.repeat());
    }
}

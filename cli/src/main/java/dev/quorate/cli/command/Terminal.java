package dev.quorate.cli.command;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.output.DocumentStream;
import dev.quorate.cli.output.Documents;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Progress;
import dev.quorate.cli.output.RowStream;
import dev.quorate.cli.output.ShutdownHook;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.control.OperationListener;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Where a command prints and asks: data on standard output, everything else on standard error.
public final class Terminal implements ProgressListener {
    private static final int LOOK_EVERY = 500;

    private final CommandLine commandLine;
    private final PrintWriter out;
    private final PrintWriter err;
    private final Environment environment;

    Terminal(CommandLine commandLine, Environment environment) {
        this.commandLine = commandLine;
        this.out = commandLine.getOut();
        this.err = commandLine.getErr();
        this.environment = environment;
    }

    /// What stands behind `quorate`, to be typed again.
    public String typed() {
        return commandLine.getParseResult().originalArgs().stream()
                .map(ShellText::quoted)
                .collect(Collectors.joining(" "));
    }

    public void data(String line) {
        out.println(line);
        out.flush();
    }

    public void data(Table table) {
        table.lines().forEach(out::println);
        out.flush();
    }

    /// Prints a result record as JSON or YAML.
    public void data(Object result, Format format) {
        data(format == Format.YAML ? Documents.yaml(result) : Documents.json(result));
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

    /// For more items than should be held at once.
    public DocumentStream items(Format format) {
        return new DocumentStream(out, format);
    }

    /// For more rows than should be held at once.
    public RowStream rows(String... headings) {
        return new RowStream(out, headings);
    }

    /// Nobody takes the output any more, as behind `head`.
    public static final class Unread extends RuntimeException {
        Unread() {
            super("nobody takes the output any more");
        }
    }

    /// To be called by whoever prints while it searches: to go on would be for nobody.
    ///
    /// @param printed so many so far; it is not looked each time
    /// @throws Unread when nobody takes them any more
    public void requireReader(long printed) {
        if (printed % LOOK_EVERY == 0 && out.checkError()) {
            throw new Unread();
        }
    }

    /// Prints a line on standard error.
    @Override
    public void note(String line) {
        err.println(line);
        err.flush();
    }

    @Override
    public Scope task(String description) {
        return SlowTaskNotice.of(this, description)::close;
    }

    @Override
    public OperationListener steps() {
        return new StepProgress(this);
    }

    @Override
    public Scope interruptible(String left) {
        var again = typed();
        return ShutdownHook.of(() -> {
            if (environment.terminal()) {
                note("");
                note("error: interrupted");
                note("       " + left);
                note("next:  quorate " + again);
            }
        });
    }

    @Override
    public Progress transfer() {
        return new Progress(err, environment.terminal());
    }

    /// Asks before a change.
    ///
    /// @param question ends without a question mark
    /// @throws OperatorException [Failure#UNCONFIRMED] when nobody can be asked, or the answer is
    ///   no
    public void confirm(ChangeOptions options, String question) throws IOException {
        if (options.yes) {
            return;
        }
        if (options.noInput || !environment.terminal()) {
            throw unconfirmed(
                    "this needs a yes, and nobody can be asked here; --dry-run only shows what it"
                            + " would do",
                    "quorate %s --yes".formatted(typed()));
        }
        var answer = ask(question + "? [y/N] ");
        if (answer == null || !answer.strip().matches("(?i)y(es)?")) {
            throw unconfirmed("declined", "nothing more to do");
        }
    }

    /// Asks for a name to be typed before something that destroys.
    ///
    /// @param given what `--confirm` said
    public void confirmByName(
            ChangeOptions options, @Nullable String given, String name, String consequence)
            throws IOException {
        if (name.equals(given)) {
            return;
        }
        if (given != null) {
            throw unconfirmed(
                    "--confirm '%s' is not the name '%s'".formatted(given, name),
                    "type the name of the cluster that you mean: --confirm " + name);
        }
        note(consequence);
        if (options.noInput || !environment.terminal()) {
            throw unconfirmed(
                    "this needs the name to be confirmed, and nobody can be asked here",
                    "quorate %s --confirm %s".formatted(typed(), name));
        }
        var answer = ask("Type the name of the cluster to go on: ");
        if (answer == null || !answer.strip().equals(name)) {
            throw unconfirmed("declined", "nothing more to do");
        }
    }

    private @Nullable String ask(String prompt) throws IOException {
        err.print(prompt);
        err.flush();
        return environment.input().readLine();
    }

    private static OperatorException unconfirmed(String problem, String remedy) {
        return new OperatorException(
                Failure.UNCONFIRMED,
                ErrorCode.UNCONFIRMED,
                problem,
                "Nothing was changed.",
                remedy);
    }
}

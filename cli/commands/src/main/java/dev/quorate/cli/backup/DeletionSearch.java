package dev.quorate.cli.backup;

import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.KeyBytes;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The options and the output of `backup log --deleted`.
final class DeletionSearch {
    @Option(
            names = "--deleted",
            paramLabel = "PREFIX",
            required = true,
            converter = KeyBytes.Option.class,
            description =
                    "Show only deletions below this prefix, in bursts, with the command that"
                            + " undoes them. Use '' for all keys, \\xNN for a byte.")
    private KeyBytes deleted = new KeyBytes(new byte[0]);

    @Option(
            names = "--at-least",
            paramLabel = "N",
            description = "With --deleted: show only bursts of at least N deletions (default: 1).")
    private long deletionsMin = 1;

    @Option(
            names = "--quiet-period",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description =
                    "With --deleted: end a burst after this long without a deletion (default:"
                            + " 10s).")
    private Duration quietPeriod = Duration.ofSeconds(10);

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "With --deleted: show only the N largest bursts (default: 50).")
    private int limit = 50;

    /// Validates the options, and returns the keys to search.
    KeyScope keys(CommandLine commandLine) {
        if (deletionsMin < 1 || limit < 1) {
            throw new ParameterException(commandLine, "--at-least and --limit must be at least 1");
        }
        return new KeyScope.Prefix(deleted.bytes());
    }

    /// Prints the bursts, and returns the exit code.
    ///
    /// @param options the arguments with which a suggested restore reads the same backups
    int run(
            String cluster,
            KeyHistoryService history,
            HistoryQuery query,
            List<String> options,
            Terminal terminal,
            Format format)
            throws IOException, InterruptedException {
        var searched = new KeyScope.Prefix(deleted.bytes());
        var detector = MassDeletionDetector.listing(searched, quietPeriod, deletionsMin, limit);
        var found = history.findDeletions(query, detector, options, terminal);
        String none = "No deletions found for %s.".formatted(searched.text());
        terminal.print(found, format, _ -> terminal.data(MassDeletionView.table(found), none));
        history.reportEnd(query, found.newest(), terminal);
        if (!format.document()) {
            MassDeletionView.notes(found).forEach(terminal::note);
            terminal.next(MassDeletionView.undo(found, cluster, options));
        }
        return found.gaps().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }
}

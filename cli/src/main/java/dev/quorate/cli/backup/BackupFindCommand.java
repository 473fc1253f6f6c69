package dev.quorate.cli.backup;

import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyBytes;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Finds deletions in the key history.
@Command(
        name = "find",
        description = {
            "Find when keys were deleted and the revision to restore",
            "Deletions of related keys in quick succession are reported as one burst. Exits with"
                    + " code 3 if part of the history is missing."
        },
        footer = {
            "  quorate backup find -c prod --deleted /config/ --since now-2h",
            "  quorate backup find -c prod --deleted / --at-least 100"
        })
public final class BackupFindCommand extends RepositoryCommand {
    @Option(
            names = "--deleted",
            paramLabel = "PREFIX",
            required = true,
            converter = KeyBytes.Option.class,
            description =
                    "Find deleted keys with this prefix. Use '' for all keys, \\xNN for a byte.")
    private KeyBytes deleted = new KeyBytes(new byte[0]);

    @Option(
            names = "--at-least",
            paramLabel = "N",
            description = "Show only bursts of at least N deletions (default: 1).")
    private long deletionsMin = 1;

    @Option(
            names = "--quiet-period",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "End a burst after this long without a deletion (default: 10s).")
    private Duration quietPeriod = Duration.ofSeconds(10);

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Show only the N largest bursts (default: 50).")
    private int limit = 50;

    @Mixin private HistoryOptions history;
    @Mixin private HistoryRangeOptions range;
    @Mixin private IdentityOption identity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (deletionsMin < 1 || limit < 1) {
            throw usageError("--at-least and --limit must be at least 1");
        }
        var keys = new KeyScope.Prefix(deleted.bytes());
        var query = range.query(keys, services().clock().instant(), spec.commandLine());
        var terminal = terminal();
        try (var scope =
                openForReading().choosing(history.choice()).withIdentities(identity.identities())) {
            var detector = new MassDeletionDetector(quietPeriod, deletionsMin, limit, List.of());
            List<String> options =
                    Stream.of(
                                    store.arguments(),
                                    trust.arguments(scope),
                                    history.arguments(),
                                    identity.arguments())
                            .flatMap(List::stream)
                            .toList();
            var found =
                    new KeyHistoryService(scope).findDeletions(query, detector, options, terminal);
            if (output.format.document()) {
                terminal.data(found, output.format);
            } else {
                terminal.data(
                        MassDeletionView.table(found),
                        "No deletions found for %s.".formatted(keys.text()));
            }
            found.newest().map(KeyEventView::historyEnd).ifPresent(terminal::note);
            if (!output.format.document()) {
                MassDeletionView.notes(found).forEach(terminal::note);
                terminal.next(MassDeletionView.undo(found, scope.name(), options));
            }
            return found.gaps().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }
}

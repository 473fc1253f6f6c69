package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Shows the history of keys.
@Command(
        name = "log",
        description = {
            "Show the history of keys, or find when keys were deleted",
            "Includes compacted revisions. Reads the archive, and snapshots where the archive has a"
                + " gap. Missing revisions are marked MISSING and cause exit code 3. Warns if the"
                + " running cluster has later changes. Non-printable bytes are shown as \\xNN."
        },
        footer = {
            "  quorate backup log -c prod --prefix /registry/secrets/ --since now-2h",
            "  quorate backup log -c prod --key /registry/pods/default/web --values -o json",
            "  quorate backup log -c prod --deleted /config/ --since now-2h",
            "  quorate backup log -c prod --deleted / --at-least 100"
        })
public final class BackupLogCommand extends RepositoryCommand {
    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable KeyOptions keys;

    @Option(names = "--values", description = "Include values.")
    private boolean values;

    @Option(names = "--json-lines", description = "Stream one JSON object per line.")
    private boolean lines;

    @ArgGroup(exclusive = false)
    private @Nullable DeletionSearch deletions;

    @Mixin private HistoryOptions history;
    @Mixin private HistoryRangeOptions range;
    @Mixin private IdentityOption identity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (lines) {
            givenOptions().refuse("cannot be used with --json-lines", "--output");
        }
        return deletions == null ? printChanges() : printDeletions(deletions);
    }

    private BackupScope openScope() throws IOException {
        return openForReading().choosing(history.choice()).withIdentities(identity.identities());
    }

    private int printDeletions(DeletionSearch search) throws IOException, InterruptedException {
        if (keys != null || values || lines) {
            throw usageError(
                    "--deleted cannot be used with --prefix, --key, --values or --json-lines");
        }
        KeyScope selected = search.keys(spec.commandLine());
        HistoryQuery query =
                range.query(selected, services().clock().instant(), spec.commandLine());
        try (var scope = openScope()) {
            List<String> options =
                    Stream.of(
                                    store.arguments(),
                                    trust.arguments(scope),
                                    history.arguments(),
                                    identity.arguments())
                            .flatMap(List::stream)
                            .toList();
            return search.run(
                    scope.name(),
                    services().keyHistory(services().openHistory(scope, terminal())),
                    query,
                    options,
                    terminal(),
                    output.format);
        }
    }

    private int printChanges() throws IOException, InterruptedException {
        var selected = keys == null ? KeyScope.all() : keys.scope();
        var query = range.query(selected, services().clock().instant(), spec.commandLine());
        var terminal = terminal();
        try (var scope = openScope()) {
            var view = KeyEventView.of(terminal, output.format, lines, values);
            KeyHistoryService service =
                    services().keyHistory(services().openHistory(scope, terminal()));
            Optional<TimelinePart> newest;
            try {
                newest = service.read(values ? query.withValues() : query, view, terminal);
            } catch (OperatorException | IOException e) {
                if (!view.documentStarted()) {
                    throw e;
                }
                view.end();
                throw new AfterOutputException(e);
            }
            view.end();
            if (view.changes() == 0) {
                terminal.note("No changes found for %s.".formatted(selected.text()));
            }
            service.reportEnd(query, newest, terminal);
            if (view.gaps() > 0) {
                terminal.warning("the history has " + Text.count(view.gaps(), "gap"));
            }
            return view.gaps() > 0 ? ExitCode.WARNINGS : ExitCode.DONE;
        }
    }
}

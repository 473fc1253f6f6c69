package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.app.backup.BackupService;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.option.ContentOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/// Shows the metadata and contents of a backup.
@Command(
        name = "show",
        description = {
            "Show a backup's metadata and contents",
            "Downloads and checks the snapshot to report key counts and sizes by prefix, the"
                    + " largest keys, leases and users. For an encrypted backup without --identity,"
                    + " only the manifest is shown."
        },
        footer = {
            "  quorate backup show latest -c prod",
            "  quorate backup show 20260102T0304 -c prod --depth 3 --top 50"
        })
public final class BackupShowCommand extends RepositoryCommand {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id = "";

    @Mixin private ContentOptions summary;

    @Option(
            names = "--manifest",
            description = "Show only the manifest, without downloading the snapshot.")
    private boolean manifestOnly;

    @Mixin private IdentityOption identity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        summary.validate(spec.commandLine());
        if (manifestOnly) {
            givenOptions().refuse("cannot be used with --manifest", "--depth", "--top");
        }
        var terminal = terminal();
        try (var scope = openForReading().withIdentities(identity.identities())) {
            var service = services().backups(scope);
            var backup = service.find(id);
            Optional<LineageOrigin> origin = service.restoredFrom(backup);
            // The manifest is printed even if the snapshot turns out to be unreadable.
            if (!output.format.document()) {
                boolean withLineage = output.format == Format.WIDE || scope.hasSeveralLineages();
                BackupView.lines(backup, withLineage).forEach(terminal::data);
                origin.map(from -> BackupView.restoredFrom(from, withLineage))
                        .ifPresent(terminal::data);
            }
            Optional<BackupContents> contents;
            try {
                contents =
                        manifestOnly
                                ? Optional.empty()
                                : service.contents(backup, summary.depth, summary.top, terminal);
            } catch (OperatorException e) {
                if (!output.format.document()) {
                    throw e;
                }
                terminal.data(
                        new BackupService.Details(backup, origin, Optional.empty()), output.format);
                throw new AfterOutputException(e);
            }
            terminal.print(
                    new BackupService.Details(backup, origin, contents),
                    output.format,
                    this::printContents);
            suggestAcceptance(scope, backup.source());
            boolean lacksSummary = contents.isEmpty() && isSummaryRequested();
            return backup.trusted() && !lacksSummary ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private boolean isSummaryRequested() {
        return Stream.of("--depth", "--top")
                .anyMatch(spec.commandLine().getParseResult()::hasMatchedOption);
    }

    private void printContents(BackupService.Details details) {
        details.contents()
                .ifPresent(contents ->
                        new ContentView(contents, summary.top).lines().forEach(terminal()::data));
    }
}

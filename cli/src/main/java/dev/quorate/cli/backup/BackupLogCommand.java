package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.RevisionRange;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

@Command(
        name = "log",
        description = {
            "Show what happened to keys, further back than etcd itself remembers: from the archive,"
                    + " and from snapshots where that has a hole.",
            "What is missing is told in its place. Bytes that are no text are written \\xNN."
        },
        footer = {
            "  quorate backup log -c dev --prefix /registry/secrets/ --since now-2h",
            "  quorate backup log -c dev --key /registry/pods/default/web --values -o json"
        })
public final class BackupLogCommand extends BaseCommand {
    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable KeyOptions keys;

    @Mixin private HistoryRangeOptions past;

    @Option(names = "--values", description = "Show values too.")
    private boolean values;

    @Option(
            names = "--lines",
            description = "Print a JSON document a line, for programs that read while it is found.")
    private boolean lines;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var scope = keys == null ? KeyScope.all() : keys.scope();
        var now = app().clock().instant();
        var query = past.query(scope, now, spec.commandLine());
        var terminal = terminal();
        try (var backups =
                        BackupScope.named(app(), option.name, store.address(spec.commandLine()))
                                .openedBy(identity.identities());
                var progress = terminal.transfer()) {
            backups.tellTrust(terminal);
            var history = backups.history(progress);
            var view = KeyEventView.of(terminal, output.format, lines, values);
            try {
                history.read(values ? query.withValues() : query, view);
            } catch (OperatorException | IOException failed) {
                if (!view.document()) {
                    throw failed;
                }
                view.end();
                throw new AfterOutputException(failed);
            }
            progress.close();
            view.end();
            tell(terminal, history, view, scope);
            return view.gaps() > 0 ? ExitCode.WARNINGS : ExitCode.DONE;
        }
    }

    /// What came later may have changed anything.
    static void tellEnd(Terminal terminal, KeyHistory history) {
        history.timeline().chapters().stream()
                .reduce((_, next) -> next)
                .flatMap(newest ->
                        newest.stretches().reversed().stream()
                                .filter(stretch -> !(stretch instanceof RevisionRange.Missing))
                                .findFirst())
                .ifPresent(last ->
                        terminal.note(
                                "known up to revision %d of lineage %s, of %s"
                                        .formatted(
                                                last.last(),
                                                last.lineage(),
                                                Text.time(last.notAfter()))));
    }

    private static void tell(
            Terminal terminal, KeyHistory history, KeyEventView view, KeyScope scope) {
        if (view.changes() == 0) {
            terminal.note("nothing is known to have happened to %s".formatted(scope.text()));
        }
        tellEnd(terminal, history);
        if (view.gaps() > 0) {
            terminal.note(
                    "warning: %d %s of the history, in the places shown"
                            .formatted(
                                    view.gaps(),
                                    view.gaps() == 1 ? "part is missing" : "parts are missing"));
        }
    }
}

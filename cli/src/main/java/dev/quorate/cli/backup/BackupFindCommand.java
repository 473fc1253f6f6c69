package dev.quorate.cli.backup;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyBytes;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;

@Command(
        name = "find",
        description = {
            "Find when keys were deleted, and the last revision before.",
            "Deletions of one group of keys that follow each other shortly are one burst."
        },
        footer = {
            "  quorate backup find -c dev --deleted /registry/pods/ --since now-2h",
            "  quorate backup find -c dev --deleted / --at-least 100"
        })
public final class BackupFindCommand extends BaseCommand {
    @Option(
            names = "--deleted",
            paramLabel = "PREFIX",
            required = true,
            converter = KeyBytes.Option.class,
            description = "Deletions of keys that begin so; \\xNN is a byte, '' means all keys.")
    private KeyBytes deleted = new KeyBytes(new byte[0]);

    @Option(
            names = "--at-least",
            paramLabel = "N",
            description = "Leave out bursts with fewer deletions (default: 1).")
    private long deletionsMin = 1;

    @Option(
            names = "--apart",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "So long without a deletion parts two bursts (default: 10s).")
    private Duration apart = Duration.ofSeconds(10);

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Show only the N bursts with the most deletions (default: 50).")
    private int limit = 50;

    @Mixin private HistoryRangeOptions past;
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (deletionsMin < 1 || limit < 1) {
            throw usageError("--at-least and --limit need at least 1");
        }
        var keys = new KeyScope.Prefix(deleted.bytes());
        var now = app().clock().instant();
        var query = past.query(keys, now, spec.commandLine()).deletions();
        var terminal = terminal();
        try (var scope =
                        BackupScope.named(app(), option.name, store.address(spec.commandLine()))
                                .openedBy(identity.identities());
                var progress = terminal.transfer()) {
            scope.tellTrust(terminal);
            var bursts = new MassDeletionDetector(apart, deletionsMin, limit);
            var history = scope.history(progress);
            history.read(query, bursts);
            progress.close();
            var several = history.timeline().chapters().size() > 1;
            var view =
                    new MassDeletionView(
                            scope.name(),
                            scope.living(),
                            bursts.found(),
                            bursts,
                            several,
                            ShellText.behind(store.arguments())
                                    + ShellText.behind(identity.arguments()));
            if (output.format.document()) {
                terminal.data(view.document(), output.format);
            } else {
                terminal.data(view.table());
                view.notes(keys.text()).forEach(terminal::note);
            }
            BackupLogCommand.tellEnd(terminal, history);
            return bursts.missing().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }
}

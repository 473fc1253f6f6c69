package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.HoldRequest;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.QuietOption;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Takes a backup.
@Command(
        name = "now",
        description = {
            "Take a backup",
            "Takes a snapshot, preferably from a healthy follower, then verifies it, uploads it,"
                + " reads it back and signs it. The backup exists only once its manifest is in the"
                + " store."
        },
        footer = {
            "  quorate backup now",
            "  quorate backup now -c prod --name pre-upgrade --hold 30d",
            "  quorate backup now -c prod --store /mnt/offsite"
        })
public final class BackupNowCommand extends RepositoryChangeCommand {
    @Option(
            names = "--name",
            paramLabel = "NAME",
            description =
                    "Name the backup, and hold it. The name works wherever a backup ID does, as in"
                            + " restore --to-backup and revert --from-backup.")
    private @Nullable String name;

    @Option(
            names = "--hold",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description =
                    "Protect the backup from pruning for this long, such as 30d. With --name alone,"
                            + " the hold lasts until it is released.")
    private @Nullable Duration duration;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to store with the hold.")
    private String reason = "";

    @Mixin private WaitOptions waiting;

    @Mixin private NoEncryptionOption noEncryption;
    @Mixin YesOption yes;
    @Mixin QuietOption quiet;

    @Override
    protected boolean isHarmless() {
        return true;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Optional<HoldRequest> hold = hold();
        var terminal = terminal();
        try (var _ =
                        terminal.interruptible(
                                "No backup was created unless the upload completed. Existing"
                                        + " backups are unchanged.");
                var scope = openForWriting()) {
            IncompleteLifecycle.requireRestored(scope.owner());
            noEncryption.applyTo(scope);
            var service = services().backups(scope);
            var created =
                    hold.isPresent()
                            ? service.create(caller(), waiting.lockTimeout(), terminal, hold.get())
                            : service.create(caller(), waiting.lockTimeout(), terminal);
            var backup = created.backup();
            created.warnings().forEach(terminal::warning);
            created.caveats().forEach(terminal::warning);
            backup.suspicions().forEach(text -> terminal.warning("the backup is suspect: " + text));
            terminal.print(
                    backup,
                    output.format,
                    _ -> BackupView.summary(backup, created.times()).forEach(terminal::data));
            var suspect = backup.source().suspect();
            if (suspect && !backup.source().lostHistory()) {
                suggestOlderBackup(service, scope.name());
            }
            suggestAcceptance(scope, backup.source());
            // Without a daemon, this may be the only command that runs regularly.
            services()
                    .escrows(scope.managerState())
                    .markFormerStores(scope.owner().state())
                    .forEach(problem -> terminal.warning(Text.printable(problem.text())));
            int ofHold = reportMissed(created.missedHold());
            return suspect || !created.warnings().isEmpty() ? ExitCode.WARNINGS : ofHold;
        }
    }

    private Optional<HoldRequest> hold() {
        if (name == null && duration == null) {
            givenOptions().refuse("requires --name or --hold", "--reason");
            return Optional.empty();
        }
        return Optional.of(
                new HoldRequest(Optional.ofNullable(name), reason, Optional.ofNullable(duration)));
    }

    private void suggestOlderBackup(BackupService service, String cluster) {
        terminal().note("Older backups are kept while the newest is suspect.");
        try {
            service.latestGood().ifPresent(good -> suggestRestore(cluster, good.id().toString()));
        } catch (OperatorException | IOException unreachable) {
            suggest(Subcommand.BACKUP_LIST.on(cluster));
        }
    }
}

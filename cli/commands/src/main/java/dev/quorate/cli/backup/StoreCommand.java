package dev.quorate.cli.backup;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupHolds;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.Optional;

/// The base class of commands that work on the backups of one cluster in a store.
abstract class StoreCommand extends BaseCommand {
    static final String ID_HELP = "Backup ID, a unique prefix of it, a name, or latest.";

    @Mixin ClusterOption option;
    @Mixin StoreOptions store;
    @Mixin OutputOptions output;

    /// Suggests a command for the same store.
    final void suggest(Remedy command) {
        terminal().next(forSameStore(command));
    }

    /// Suggests a restore of a backup. The plan prints the complete command, with a destination.
    final void suggestRestore(String cluster, String id) {
        suggest(Subcommand.RESTORE_PLAN.on(cluster).with("--to-backup", id));
    }

    /// Suggests accepting a suspect backup, if that is possible. A lost history is better restored.
    final void suggestAcceptance(BackupScope scope, Backup backup) throws IOException {
        if (!scope.isConfiguredStore()) {
            return;
        }
        if (backup.lostHistory()) {
            terminal()
                    .next(
                            HistoryLedger.restoreAfterLoss(scope.cluster().orElseThrow())
                                    .or(backup.acceptLoss()));
        } else {
            backup.acceptLoss().ifAny().ifPresent(terminal()::next);
        }
    }

    /// Warns if the other store of the spec lacks the change of a hold, and returns the exit code.
    final int reportMissed(Optional<BackupHolds.Missed> missed) {
        if (missed.isEmpty()) {
            return ExitCode.DONE;
        }
        terminal().warning(Text.printable(missed.get().problem()));
        terminal().next(missed.get().remedy());
        return ExitCode.WARNINGS;
    }

    /// Warns that the result lacks objects that the store did not return.
    final void warnOf(UnreadObjects unread) {
        if (unread.any()) {
            terminal().warning("the result is incomplete: " + unread.text());
            terminal().next(unread.remedy());
        }
    }
}

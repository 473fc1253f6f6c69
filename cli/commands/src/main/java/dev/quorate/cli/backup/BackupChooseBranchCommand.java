package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.WindowInfo;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.List;

/// Implements `quorate backup choose-branch`.
@Command(
        name = "choose-branch",
        description = {
            "Choose the cluster's history after its backups have forked",
            "Records the choice in the backup store. Restores and retention then use this branch."
                + " The other branches are never pruned, and stay restorable with --branch. Run the"
                + " command again to change the choice."
        },
        footer = {"  quorate backup choose-branch 5c1e0f3a9b7d2468-3fa41c07 -c prod"})
public final class BackupChooseBranchCommand extends RepositoryChangeCommand {
    @Parameters(paramLabel = "BRANCH", description = "Branch ID, as backup status shows it.")
    private String branch = "";

    @Mixin private ConfirmOptions confirm;

    private record Result(boolean dryRun, String chosen, List<String> abandoned) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var scope = openForWriting()) {
            var service = services().backups(scope);
            var choice = service.planChoice(branch, caller());
            terminal.note("Use      " + describe(choice.chosen()));
            choice.abandoned().forEach(other -> terminal.note("Abandon  " + describe(other)));
            if (choice.chosen().unconfirmed()) {
                terminal.warning(
                        "this branch has no past, so restoring an earlier point will need"
                                + " --branch");
            }
            if (!confirm.dryRun) {
                terminal.confirm(confirm, "Use this branch for restores and retention");
                service.choose(choice);
                services().inventory(scope.owner()).refresh(scope.address(), terminal);
            }
            var result =
                    new Result(
                            confirm.dryRun,
                            branch,
                            choice.abandoned().stream().map(WindowInfo.BranchInfo::id).toList());
            var text =
                    confirm.dryRun
                            ? "Nothing was changed."
                            : "Branch %s is chosen. Stop every other writer, and take away its access to the store."
                                    .formatted(branch);
            terminal.print(result, output.format, _ -> terminal.data(text));
            return ExitCode.DONE;
        }
    }

    private static String describe(WindowInfo.BranchInfo branch) {
        return "%s%s: revision %d at %s, written by %s"
                .formatted(
                        branch.id(),
                        branch.own() ? " (this manager)" : "",
                        branch.lastRevision(),
                        Text.time(branch.until()),
                        branch.writer());
    }
}

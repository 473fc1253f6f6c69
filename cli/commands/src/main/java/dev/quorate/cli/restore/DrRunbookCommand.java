package dev.quorate.cli.restore;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

/// Implements `quorate dr runbook`.
@Command(
        name = "runbook",
        description = {
            "Generate a disaster recovery runbook for a cluster",
            "The runbook is a Markdown page with the commands to recover from a failed member, lost"
                + " quorum, deleted data, a lost manager and total loss. Store a copy on another"
                + " machine. The command also works while the cluster is down. If the backup store"
                + " is unreachable, it omits the backup details and exits with code 3."
        },
        footer = {
            "  quorate dr runbook -c prod",
            "  quorate dr runbook -c prod --to-file prod-runbook.md"
        })
public final class DrRunbookCommand extends BaseCommand {
    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Write the runbook to this file. Replaces only an earlier runbook.")
    private @Nullable Path file;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().runbooks();
        var runbook =
                service.generate(option.name, store.choice(spec.commandLine()), store.arguments());
        runbook.storeProblem()
                .ifPresent(problem ->
                        terminal.warning("the runbook has no backup details: " + problem));
        if (file == null) {
            runbook.lines().forEach(terminal::data);
        } else {
            service.write(runbook, file);
            terminal.data("Wrote the runbook to " + file);
        }
        return runbook.storeProblem().isPresent() ? ExitCode.WARNINGS : ExitCode.DONE;
    }
}

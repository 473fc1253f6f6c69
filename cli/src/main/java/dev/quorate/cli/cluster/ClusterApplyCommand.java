package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.FlagDrift;
import dev.quorate.app.cluster.SpecChange;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.plan.model.Intent;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

@Command(
        name = "apply",
        description = {
            "Make a cluster what its specification says: start, replace what is lost, scale.",
            "After a power cut this brings everything back. Exit code 3 when members have to be"
                    + " restarted to run with changed flags."
        },
        footer = "  quorate cluster apply -c dev")
public final class ClusterApplyCommand extends BaseCommand {
    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "A changed specification (default: the one that is kept).")
    private @Nullable Path file;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var wanted =
                    file == null ? cluster.spec() : SpecChange.read(app(), terminal, cluster, file);
            var command = "cluster apply -c " + cluster.name();
            var code =
                    new ClusterOperation(
                                    app(),
                                    terminal,
                                    cluster,
                                    new Intent.Reconcile(),
                                    wanted,
                                    command)
                            .run(change, output, () -> terminal.confirm(change, "Go on"));
            var flags = FlagDrift.warn(terminal, cluster, wanted);
            return code == ExitCode.DONE && !change.dryRun ? flags : code;
        }
    }
}

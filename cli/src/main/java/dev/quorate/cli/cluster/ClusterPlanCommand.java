package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.FlagDrift;
import dev.quorate.app.cluster.SpecChange;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.Intent;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

@Command(
        name = "plan",
        description = "Show what `cluster apply` would do, step by step. Changes nothing.",
        footer = "  quorate cluster plan -c dev -f changed.yaml")
public final class ClusterPlanCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "A changed specification (default: the one that is kept).")
    private @Nullable Path file;

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).name)) {
            var wanted =
                    file == null ? cluster.spec() : SpecChange.read(app(), terminal, cluster, file);
            var code =
                    new ClusterOperation(
                                    app(),
                                    terminal,
                                    cluster,
                                    new Intent.Reconcile(),
                                    wanted,
                                    "cluster apply -c " + cluster.name())
                            .show(output);
            FlagDrift.warn(terminal, cluster, wanted);
            return code;
        }
    }
}

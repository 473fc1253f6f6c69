package dev.quorate.cli.cluster;

import dev.quorate.app.Clusters;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Implements `quorate cluster plan`.
@Command(
        name = "plan",
        description = {
            "Show the spec changes and steps that `cluster apply` would make",
            "Changes nothing. Exits with code 0 whether or not there are steps to take."
        },
        footer = {"  quorate cluster plan prod", "  quorate cluster plan prod -f prod.yaml"})
public final class ClusterPlanCommand extends BaseCommand {

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Cluster name (same as -c).")
    private @Nullable String name;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Changed spec to plan for (default: the stored spec).")
    private @Nullable Path file;

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().clusterChanges();
        try (var cluster = clusters().open(option.or(name).name)) {
            if (!cluster.can(Capability.PROVISION)) {
                var dryRun = new ChangeOptions();
                dryRun.dryRun = true;
                return new AdoptionFlow(
                                services().adoption(), terminal, dryRun, output.format, caller())
                        .apply(cluster, file, List.of(), null);
            }
            Clusters.requireNotDestroyed(cluster);
            var plan = service.planApply(cluster, file, List.of(), terminal);
            PlanView.printDryRun(terminal, plan, output.format);
            if (plan.preview().end() instanceof Refuse refuse) {
                terminal.next(refuse.remedy());
            }
            ClusterApplyCommand.printDrift(terminal, cluster.name(), service.flagDrift(plan));
        }
        return ExitCode.DONE;
    }
}

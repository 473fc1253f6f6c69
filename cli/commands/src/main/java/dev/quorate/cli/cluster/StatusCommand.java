package dev.quorate.cli.cluster;

import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;

/// Implements `quorate status`.
@Command(
        name = "status",
        description = {
            "Show the status of the only cluster, or list all clusters",
            "The exit code is that of `cluster status`, and the highest one if there are several"
                + " clusters. In scripts, use `cluster status` or `cluster list`, whose output does"
                + " not depend on the number of clusters."
        },
        footer = {"  quorate status", "  quorate status -c prod"})
public final class StatusCommand extends BaseCommand {
    @Mixin private ClusterArgument option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (option.name() == null && clusters().names().size() > 1) {
            List<ClusterSummary> all = services().status().list(false, terminal());
            ClusterListCommand.print(terminal(), all, output.format);
            return all.stream().mapToInt(each -> ExitCode.of(each.health())).max().orElseThrow();
        }
        var status = services().status().statusWithPods(option.name(), Cluster.STATUS_TIMEOUT);
        terminal()
                .print(
                        status,
                        output.format,
                        _ ->
                                ClusterStatusCommand.print(
                                        terminal(), environment(), status, output.format));
        return ExitCode.of(status.health());
    }
}

package dev.quorate.cli.cluster;

import dev.quorate.app.ResultJson;
import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `cluster list`.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List all clusters and their health",
            "Exits with code 3 if the files of a cluster in the state directory cannot be read."
        },
        footer = {"  quorate cluster list", "  quorate cluster list --all -o json"})
public final class ClusterListCommand extends BaseCommand {
    @Option(names = "--all", description = "Include destroyed clusters")
    private boolean all;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var clusters = services().status().list(all, terminal());
        terminal().print(new ResultJson.Items<>(clusters), output.format, this::printText);
        return clusters.stream().allMatch(ClusterSummary::readable)
                ? ExitCode.DONE
                : ExitCode.WARNINGS;
    }

    private void printText(ResultJson.Items<ClusterSummary> clusters) {
        var table = new Table("NAME", "STATUS", "MEMBERS", "VERSION", "REVISION");
        for (var cluster : clusters.items()) {
            table.row(
                    cluster.name(),
                    cluster.status(),
                    cluster.members().map(Object::toString).orElse(""),
                    cluster.etcdVersion().orElse(cluster.readable() ? "unknown" : ""),
                    cluster.revision().map(Object::toString).orElse(""));
        }
        terminal().data(table, "No clusters found.");
    }
}

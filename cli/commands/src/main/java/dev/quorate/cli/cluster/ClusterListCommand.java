package dev.quorate.cli.cluster;

import dev.quorate.app.ResultJson;
import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.app.status.model.Statement.Topic;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.control.ClusterRegistry;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;

/// Implements `cluster list`.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List all clusters with their health, backups and drills",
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
        print(terminal(), clusters, output.format);
        if (clusters.isEmpty() && !output.format.document()) {
            terminal().next(ClusterRegistry.FIRST_STEPS);
        }
        return clusters.stream().allMatch(ClusterSummary::readable)
                ? ExitCode.DONE
                : ExitCode.WARNINGS;
    }

    static void print(Terminal terminal, List<ClusterSummary> clusters, Format format) {
        terminal.print(
                new ResultJson.Items<>(clusters), format, _ -> printText(terminal, clusters));
    }

    private static void printText(Terminal terminal, List<ClusterSummary> clusters) {
        var table =
                new Table(
                        "NAME",
                        "STATUS",
                        "MEMBERS",
                        "VERSION",
                        "REVISION",
                        "LAST BACKUP",
                        "RPO",
                        "LAST DRILL",
                        "QUOTA");
        for (var cluster : clusters) {
            table.row(
                    cluster.name(),
                    cluster.status(),
                    cluster.members().map(Object::toString).orElse(""),
                    cluster.etcdVersion().orElse(cluster.readable() ? "unknown" : ""),
                    cluster.revision().map(Object::toString).orElse(""),
                    cluster.cell(Topic.BACKUPS),
                    cluster.cell(Topic.RPO),
                    drill(cluster),
                    cluster.quotaUsedPercent().map(percent -> percent + "%").orElse(""));
        }
        terminal.data(table, "No clusters found.");
    }

    private static String drill(ClusterSummary cluster) {
        String result = cluster.cell(Topic.DRILL);
        if (cluster.lastDrill().isEmpty()) {
            return result;
        }
        var backups = cluster.source().orElseThrow().protection();
        return result + " " + backups.ago(cluster.lastDrill().get().at());
    }
}

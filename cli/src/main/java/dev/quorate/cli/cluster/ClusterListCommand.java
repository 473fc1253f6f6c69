package dev.quorate.cli.cluster;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.status.Health;
import dev.quorate.app.status.StatusService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.state.ClusterRecord.State;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

@Command(
        name = "list",
        aliases = "ls",
        description = "List the clusters of this home and how they are.",
        footer = "  quorate cluster list")
public final class ClusterListCommand extends BaseCommand {
    @Option(names = "--all", description = "Destroyed clusters too: their record is kept.")
    private boolean all;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var home = app().stateDirectory();
        var exit = ExitCode.DONE;
        var table = new Table("NAME", "HEALTH", "MEMBERS", "VERSION", "REVISION");
        var items = new ArrayList<Document>();
        for (var name : home.clusters()) {
            try (var cluster = app().clusters().open(name)) {
                var state = cluster.record().state();
                if (state == State.DESTROYED) {
                    if (all) {
                        add(
                                table,
                                items,
                                name,
                                "DESTROYED",
                                0,
                                cluster.spec().version().toString(),
                                0);
                    }
                    continue;
                }
                var status = StatusService.of(cluster, Duration.ofSeconds(1));
                add(
                        table,
                        items,
                        name,
                        state == State.ACTIVE ? status.health().name() : state.name(),
                        status.view().members().size(),
                        cluster.spec().version().toString(),
                        status.view().revision());
            } catch (OperatorException | IOException unreadable) {
                // The others are wanted all the more then.
                warn(terminal, name, unreadable);
                table.row(name, Health.UNKNOWN.name(), "", "", "");
                items.add(unknown(name));
                exit = ExitCode.WARNINGS;
            }
        }
        if (output.format.document()) {
            terminal.data(Document.items(items), output.format);
        } else {
            terminal.data(table);
        }
        return exit;
    }

    /// Says why the records of a cluster cannot be read.
    public static void warn(Terminal terminal, String name, Exception unreadable) {
        var failure = Errors.explain(unreadable);
        terminal.note(
                "warning: %s: %s; %s"
                        .formatted(
                                name,
                                Text.printable(failure.problem().replace("\n", "; ")),
                                failure.remedy()));
    }

    private static Document unknown(String name) {
        return new Document()
                .with("name", name)
                .with("health", Health.UNKNOWN.name())
                .with("members", null)
                .with("version", null)
                .with("revision", null);
    }

    private static void add(
            Table table,
            List<Document> items,
            String name,
            String health,
            int members,
            String version,
            long revision) {
        table.row(name, health, Integer.toString(members), version, Long.toString(revision));
        items.add(
                new Document()
                        .with("name", name)
                        .with("health", health)
                        .with("members", members)
                        .with("version", version)
                        .with("revision", revision));
    }
}

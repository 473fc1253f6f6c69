package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterRecord.State;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "destroy",
        description = {
            "End a cluster: stop its members and set their data aside.",
            "Nothing is deleted: see `quorate member quarantine list`."
        },
        footer = "  quorate cluster destroy dev --confirm dev")
public final class ClusterDestroyCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Option(names = "--confirm", paramLabel = "NAME", description = "The cluster's name once more.")
    private @Nullable String confirm;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).required())) {
            var record = cluster.record();
            if (record.state() == State.DESTROYED) {
                return already(cluster, terminal);
            }
            ClusterOperation.prepare(terminal, cluster, change);
            var destroying =
                    new ClusterOperation(
                            app(),
                            terminal,
                            cluster,
                            new Intent.Destroy(),
                            cluster.spec(),
                            "cluster destroy " + cluster.name());
            var code =
                    destroying.run(
                            change,
                            output,
                            () ->
                                    terminal.confirmByName(
                                            change,
                                            confirm,
                                            cluster.name(),
                                            "This ends cluster %s. Its clients lose it; its data is set aside, not deleted."
                                                    .formatted(cluster.name())));
            if (code == ExitCode.DONE && !change.dryRun) {
                cluster.state().write(record.in(State.DESTROYED));
                if (record.state() == State.BOOTSTRAPPING) {
                    cluster.state().giveUp();
                }
                terminal.note(
                        "The data is kept: quorate member quarantine list -c " + cluster.name());
            }
            return code;
        }
    }

    private int already(Cluster cluster, Terminal terminal) {
        var result = "destroyed already";
        if (output.format.document()) {
            terminal.data(
                    new Document()
                            .with("operation", null)
                            .with("cluster", cluster.name())
                            .with("result", result),
                    output.format);
        } else {
            terminal.data("%s is %s".formatted(cluster.name(), result));
        }
        return ExitCode.DONE;
    }
}

package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.PauseRequest;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "resume",
        description = "Tell the daemon to go on with a cluster that was paused.",
        footer = "  quorate cluster resume dev")
public final class ClusterResumeCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Why; kept in the history.")
    private String reason = "";

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).required())) {
            return new PauseRequest(
                            app(),
                            terminal,
                            cluster,
                            "resume",
                            "resume what is done unasked",
                            reason)
                    .give(
                            change,
                            output,
                            orders -> new Suspensions(Optional.empty(), orders.maintenance()));
        }
    }
}

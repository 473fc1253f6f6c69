package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.PauseRequest;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "pause",
        description =
                "Tell the daemon to leave the members of a cluster alone until it is resumed.",
        footer = "  quorate cluster pause dev --reason 'moving the racks'")
public final class ClusterPauseCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            required = true,
            description = "Why; shown by status and kept in the history.")
    private String reason = "";

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).required())) {
            var instruction =
                    new PauseRequest(
                            app(),
                            terminal,
                            cluster,
                            "pause",
                            "pause what is done unasked",
                            reason);
            var pause = new Pause(reason, caller().user(), instruction.now());
            return instruction.give(
                    change,
                    output,
                    orders -> new Suspensions(Optional.of(pause), orders.maintenance()));
        }
    }
}

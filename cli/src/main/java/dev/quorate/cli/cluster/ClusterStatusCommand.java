package dev.quorate.cli.cluster;

import dev.quorate.app.status.StatusService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Format;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;

@Command(
        name = "status",
        description = {
            "Show a cluster as it is now: health, quorum, members.",
            "Works without a quorum. Exit code 0 healthy, 3 degraded, 4 no quorum or an objective"
                    + " missed, 10 nobody answers."
        },
        footer = "  quorate cluster status -c dev -o json")
public final class ClusterStatusCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "How long one member may take to answer (default: 1500ms).")
    private Duration deadline = Duration.ofMillis(1500);

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).name)) {
            var status = StatusService.of(cluster, deadline);
            if (output.format.document()) {
                terminal.data(status.document(), output.format);
            } else {
                status.headline(cluster.spec().version().toString()).forEach(terminal::data);
                terminal.data("");
                terminal.data(status.table(output.format == Format.WIDE));
                status.troubles().forEach(terminal::note);
                if (status.late()) {
                    terminal.note(
                            "UNRESPONSIVE, SLOW: no read through the quorum within %dms; for a busy machine there is --deadline 10s"
                                    .formatted(deadline.toMillis()));
                }
                status.next().ifPresent(next -> terminal.note("next:  " + next));
            }
            return status.exitCode();
        }
    }
}

package dev.quorate.cli.schedule;

import dev.quorate.OperatorException;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.schedule.ScheduleRunner;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.ScheduleArgument;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Objects;

@Command(
        name = "run",
        description = {
            "Do now what a schedule does, and remember it as one of its runs.",
            "No daemon is needed for it. What was due before is done with it."
        },
        footer = "  quorate backup schedule run verification -c dev")
public final class ScheduleRunCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = ScheduleArgument.NAMES + ".")
    private String name = "";

    @Mixin private ClusterOption option;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var environment = environment();
        try (var cluster = app().open(option.required())) {
            var kind = ScheduleArgument.of(cluster, name).kind();
            var works =
                    Jobs.of(
                            app(),
                            version -> app().binaries(version, terminal),
                            AgeIdentities.NONE);
            var run =
                    new ScheduleRunner(
                                    cluster,
                                    kind,
                                    Objects.requireNonNull(works.byKind().get(kind)),
                                    caller().user(),
                                    environment.clock())
                            .runNow(waiting.patience());
            try {
                works.survey(cluster);
            } catch (OperatorException | IOException unanswered) {
                // That takes nothing from what was done.
                terminal.note("warning: the store was not surveyed: " + unanswered.getMessage());
            }
            if (output.format.document()) {
                terminal.data(
                        new Document()
                                .with("cluster", cluster.name())
                                .with("schedule", run.kind())
                                .with("run", ScheduleView.run(run)),
                        output.format);
            } else {
                terminal.data("%s %s: %s".formatted(run.kind(), run.result(), run.note()));
                if (!run.remedy().isEmpty()) {
                    terminal.note("next:  " + run.remedy());
                }
            }
            return run.result().equals("done") ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }
}

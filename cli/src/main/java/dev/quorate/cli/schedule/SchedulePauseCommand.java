package dev.quorate.cli.schedule;

import dev.quorate.backup.schedule.SchedulePause.Pause;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.ScheduleArgument;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "pause",
        description = {
            "Tell the daemon to leave out one schedule until it is resumed.",
            "What is being done goes on to its end; what is due meanwhile is not made up later."
        },
        footer = "  quorate backup schedule pause retention --reason 'audit' -c dev")
public final class SchedulePauseCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = ScheduleArgument.NAMES + ".")
    private String name = "";

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            required = true,
            description = "Why; shown by the list of schedules.")
    private String reason = "";

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var cluster = app().open(option.required());
                var _ = app().stateDirectory().lock()) {
            var schedule = ScheduleArgument.of(cluster, name);
            var pause = new Pause(caller().user(), reason, app().clock().instant());
            new ScheduleRecords(cluster.state())
                    .write(schedule.kind(), schedule.order().paused(pause));
            if (output.format.document()) {
                terminal.data(
                        new Document()
                                .with("cluster", cluster.name())
                                .with("schedule", schedule.kind().text())
                                .with("paused", true),
                        output.format);
            } else {
                terminal.data(
                        "%s of %s is paused".formatted(schedule.kind().text(), cluster.name()));
                terminal.note(
                        "next:  quorate backup schedule resume %s -c %s"
                                .formatted(schedule.kind().text(), cluster.name()));
            }
            return ExitCode.DONE;
        }
    }
}

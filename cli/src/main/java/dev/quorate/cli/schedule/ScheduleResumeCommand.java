package dev.quorate.cli.schedule;

import dev.quorate.Text;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.ScheduleArgument;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Instant;

@Command(
        name = "resume",
        description = "Tell the daemon to go on with a schedule that was paused.",
        footer = "  quorate backup schedule resume retention -c dev")
public final class ScheduleResumeCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = ScheduleArgument.NAMES + ".")
    private String name = "";

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var cluster = app().open(option.required());
                var _ = app().stateDirectory().lock()) {
            var schedule = ScheduleArgument.of(cluster, name);
            var paused = schedule.order().pause().isPresent();
            var now = app().clock().instant();
            if (paused) {
                new ScheduleRecords(cluster.state())
                        .write(schedule.kind(), schedule.order().resumed(now));
            }
            var next = schedule.timetable().nextAfter(now);
            if (output.format.document()) {
                terminal.data(
                        new Document()
                                .with("cluster", cluster.name())
                                .with("schedule", schedule.kind().text())
                                .with("paused", false)
                                .with("next", next.map(Instant::toString).orElse(null)),
                        output.format);
            } else {
                terminal.data(
                        "%s of %s %s%s"
                                .formatted(
                                        schedule.kind().text(),
                                        cluster.name(),
                                        paused ? "goes on" : "was not paused",
                                        next.map(at -> ", next at " + Text.time(at)).orElse("")));
            }
            return ExitCode.DONE;
        }
    }
}

package dev.quorate.cli.schedule;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `backup schedule` commands.
@Command(
        name = "schedule",
        description =
                "Manage scheduled snapshots, retention, verification, drills and defragmentation",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate backup schedule list -c prod",
            "  quorate backup schedule run verification -c prod"
        })
public final class ScheduleCommand extends CommandGroup {
    static final String NAME_HELP = "Schedule: snapshot, retention, verification, drill or defrag.";
}

package dev.quorate.cli.schedule;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "schedule",
        description = "What the daemon does for backups by the clock.",
        footerHeading = "%nExample:%n",
        footer = "  quorate backup schedule list -c dev",
        mixinStandardHelpOptions = true)
public final class ScheduleCommand extends CommandGroup {}

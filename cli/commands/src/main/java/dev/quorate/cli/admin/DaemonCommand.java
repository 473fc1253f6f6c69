package dev.quorate.cli.admin;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `daemon` commands.
@Command(
        name = "daemon",
        description = "Run monitoring, automatic repair and scheduled backups",
        footerHeading = "%nExamples:%n",
        footer = {"  quorate daemon install", "  quorate daemon run", "  quorate daemon status"})
public final class DaemonCommand extends CommandGroup {}

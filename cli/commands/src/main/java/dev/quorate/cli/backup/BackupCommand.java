package dev.quorate.cli.backup;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `backup` commands.
@Command(
        name = "backup",
        description = "Create, inspect, verify and prune backups",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate backup now -c prod",
            "  quorate backup list -c prod",
            "  quorate backup status -c prod"
        })
public final class BackupCommand extends CommandGroup {}

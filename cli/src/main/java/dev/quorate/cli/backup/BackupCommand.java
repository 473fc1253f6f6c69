package dev.quorate.cli.backup;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "backup",
        description = "Take backups, look at them, and remove what newer ones make unnecessary.",
        footerHeading = "%nExample:%n",
        footer = "  quorate backup now -c dev",
        mixinStandardHelpOptions = true)
public final class BackupCommand extends CommandGroup {}

package dev.quorate.cli.backup;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "archive",
        description = "The archive of all changes, between the snapshots and after them.",
        footerHeading = "%nExample:%n",
        footer = "  quorate backup archive status -c dev",
        mixinStandardHelpOptions = true)
public final class ArchiveCommand extends CommandGroup {}

package dev.quorate.cli.backup;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `backup archive` commands.
@Command(
        name = "archive",
        description = "Inspect the continuous archive of changes",
        footerHeading = "%nExamples:%n",
        footer = "  quorate backup archive status -c prod",
        mixinStandardHelpOptions = true)
public final class ArchiveCommand extends CommandGroup {}

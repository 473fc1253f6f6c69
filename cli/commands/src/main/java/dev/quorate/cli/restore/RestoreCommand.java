package dev.quorate.cli.restore;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the restore commands.
@Command(
        name = "restore",
        description = "Restore a backup or a point in time",
        footerHeading = "%nExample:%n",
        footer = "  quorate restore plan -c prod --latest --as prod-new --local 3")
public final class RestoreCommand extends CommandGroup {}

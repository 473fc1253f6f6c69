package dev.quorate.cli.restore;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the disaster recovery commands.
@Command(
        name = "dr",
        description =
                "Recover quorum or the manager, rescue data, run drills and generate runbooks",
        footerHeading = "%nExample:%n",
        footer = "  quorate dr drill -c prod")
public final class DrCommand extends CommandGroup {}

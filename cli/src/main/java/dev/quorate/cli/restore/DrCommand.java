package dev.quorate.cli.restore;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "dr",
        description = "Prepare for the worst, and know how long it takes.",
        footerHeading = "%nExample:%n",
        footer = "  quorate dr drill -c dev",
        mixinStandardHelpOptions = true)
public final class DrCommand extends CommandGroup {}

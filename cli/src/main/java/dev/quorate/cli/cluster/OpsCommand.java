package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "ops",
        description = "Operations: what is under way, what was interrupted, what was done.",
        footerHeading = "%nExample:%n",
        footer = "  quorate ops list",
        mixinStandardHelpOptions = true)
public final class OpsCommand extends CommandGroup {}

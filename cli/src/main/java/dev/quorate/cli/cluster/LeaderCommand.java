package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "leader",
        description = "The leadership of a cluster.",
        footerHeading = "%nExample:%n",
        footer = "  quorate cluster leader move -c dev",
        mixinStandardHelpOptions = true)
public final class LeaderCommand extends CommandGroup {}

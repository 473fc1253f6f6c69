package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        description = "Create, look at, change and end clusters.",
        footerHeading = "%nExample:%n",
        footer = "  quorate cluster create dev --local 3",
        mixinStandardHelpOptions = true)
public final class ClusterCommand extends CommandGroup {}

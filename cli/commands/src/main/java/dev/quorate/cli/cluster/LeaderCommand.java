package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `quorate cluster leader` commands.
@Command(
        name = "leader",
        description = "Manage the leader of a cluster",
        footerHeading = "%nExample:%n",
        footer = "  quorate cluster leader move -c prod")
public final class LeaderCommand extends CommandGroup {}

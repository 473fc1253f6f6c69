package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `quorate ops` commands.
@Command(
        name = "ops",
        description = "List, inspect and resume operations",
        footerHeading = "%nExample:%n",
        footer = "  quorate ops list")
public final class OpsCommand extends CommandGroup {}

package dev.quorate.cli.admin;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "daemon",
        description = "Watch over all clusters, and heal unasked what is safe to heal.",
        footerHeading = "%nExample:%n",
        footer = "  quorate daemon run",
        mixinStandardHelpOptions = true)
public final class DaemonCommand extends CommandGroup {}

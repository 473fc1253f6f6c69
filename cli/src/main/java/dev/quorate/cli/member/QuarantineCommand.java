package dev.quorate.cli.member;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "quarantine",
        description = "Data of members that was set aside instead of being deleted.",
        footerHeading = "%nExample:%n",
        footer = "  quorate member quarantine list -c dev",
        mixinStandardHelpOptions = true)
public final class QuarantineCommand extends CommandGroup {}

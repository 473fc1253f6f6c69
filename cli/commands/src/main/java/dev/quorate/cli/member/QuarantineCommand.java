package dev.quorate.cli.member;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `quorate member quarantine` commands.
@Command(
        name = "quarantine",
        description = "List and delete the data of removed members",
        footerHeading = "%nExample:%n",
        footer = "  quorate member quarantine list -c prod")
public final class QuarantineCommand extends CommandGroup {}

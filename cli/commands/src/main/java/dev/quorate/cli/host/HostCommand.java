package dev.quorate.cli.host;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the commands that prepare servers.
@Command(
        name = "host",
        description = "Trust the SSH keys of servers",
        footerHeading = "%nExamples:%n",
        footer = "  quorate host trust -f prod.yaml")
public final class HostCommand extends CommandGroup {}

package dev.quorate.cli.host;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the commands that prepare servers.
@Command(
        name = "host",
        description = "Trust and check servers",
        footerHeading = "%nExamples:%n",
        footer = {"  quorate host trust -f prod.yaml", "  quorate host check -f prod.yaml"},
        mixinStandardHelpOptions = true)
public final class HostCommand extends CommandGroup {}

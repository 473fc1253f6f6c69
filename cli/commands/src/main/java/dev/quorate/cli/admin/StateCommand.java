package dev.quorate.cli.admin;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the commands for Quorate's own state.
@Command(
        name = "state",
        description = "Move Quorate's own state between files and etcd",
        footerHeading = "%nExamples:%n",
        footer = "  quorate state migrate --to etcd://192.0.2.21:2379/quorate")
public final class StateCommand extends CommandGroup {}

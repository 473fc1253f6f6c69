package dev.quorate.cli.admin;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the commands that manage etcd binaries.
@Command(
        name = "etcd",
        description = "List and install etcd binaries",
        footerHeading = "%nExamples:%n",
        footer = {"  quorate etcd list", "  quorate etcd install 3.6.18"})
public final class EtcdCommand extends CommandGroup {}

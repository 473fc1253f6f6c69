package dev.quorate.cli.admin;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "etcd",
        description = "The binaries of etcd on this machine.",
        footerHeading = "%nExample:%n",
        footer = "  quorate etcd list",
        mixinStandardHelpOptions = true)
public final class EtcdCommand extends CommandGroup {}

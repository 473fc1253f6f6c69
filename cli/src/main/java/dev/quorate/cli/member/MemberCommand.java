package dev.quorate.cli.member;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "member",
        description = "Look at and change single members.",
        footerHeading = "%nExample:%n",
        footer = "  quorate member list -c dev",
        mixinStandardHelpOptions = true)
public final class MemberCommand extends CommandGroup {}

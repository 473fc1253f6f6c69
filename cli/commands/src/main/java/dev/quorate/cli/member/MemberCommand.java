package dev.quorate.cli.member;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `quorate member` commands.
@Command(
        name = "member",
        description = "Inspect and change individual members",
        footerHeading = "%nExamples:%n",
        footer = {"  quorate member list -c prod", "  quorate member replace prod-2 -c prod"})
public final class MemberCommand extends CommandGroup {}

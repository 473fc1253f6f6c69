package dev.quorate.cli.certs;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

@Command(
        name = "certs",
        description = "Look at certificates, renew them, issue further ones.",
        footerHeading = "%nExample:%n",
        footer = "  quorate certs status -c dev",
        mixinStandardHelpOptions = true)
public final class CertsCommand extends CommandGroup {}

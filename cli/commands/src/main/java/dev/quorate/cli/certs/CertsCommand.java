package dev.quorate.cli.certs;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the certificate commands.
@Command(
        name = "certs",
        description = "Inspect, renew and issue TLS certificates",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate certs status -c prod",
            "  quorate certs issue app -c prod --to-dir /etc/app/etcd"
        })
public final class CertsCommand extends CommandGroup {}

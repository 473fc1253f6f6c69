package dev.quorate.cli.cluster;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `quorate cluster` commands.
@Command(
        name = "cluster",
        description = "Adopt, create, inspect, change and destroy clusters",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate cluster adopt -c prod --discover --store /srv/backups",
            "  quorate cluster create -c dev --local 3",
            "  quorate cluster status -c prod"
        })
public final class ClusterCommand extends CommandGroup {}

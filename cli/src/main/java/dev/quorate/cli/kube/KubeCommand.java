package dev.quorate.cli.kube;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `kube` commands.
@Command(
        name = "kube",
        description = "Read and recover Kubernetes objects from backups",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate kube list -c prod -n shop --to-time now-1h",
            "  quorate kube get deployment/web -c prod -n shop --to-time now-1h"
        },
        mixinStandardHelpOptions = true)
public final class KubeCommand extends CommandGroup {}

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
            "  quorate kube deleted -c prod --since 1h",
            "  quorate kube restore -c prod --namespace shop --kubeconfig admin.conf",
            "  quorate kube revert -c prod -n shop --since now-20m --until now --by deploy-pipeline"
        })
public final class KubeCommand extends CommandGroup {}

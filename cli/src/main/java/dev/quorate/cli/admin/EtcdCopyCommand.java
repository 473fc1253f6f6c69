package dev.quorate.cli.admin;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate etcd copy`.
@Command(
        name = "copy",
        description = {
            "Copy the etcd binaries of an adopted cluster's member",
            "For machines that cannot download a release. The member must be healthy, and on this"
                    + " machine or on a host of the spec. The digests are pinned. Drills and"
                    + " restores of this cluster use the copy if no release is available. Root runs"
                    + " it as an unprivileged user; any other user runs it with their own rights."
        },
        footer = "  quorate etcd copy -c prod")
public final class EtcdCopyCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var copy = services().clusterBinaries().copy(option.name, terminal);
        terminal.print(
                copy,
                output.format,
                _ ->
                        terminal.data(
                                "Pinned etcd %s in %s"
                                        .formatted(copy.version(), copy.directory())));
        return ExitCode.DONE;
    }
}

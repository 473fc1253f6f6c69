package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.SpecExport;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.ClusterSpec;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

/// Implements `quorate cluster spec`.
@Command(
        name = "spec",
        description = {
            "Print the spec of a cluster, to change it or keep it in Git",
            "Works while the cluster is down. The spec has the paths of passwords and keys, not"
                + " their contents. Hooks are printed with their arguments, which may be secret."
        },
        footer = {
            "  quorate cluster spec -c prod",
            "  quorate cluster spec -c prod --to-file prod.yaml    # then: quorate cluster apply"
        })
public final class ClusterSpecCommand extends BaseCommand {

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description =
                    "Write the spec to a file that only you can read. Replaces an earlier spec, but"
                            + " no other file.")
    private @Nullable Path file;

    @Mixin private ClusterArgument option;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        try (var cluster = clusters().open(option.name())) {
            ClusterSpec stored = cluster.spec();
            if (file == null) {
                SpecExport.yaml(stored).lines().forEach(terminal()::data);
            } else {
                SpecExport.write(stored, file);
                terminal().note("Wrote the spec of %s to %s".formatted(cluster.name(), file));
            }
            if (SpecExport.mayHaveSecrets(stored)) {
                terminal()
                        .warning(
                                "the spec has a hook; check its arguments for secrets before you"
                                        + " share it");
            }
        }
        return ExitCode.DONE;
    }
}

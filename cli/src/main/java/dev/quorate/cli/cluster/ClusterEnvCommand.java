package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.ClusterService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.release.EtcdBinaries;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

@Command(
        name = "env",
        description = "Print shell exports with which plain etcdctl talks to a cluster.",
        footer = "  eval \"$(quorate cluster env -c dev)\"; etcdctl member list")
public final class ClusterEnvCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The cluster, as with -c.")
    private @Nullable String name;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.or(name).name)) {
            var binaries = app().binaries(cluster.spec().version(), terminal);
            new ClusterService(app())
                    .etcdctlVariables(cluster)
                    .forEach((key, value) ->
                            terminal.data("export %s=%s".formatted(key, quoted(value))));
            terminal.data("export PATH=%s:\"$PATH\"".formatted(quoted(directory(binaries))));
        }
        return ExitCode.DONE;
    }

    static String directory(EtcdBinaries binaries) {
        var parent = binaries.etcdctl().getParent();
        return (parent == null ? Path.of(".") : parent).toString();
    }

    /// For a POSIX shell: nothing inside single quotes has a meaning.
    private static String quoted(String value) {
        return "'" + value.replace("'", "'\\''") + "'";
    }
}

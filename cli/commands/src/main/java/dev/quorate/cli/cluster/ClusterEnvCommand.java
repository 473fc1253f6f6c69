package dev.quorate.cli.cluster;

import static dev.quorate.ShellText.singleQuoted;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate cluster env`.
@Command(
        name = "env",
        description = {
            "Print shell exports that connect etcdctl to a cluster",
            "Exports ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY, and puts the"
                + " etcdctl of the cluster's version first on the PATH. For servers, exports the"
                + " voters that respond; use cluster endpoints for permanent settings.",
            "The certificate is Quorate's own, which has the root role. For an application, use"
                    + " certs issue."
        },
        footer = {
            "  quorate cluster env -c prod",
            "  eval \"$(quorate cluster env -c prod)\"; etcdctl member list"
        })
public final class ClusterEnvCommand extends BaseCommand {

    @Mixin private ClusterArgument option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().clusterChanges();
        try (var cluster = clusters().open(option.name())) {
            var directory = service.etcdctlDirectory(cluster, terminal);
            service.etcdctlVariables(cluster)
                    .forEach((key, value) ->
                            terminal.data("export %s=%s".formatted(key, singleQuoted(value))));
            terminal.data("export PATH=%s:\"$PATH\"".formatted(singleQuoted(directory.toString())));
        }
        return ExitCode.DONE;
    }
}

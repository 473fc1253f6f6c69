package dev.quorate.cli.admin;

import dev.quorate.app.cluster.EtcdctlGuard;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.io.ChildProcesses;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.release.EtcdBinary;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Runs etcdctl against a cluster.
@Command(
        name = "etcdctl",
        description = {
            "Run etcdctl with a cluster's endpoints and certificates",
            "Uses the etcdctl of the cluster's etcd version, and exits with etcdctl's exit code."
                    + " Flags such as --endpoints replace Quorate's values. A change of the members"
                    + " that would lose quorum is refused."
        },
        footer = {
            "  quorate etcdctl -c prod -- endpoint status -w table",
            "  quorate etcdctl -c prod -- get /config --prefix"
        })
public final class EtcdctlCommand extends BaseCommand {
    @Parameters(
            paramLabel = "ARGS",
            arity = "0..*",
            description = "Arguments for etcdctl. Put -- before them.")
    private List<String> arguments = List.of();

    @Mixin private ClusterOption option;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var command = new ArrayList<String>();
        ProcessBuilder etcdctl;
        try (var cluster = clusters().open(option.name)) {
            EtcdctlGuard.requireQuorumAfter(cluster, arguments);
            var binaries = services().clusterChanges().binaries(cluster, terminal);
            command.add(binaries.verified(EtcdBinary.ETCDCTL).toString());
            command.addAll(arguments);
            etcdctl = new ProcessBuilder(command).inheritIO();
            etcdctl.environment()
                    .keySet()
                    .removeIf(name -> name.matches("ETCDCTL_.*|(?i)https?_proxy"));
            etcdctl.environment().putAll(services().clusterChanges().etcdctlVariables(cluster));
            var login = cluster.credentials().login();
            if (login.isPresent()
                    && arguments.stream().noneMatch(word -> word.matches("--user(=.*)?"))) {
                etcdctl.environment()
                        .put("ETCDCTL_PASSWORD", ClientCredentials.readPassword(login.get()));
            }
        }
        // etcdctl refuses a flag that is also set in the environment.
        for (var argument : arguments) {
            if (argument.startsWith("--")) {
                var flag = argument.substring(2).replaceFirst("(?s)=.*", "");
                etcdctl.environment()
                        .remove("ETCDCTL_" + flag.toUpperCase(Locale.ROOT).replace('-', '_'));
            }
        }
        return ChildProcesses.start(etcdctl).waitFor();
    }
}

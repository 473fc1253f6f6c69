package dev.quorate.cli.cluster;

import dev.quorate.Subcommand;
import dev.quorate.app.cluster.EndpointService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.apply.EndpointsHook;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/// Implements `quorate cluster endpoints`.
@Command(
        name = "endpoints",
        description = {
            "Print the voters' endpoints as settings for clients and load balancers",
            "Lists every voter, even if it is down, and no learners or spares. Inside the"
                    + " endpointsChanged hook, prints the endpoints that the hook was given.",
            "Exits with 3 if the cluster has no quorum, because the list may then be outdated."
        },
        footer = {
            "  quorate cluster endpoints -c prod",
            "  quorate cluster endpoints -c prod --format haproxy --listen '*:2379'",
            "  quorate cluster endpoints -c prod --format kube-apiserver --cert-dir"
                    + " /etc/kubernetes/pki/prod"
        })
public final class ClusterEndpointsCommand extends BaseCommand {
    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "list, kube-apiserver, haproxy, nginx or prometheus (default: list).")
    private String format = "list";

    @Option(
            names = "--listen",
            paramLabel = "ADDRESS:PORT",
            description = "The address that HAProxy or nginx listens on (default: *:2379).")
    private String listen = "*:2379";

    @Option(
            names = "--cert-dir",
            paramLabel = "DIR",
            description =
                    "The client's directory with the files from certs issue --to-dir (default:"
                        + " Quorate's own files). Makes HAProxy check /health, with cert.pem and"
                        + " key.pem joined in client.pem.")
    private @Nullable String certDir;

    @Mixin private ClusterArgument option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Function<ClientConfig, String> render =
                switch (format) {
                    case "list" -> ClientConfig::list;
                    case "kube-apiserver" -> ClientConfig::kubeApiserver;
                    case "haproxy" -> ClientConfig::haproxy;
                    case "nginx" -> ClientConfig::nginx;
                    case "prometheus" -> ClientConfig::prometheus;
                    default ->
                            throw usageError(
                                    "--format must be list, kube-apiserver, haproxy, nginx or"
                                            + " prometheus");
                };
        // Both values are written into configuration files without quoting.
        if (!listen.matches("(\\*|[\\w.-]+|\\[[0-9A-Fa-f:.]+]):\\d{1,5}")) {
            throw usageError("--listen must be ADDRESS:PORT, for example *:2379 or [::]:2379");
        }
        if (certDir != null && !certDir.matches("/[\\w./@+-]*")) {
            throw usageError(
                    "--cert-dir must be an absolute path without spaces or special characters");
        }
        refuseOptionsOfOtherFormats();
        var terminal = terminal();
        var variables = environment().variables();
        var named = option.name();
        try (var cluster =
                clusters().open(named != null ? named : variables.get(EndpointsHook.CLUSTER))) {
            var found = EndpointService.of(cluster, variables);
            var config =
                    new ClientConfig(
                            cluster.name(),
                            found.endpoints().stream().map(URI::create).toList(),
                            cluster.credentials(),
                            Optional.ofNullable(certDir).map(Path::of),
                            listen);
            terminal.print(
                    found,
                    output.format,
                    _ -> render.apply(config).lines().forEach(terminal::data));
            if (!found.confirmed()) {
                terminal.warning("the endpoints may be outdated: the cluster has no quorum");
                terminal.next(Subcommand.CLUSTER_STATUS.on(cluster.name()));
            }
            return found.confirmed() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void refuseOptionsOfOtherFormats() {
        if (output.format.document() && !format.equals("list")) {
            throw usageError("--format %s cannot be used with -o json or yaml".formatted(format));
        }
        String problem = "cannot be used with --format " + format;
        if (!format.matches("haproxy|nginx")) {
            givenOptions().refuse(problem, "--listen");
        }
        if (format.matches("list|nginx")) {
            givenOptions().refuse(problem, "--cert-dir");
        }
    }
}

package dev.quorate.cli.kube;

import dev.quorate.restore.kubernetes.Kubeconfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The options that select an API server.
final class KubeconfigOptions {
    @Option(
            names = "--kubeconfig",
            paramLabel = "FILE",
            description =
                    "The kubeconfig file (default: KUBECONFIG, ~/.kube/config, or the pod's service"
                            + " account).")
    private @Nullable Path file;

    @Option(
            names = "--context",
            paramLabel = "NAME",
            description = "The kubeconfig context (default: the current context).")
    private @Nullable String context;

    /// @param right the chart's value that gives a pod the rights for the command
    Kubeconfig find(Map<String, String> variables, String right)
            throws IOException, InterruptedException {
        return Kubeconfig.find(
                new Kubeconfig.Selection(Optional.ofNullable(file), Optional.ofNullable(context)),
                variables,
                right);
    }

    /// Returns the options that were given.
    List<String> arguments() {
        return arguments(file == null ? List.of() : List.of(file));
    }

    /// Returns the options for a record, which may be read in another environment.
    List<String> recordedArguments(Map<String, String> variables) {
        return arguments(file == null ? Kubeconfig.locate(variables) : List.of(file));
    }

    private List<String> arguments(List<Path> files) {
        var arguments = new ArrayList<String>();
        // The option takes one file. Several come from KUBECONFIG again.
        if (files.size() == 1) {
            arguments.addAll(List.of("--kubeconfig", files.getFirst().toString()));
        }
        if (context != null) {
            arguments.addAll(List.of("--context", context));
        }
        return arguments;
    }
}

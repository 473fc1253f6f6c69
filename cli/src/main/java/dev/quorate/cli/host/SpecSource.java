package dev.quorate.cli.host;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/// The options that select a spec file or a cluster.
final class SpecSource {
    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Cluster spec in YAML.")
    @Nullable Path file;

    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "NAME",
            description = "Cluster name. Optional if there is only one cluster.")
    @Nullable String cluster;
}

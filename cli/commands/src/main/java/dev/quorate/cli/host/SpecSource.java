package dev.quorate.cli.host;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/// The options that select a spec file or a cluster.
public final class SpecSource {
    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Cluster spec in YAML.")
    public @Nullable Path file;

    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "NAME",
            description = "Cluster name, to use its stored spec.")
    public @Nullable String cluster;

    public boolean given() {
        return file != null || cluster != null;
    }
}

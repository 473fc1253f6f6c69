package dev.quorate.cli.option;

import dev.quorate.backup.inspect.PathDepth;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options that control the summary of a snapshot's keys.
public final class ContentOptions {
    @Option(
            names = "--depth",
            paramLabel = "N",
            description =
                    "Group keys by their first N path components (default: by resource type for"
                            + " Kubernetes keys, otherwise 1).")
    public int depth;

    @Option(
            names = "--top",
            paramLabel = "N",
            description = "Number of prefixes and keys to show (default: 20).")
    public int top = 20;

    public void validate(CommandLine commandLine) {
        if (depth < 0 || depth > PathDepth.PARTS_MAX || top < 1) {
            throw new ParameterException(
                    commandLine,
                    "--depth must be between 0 and %d, and --top at least 1"
                            .formatted(PathDepth.PARTS_MAX));
        }
    }
}

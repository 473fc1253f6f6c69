package dev.quorate.cli.cluster;

import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.ClusterSpec;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.file.Path;

/// Implements `quorate cluster validate`.
@Command(
        name = "validate",
        description = {
            "Check a spec without a state, a key or a network",
            "Reports every invalid key and value, and then exits with 2. It does not check hosts,"
                    + " files, the store or the names of etcd's flags; `cluster apply --dry-run`"
                    + " does."
        },
        footer = {
            "  quorate cluster validate -f prod.yaml",
            "  git show main:prod.yaml | quorate cluster validate -f -"
        })
public final class ClusterValidateCommand extends BaseCommand {
    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            required = true,
            description = "Cluster spec in YAML, or - for the standard input.")
    private Path file = Path.of("-");

    @Mixin private OutputOptions output;

    /// @param mode `managed` or `adopted`
    record Result(String name, String mode) {}

    @Override
    public Integer call() {
        ClusterSpec valid = SpecLoader.validate(file);
        terminal()
                .print(
                        new Result(valid.name(), valid.mode()),
                        output.format,
                        _ ->
                                terminal()
                                        .data(
                                                "The spec of the %s cluster \"%s\" is valid"
                                                        .formatted(valid.mode(), valid.name())));
        return ExitCode.DONE;
    }
}

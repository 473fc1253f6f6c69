package dev.quorate.cli.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.recovery.InPlacePlan;
import dev.quorate.app.recovery.InPlacePlanner;
import dev.quorate.app.restore.ManualRestore;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.SourceClusterOption;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.restore.plan.RestoreTarget;

import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The base class of `restore plan` and `restore run`, which must plan in the same way.
abstract class TargetCommand extends BaseCommand {
    private static final List<String> ONLY_ELSEWHERE =
            List.of(
                    "--as",
                    "--local",
                    "--to-file",
                    "--etcd-version",
                    "--no-bump",
                    "--keep-history",
                    "--ca-dir",
                    "--inspect");
    static final List<String> ONLY_IN_PLACE =
            List.of("--from-cluster", "--files-at", "--accept-file", "--override", "--reason");

    @Mixin RestoreOptions restore;

    @Option(
            names = "--in-place",
            description =
                    "Replace the data of the cluster itself. It keeps its name, endpoints, CAs and"
                            + " backup repository.")
    boolean inPlace;

    @Mixin private SourceClusterOption source;

    @Mixin DiskReserveOption reserve;

    /// Prints or applies a plan while its cluster is open, and returns the exit code.
    interface PlanHandler {
        /// @param run `restore run` for the same target, without a destination
        int handle(InPlacePlanner planner, InPlacePlan plan, Remedy run)
                throws IOException, InterruptedException;
    }

    final void rejectOptionsOfOtherDestinations() {
        String problem = inPlace ? " cannot be used with --in-place" : " requires --in-place";
        for (String name : inPlace ? ONLY_ELSEWHERE : ONLY_IN_PLACE) {
            if (spec.commandLine().getParseResult().hasMatchedOption(name)) {
                throw usageError(name + problem);
            }
        }
    }

    final int planInPlace(InPlaceOptions options, PlanHandler handler)
            throws IOException, InterruptedException {
        CommandLine commandLine = spec.commandLine();
        Instant now = services().clock().instant();
        RestoreTarget target = restore.target(now, commandLine);
        if (target instanceof RestoreTarget.File && source.name().isPresent()) {
            throw usageError("--from-cluster cannot be used with --from-file");
        }
        try (var cluster = clusters().open(options.option.required())) {
            Remedy run = restoreCommand(cluster.name(), target);
            // The owner's procedure begins with a snapshot file, for which -c names the source.
            Remedy toFile = restoreCommand(source.name().orElse(cluster.name()), target);
            Optional<ManualRestore> manual =
                    switch (cluster) {
                        case ManagedCluster _ -> Optional.empty();
                        case AdoptedCluster adopted ->
                                ManualRestore.of(adopted, services().machine(), toFile, now);
                    };
            if (manual.isPresent()) {
                throw printed(manual.get(), options.output);
            }
            try (var planner =
                    options.planner(
                            services(),
                            cluster,
                            restore.specFile(),
                            caller(),
                            terminal(),
                            commandLine)) {
                return handler.handle(planner, planner.planRestore(target), run);
            } catch (OperatorException refused) {
                if (refused.code() == ErrorCode.UNIT_UNSUPPORTED
                        && refused.changedNothing()
                        && cluster instanceof AdoptedCluster adopted) {
                    throw printed(
                            ManualRestore.after(refused, adopted, toFile, now), options.output);
                }
                throw refused;
            }
        }
    }

    private Remedy restoreCommand(String cluster, RestoreTarget target) {
        return RestoreOptions.runCommand(
                RestoreOptions.repeated(spec.commandLine(), cluster, target));
    }

    /// Prints the owner's procedure for an adopted cluster that Quorate cannot restore in place.
    private OperatorException printed(ManualRestore manual, OutputOptions output) {
        if (!output.format.document()) {
            manual.procedure().forEach(terminal()::data);
        }
        return manual.refusal();
    }
}

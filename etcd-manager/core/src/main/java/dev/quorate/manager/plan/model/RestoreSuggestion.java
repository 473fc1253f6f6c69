package dev.quorate.manager.plan.model;

import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;

import java.util.List;

/// Builds the restore commands that errors and diagnoses suggest.
public final class RestoreSuggestion {
    private RestoreSuggestion() {}

    /// Returns the renderer for a remedy that is stored or sent, and may never reach a terminal.
    public static RemedyRenderer rendererFor(ClusterSpec spec) {
        return RemedyRenderer.at(RemedyStep.Place.SERVER_WITHOUT_UNIT)
                .encrypted(!spec.backup().recipients().isEmpty());
    }

    /// Returns the commands that restore the backups into a running cluster that has lost its data.
    ///
    /// @param target the option that selects the point, and its value
    public static Remedy afterLoss(ClusterSpec spec, String... target) {
        Remedy restore = Subcommand.RESTORE_RUN.on(spec.name()).withAll(List.of(target));
        if (spec.can(Capability.REPLACE_DATA)) {
            restore = restore.with("--in-place").comment("restores the data from before the loss");
        } else {
            restore =
                    restore.with("--to-file", spec.name() + ".db")
                            .comment("saves the data from before the loss")
                            .then(
                                    Subcommand.DR_RUNBOOK
                                            .on(spec.name())
                                            .comment("shows how to restore that file"));
        }
        return rendererFor(spec).render(restore);
    }

    /// Returns the command that plans a restore of the latest point. For a cluster on servers it
    /// has no destination, because only the operator knows the new hosts; the plan explains them.
    public static Remedy latest(ClusterSpec spec) {
        Remedy plan = Subcommand.RESTORE_PLAN.on(spec.name()).with("--latest");
        if (!spec.onServers()) {
            plan =
                    plan.with(
                            "--as",
                            DnsLabel.withSuffix(spec.name(), "-new"),
                            "--local",
                            spec.membersForNewCluster());
        }
        return rendererFor(spec).render(plan);
    }
}

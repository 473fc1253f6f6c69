package dev.quorate.cli.maintenance;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.OverrideOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate cluster upgrade`.
@Command(
        name = "upgrade",
        description = {
            "Upgrade or downgrade etcd, one member at a time",
            "Moves by a patch release or one minor version. First checks every member, installs the"
                + " binaries and takes a backup. A member that does not come back is rolled back,"
                + " unless etcd has already raised the cluster version.",
            "Run the same command again to resume an interrupted upgrade."
        },
        footer = {
            "  quorate cluster upgrade 3.7.5 -c prod",
            "  quorate cluster upgrade 3.7.5 -c prod --dry-run"
        })
@OverrideOptions.Checks({SafetyCheck.QUORUM_MARGIN, SafetyCheck.PREFLIGHT})
public final class ClusterUpgradeCommand extends ChangeCommand {
    @Parameters(paramLabel = "VERSION", description = "etcd version, with all three numbers.")
    private String version = "";

    @Mixin private ClusterOption option;
    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var target = EtcdVersionOption.parse("VERSION", version, spec.commandLine());
        var reason = override.reasonFor(SafetyCheck.QUORUM_MARGIN, spec.commandLine());
        try (var cluster = clusters().openManaged(option.required())) {
            awaitReady(cluster);
            var plan = services().rollouts().planUpgrade(cluster, target, reason, terminal());
            if (!plan.preview().steps().isEmpty()) {
                terminal()
                        .remark(
                                "the binaries are installed and a backup is taken before a"
                                        + " member is stopped");
            }
            return execute(
                    override.applyTo(plan), prompt("Change to etcd " + target), subject(cluster));
        }
    }
}

package dev.quorate.cli.member;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Set;

/// Implements `quorate member replace`.
@Command(
        name = "replace",
        description = {
            "Replace a member with a new one",
            "The new member gets a new ID. A member that lost its data is removed first. A healthy"
                + " member is removed last if a host is free; a local cluster gets a spare host for"
                + " this.",
            "A member of an adopted kubeadm or systemd cluster is replaced on its node, and that of"
                + " a StatefulSet in its pod. It keeps its name. Its data is quarantined, and no"
                + " file of the owner is changed."
        },
        footer = {
            "  quorate member replace prod-2 -c prod",
            "  quorate member replace my-release-etcd-1 -c prod",
            "  quorate member replace prod-2 --with h4 -c prod --dry-run"
        })
@OverrideOptions.Checks({
    SafetyCheck.PREFLIGHT,
    SafetyCheck.UNREACHABLE_HOSTS,
    SafetyCheck.DIFFERENT_DATA
})
public final class MemberReplaceCommand extends ChangeCommand {

    @Parameters(
            paramLabel = "MEMBER",
            description = "Member name or ID, or the name of its node or pod.")
    private String member = "";

    @Option(
            names = "--with",
            paramLabel = "HOST",
            description =
                    "Host for the new member (default: the old member's host, or a free one).")
    private @Nullable String host;

    @Mixin private ClusterOption option;
    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Set<SafetyCheck> overridden = override.overridden(spec.commandLine());
        try (var cluster = clusters().openFor(option.required(), Capability.CHANGE_MEMBERS)) {
            awaitReady(cluster);
            var plan =
                    services()
                            .members()
                            .planReplace(cluster, member, host, overridden, override.reason());
            return execute(
                    override.applyTo(plan),
                    prompt("Replace " + member),
                    "Member %s replaced".formatted(member));
        }
    }
}

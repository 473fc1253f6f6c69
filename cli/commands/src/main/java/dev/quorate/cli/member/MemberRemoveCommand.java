package dev.quorate.cli.member;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate member remove`.
@Command(
        name = "remove",
        description = {
            "Remove a member and quarantine its data",
            "Refused if the remaining members would have no quorum. Exits with code 3 if the"
                    + " resulting number of voters is even.",
            "On an adopted cluster, etcd is stopped and blocked first, and its data stays in place."
                    + " If Quorate cannot stop it, the removal needs --override unreachable-hosts."
        },
        footer = {
            "  quorate member remove prod-4 -c prod",
            "  quorate member remove prod-4 -c prod --dry-run"
        })
@OverrideOptions.Checks(SafetyCheck.UNREACHABLE_HOSTS)
public final class MemberRemoveCommand extends ChangeCommand {

    @Parameters(paramLabel = "MEMBER", description = "Member name or ID.")
    private String member = "";

    @Mixin private ClusterOption option;
    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().openFor(option.required(), Capability.CHANGE_MEMBER_LIST)) {
            awaitReady(cluster);
            var plan =
                    services()
                            .members()
                            .planRemove(
                                    cluster,
                                    member,
                                    override.reasonFor(
                                            SafetyCheck.UNREACHABLE_HOSTS, spec.commandLine()));
            int code =
                    execute(
                            plan,
                            prompt("Remove " + member),
                            "Member %s removed".formatted(member));
            return Math.max(code, EvenVoterWarning.warn(terminal(), plan));
        }
    }
}

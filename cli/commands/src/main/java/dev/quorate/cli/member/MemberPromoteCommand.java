package dev.quorate.cli.member;

import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate member promote`.
@Command(
        name = "promote",
        description = {
            "Promote a learner to a voter",
            "Quorate promotes its own learners automatically. Use this command for a learner that"
                    + " was added outside Quorate."
        },
        footer = {
            "  quorate member promote prod-4 -c prod",
            "  quorate member promote 8e9e05c52164694d -c prod"
        })
public final class MemberPromoteCommand extends ChangeCommand {

    @Parameters(paramLabel = "MEMBER", description = "Member name or ID.")
    private String member = "";

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().openFor(option.required(), Capability.CHANGE_MEMBER_LIST)) {
            awaitReady(cluster);
            var plan = services().members().planPromote(cluster, member);
            return execute(
                    plan, prompt("Promote " + member), "Member %s promoted".formatted(member));
        }
    }
}

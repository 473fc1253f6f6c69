package dev.quorate.cli.member;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.manager.spec.Capability;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The base class of the commands that start, stop and restart members.
abstract class MemberProcessCommand extends ChangeCommand {

    @Parameters(
            paramLabel = "MEMBER",
            arity = "0..*",
            description = "Member names, IDs or hosts (default: all members).")
    private List<String> members = List.of();

    @Mixin private ClusterOption option;

    /// Runs an action that can lose quorum, after asking for confirmation.
    final int run(MemberService.ProcessAction action, OverrideOptions override, String verb)
            throws IOException, InterruptedException {
        var question =
                verb + " " + (members.isEmpty() ? "all members" : String.join(", ", members));
        return run(
                action,
                override.reasonFor(SafetyCheck.QUORUM_MARGIN, spec.commandLine()),
                override::applyTo,
                prompt(question));
    }

    final int run(
            MemberService.ProcessAction action,
            Optional<String> overrideReason,
            UnaryOperator<ChangePlan> adjust,
            Terminal.Prompt confirmation)
            throws IOException, InterruptedException {
        try (var cluster = clusters().openFor(option.required(), Capability.CHANGE_MEMBERS)) {
            awaitReady(cluster);
            var plan = services().members().plan(cluster, action, members, overrideReason);
            return execute(adjust.apply(plan), confirmation, subject(cluster));
        }
    }
}

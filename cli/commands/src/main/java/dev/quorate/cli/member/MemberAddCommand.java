package dev.quorate.cli.member;

import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.manager.spec.Capability;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate member add`.
@Command(
        name = "add",
        description = {
            "Add a voting member on a free host",
            "The member joins as a learner and is promoted when it has caught up. A cluster can"
                    + " have up to 7 voters. Exits with code 3 if the resulting number of voters is"
                    + " even. A cluster with fewer voters than its spec gets all that are missing.",
            "On an adopted cluster, the node needs etcd's unit or manifest and its certificates."
                    + " Any data there is quarantined."
        },
        footer = {"  quorate member add -c prod", "  quorate member add h4 -c prod --dry-run"})
public final class MemberAddCommand extends ChangeCommand {

    @Parameters(
            paramLabel = "HOST",
            arity = "0..1",
            description = "Host from the spec (default: a free host, or a new local one).")
    private @Nullable String host;

    @Mixin private ClusterOption option;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (var cluster = clusters().openFor(option.required(), Capability.CHANGE_MEMBERS)) {
            awaitReady(cluster);
            var plan = services().members().planAdd(cluster, host, terminal());
            int code = execute(plan, prompt("Add a member"), "Member added");
            return Math.max(code, EvenVoterWarning.warn(terminal(), plan));
        }
    }
}

package dev.quorate.cli.member;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.EvenVoterWarning;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "remove",
        description = {
            "Remove a member; its data is set aside.",
            "An even number of voters is allowed, with a warning and exit code 3."
        },
        footer = "  quorate member remove dev-4 -c dev")
public final class MemberRemoveCommand extends BaseCommand {
    @Parameters(paramLabel = "MEMBER", description = "Name or id of the member.")
    private String member = "";

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var asked = asked(cluster);
            var wanted = asked.wanted();
            var command = "member remove %s -c %s".formatted(member, cluster.name());
            var code =
                    new ClusterOperation(
                                    app(), terminal, cluster, asked.removing(), wanted, command)
                            .run(
                                    change,
                                    output,
                                    () -> terminal.confirm(change, "Remove " + member));
            return code == ExitCode.DONE ? EvenVoterWarning.warn(terminal, wanted) : code;
        }
    }

    /// @param wanted the specification, with a voter fewer where one goes
    private record Asked(Intent removing, ClusterSpec wanted) {}

    /// An interrupted removal of this member goes on, even when the member is gone by now.
    private Asked asked(Cluster cluster) throws IOException, InterruptedException {
        var unfinished = cluster.state().journal().open();
        if (unfinished.isPresent()
                && unfinished.get().intent() instanceof Intent.Remove begun
                && cluster.names(begun.victim()).contains(member)) {
            // Its specification was written before it began.
            return new Asked(begun, cluster.spec());
        }
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        var victim = MemberHosts.member(view, member, cluster.name());
        var removing = new Intent.Remove(victim.member().id());
        if (victim.member().learner()) {
            return new Asked(removing, cluster.spec());
        }
        // One that is being replaced has no vote now, and is wanted all the same.
        var members = Math.max(MemberHosts.voters(view, cluster.name()), cluster.spec().members());
        return new Asked(removing, cluster.spec().withMembers(Math.max(1, members - 1)));
    }
}

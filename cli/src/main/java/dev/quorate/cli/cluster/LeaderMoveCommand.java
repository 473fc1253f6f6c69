package dev.quorate.cli.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.value.MemberId;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "move",
        description = "Move the leadership to another voter.",
        footer = "  quorate cluster leader move -c dev")
public final class LeaderMoveCommand extends BaseCommand {
    @Parameters(
            paramLabel = "MEMBER",
            arity = "0..1",
            description = "Name or id of the new leader (default: the furthest follower).")
    private @Nullable String member;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var view = cluster.observe(AppContext.PROBE_TIMEOUT);
            var leader = view.leader();
            if (leader.isEmpty()) {
                throw new OperatorException(
                        Failure.REFUSED,
                        ErrorCode.NO_LEADER,
                        "the cluster has no leader on which its healthy voters agree",
                        "Nothing was changed.",
                        "quorate cluster status -c " + cluster.name());
            }
            Optional<MemberId> to =
                    member == null
                            ? Optional.empty()
                            : Optional.of(
                                    MemberHosts.member(view, member, cluster.name()).member().id());
            return new ClusterOperation(
                            app(),
                            terminal,
                            cluster,
                            new Intent.MoveLeader(leader.get().member().id(), to),
                            cluster.spec(),
                            "cluster leader move %s-c %s"
                                    .formatted(member == null ? "" : member + " ", cluster.name()))
                    .run(change, output, () -> {});
        }
    }
}

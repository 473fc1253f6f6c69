package dev.quorate.cli.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.JournaledOperation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

@Command(
        name = "resume",
        description = {
            "Go on with an operation that was interrupted or ran out of its time.",
            "It does what the same command typed again does. A restore and a destruction are typed"
                    + " again themselves: they need more than the journal has."
        },
        footer = "  quorate ops resume 20260102T030405.678Z-replace")
public final class OpsResumeCommand extends BaseCommand {
    @Parameters(paramLabel = "ID", description = "As `ops list` shows it.")
    private String id = "";

    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var known = JournaledOperation.named(app().stateDirectory(), id, terminal);
        requireResumable(known);
        try (var cluster = app().clusters().open(known.cluster())) {
            ClusterOperation.prepare(terminal, cluster, change);
            // Whoever held the cluster may have gone on with it to its end.
            var still = JournaledOperation.named(app().stateDirectory(), id, terminal);
            requireResumable(still);
            return goOn(terminal, cluster, still);
        }
    }

    private void requireResumable(JournaledOperation known) {
        var operation = known.operation();
        if (operation.closed()) {
            throw refused(
                    "operation %s has ended: %s".formatted(id, operation.result()),
                    "quorate ops show " + id);
        }
        if (!operation.planned()) {
            throw refused(
                    "operation %s has no plan to go on with".formatted(id),
                    "run it again: " + known.next());
        }
    }

    private int goOn(Terminal terminal, Cluster cluster, JournaledOperation known)
            throws IOException, InterruptedException {
        var operation = known.operation();
        return switch (operation.intent()) {
            case Intent.Restore _ ->
                    throw refused(
                            "operation %s needs the backup that it restores".formatted(id),
                            "run that restore again: " + known.next());
            case Intent.Destroy _ ->
                    throw refused(
                            "operation %s destroys, and asks for that by the cluster's name"
                                    .formatted(id),
                            known.next());
            case Intent.Repair _ ->
                    throw refused(
                            "operation %s is the daemon's, which goes on with it by itself"
                                    .formatted(id),
                            "quorate daemon run; or by hand: " + known.next());
            case Intent.Create create -> {
                var code = run(terminal, cluster, operation, create);
                if (code == ExitCode.DONE && !change.dryRun) {
                    cluster.state().write(cluster.record().in(State.ACTIVE));
                }
                yield code;
            }
            case Intent.Reconcile _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.MoveLeader _ ->
                    run(terminal, cluster, operation, operation.intent());
        };
    }

    private int run(Terminal terminal, Cluster cluster, Operation operation, Intent intent)
            throws IOException, InterruptedException {
        return new ClusterOperation(
                        app(), terminal, cluster, intent, cluster.spec(), operation.command())
                .run(change, output, () -> terminal.confirm(change, "Go on"));
    }

    private static OperatorException refused(String problem, String remedy) {
        return new OperatorException(
                Failure.REFUSED, ErrorCode.NOT_RESUMABLE, problem, "Nothing was changed.", remedy);
    }
}

package dev.quorate.cli.member;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.EvenVoterWarning;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.Journal.Operation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "add",
        description = {
            "Add one voter on a free host.",
            "An even number of voters is allowed, with a warning and exit code 3."
        },
        footer = "  quorate member add -c dev")
public final class MemberAddCommand extends BaseCommand {
    /// A specification with more cannot be read.
    private static final int VOTERS_MAX = 7;

    @Parameters(
            paramLabel = "HOST",
            arity = "0..1",
            description = "A host of the specification (default: a free one, or a new local one).")
    private @Nullable String host;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var command =
                    "member add %s-c %s".formatted(host == null ? "" : host + " ", cluster.name());
            var begun = begun(cluster, command);
            if (begun.filter(Operation::fulfilled).isPresent()) {
                terminal.note(
                        "note:  the daemon has gone on with this addition, which was interrupted;"
                                + " for another one, type it again");
            }
            var wanted = begun.isPresent() ? cluster.spec() : withOneMore(cluster);
            var intent = new Intent.Reconcile(Optional.ofNullable(host));
            var code =
                    new ClusterOperation(app(), terminal, cluster, intent, wanted, command)
                            .run(change, output, () -> terminal.confirm(change, "Add a voter"));
            return code == ExitCode.DONE ? EvenVoterWarning.warn(terminal, wanted) : code;
        }
    }

    /// This command, if it was interrupted and its person has not seen it end. The specification
    /// counts the new voter already, and so may the cluster: it is not to get another one.
    private static Optional<Operation> begun(Cluster cluster, String command) throws IOException {
        var members = cluster.spec().members();
        return cluster.state().journal().operations().reversed().stream()
                .filter(Operation::planned)
                .filter(operation -> !(operation.intent() instanceof Intent.Repair))
                .findFirst()
                .filter(last -> last.intent() instanceof Intent.Reconcile)
                .filter(last -> last.command().equals(command))
                .filter(last -> last.members().orElse(members) == members)
                .filter(last -> !last.closed() || last.endedBy().equals(ClusterReconciler.PERSON));
    }

    private ClusterSpec withOneMore(Cluster cluster) throws IOException, InterruptedException {
        var now = cluster.spec();
        if (host != null) {
            MemberHosts.requireKnown(now, host, "HOST", spec.commandLine());
        }
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        var voters = MemberHosts.voters(view, cluster.name());
        if (voters >= VOTERS_MAX) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.TOO_MANY_VOTERS,
                    "cluster %s has %d voters, and %d are the most"
                            .formatted(cluster.name(), voters, VOTERS_MAX),
                    "Nothing was changed.",
                    "quorate member list -c " + cluster.name());
        }
        if (host != null) {
            MemberHosts.requireVacant(view, host, cluster.name());
        }
        return LocalHostAllocator.of(app(), now, view, voters + 1).withMembers(voters + 1);
    }
}

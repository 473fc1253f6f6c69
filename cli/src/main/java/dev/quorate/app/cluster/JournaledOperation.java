package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.cli.cluster.ClusterListCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Document;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.StateDirectory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// An operation in the journal of one of the clusters of this home.
///
/// @param held whether somebody alive holds the cluster now
public record JournaledOperation(String cluster, Operation operation, boolean held) {
    /// How far an operation is.
    public enum State {
        /// Somebody works on it.
        RUNNING,
        /// It stopped before its end, and nobody works on it.
        INTERRUPTED,
        /// It has ended, well or not.
        CLOSED
    }

    /// Of all clusters, destroyed ones included, oldest first.
    ///
    /// @param unreadable is given the clusters whose records cannot be read, and why
    public static List<JournaledOperation> all(
            StateDirectory home, Map<String, Exception> unreadable) throws IOException {
        var all = new ArrayList<JournaledOperation>();
        for (var name : home.clusters()) {
            try {
                var cluster = home.cluster(name).orElseThrow();
                var held = cluster.locks().holder(Role.OPERATION).isPresent();
                for (var operation : cluster.journal().operations()) {
                    all.add(new JournaledOperation(name, operation, held));
                }
            } catch (OperatorException | IOException damaged) {
                // The others are wanted all the more then.
                unreadable.put(name, damaged);
            }
        }
        all.sort(Comparator.comparing(one -> one.operation().openedAt()));
        return all;
    }

    /// @throws OperatorException [Failure#NOT_FOUND] when no cluster's journal has it that can be
    ///   read
    public static JournaledOperation named(StateDirectory home, String id, Terminal terminal)
            throws IOException {
        var unreadable = new LinkedHashMap<String, Exception>();
        var named =
                all(home, unreadable).stream()
                        .filter(one -> one.operation().id().equals(id))
                        .findFirst();
        if (named.isEmpty()) {
            unreadable.forEach((name, why) -> ClusterListCommand.warn(terminal, name, why));
            throw new OperatorException(
                    Failure.NOT_FOUND,
                    ErrorCode.NO_SUCH_OPERATION,
                    "no operation '%s' in %s".formatted(id, home.root()),
                    "Nothing was changed.",
                    "quorate ops list --all");
        }
        return named.get();
    }

    public State state() {
        if (operation.closed()) {
            return State.CLOSED;
        }
        return held ? State.RUNNING : State.INTERRUPTED;
    }

    /// What goes on with it when it was interrupted.
    public String next() {
        return operation.planned()
                ? switch (operation.intent()) {
                    case Intent.Restore _, Intent.Destroy _ -> "quorate " + operation.command();
                    case Intent.Repair _ -> "quorate cluster apply -c " + cluster;
                    case Intent.Create _,
                            Intent.Reconcile _,
                            Intent.Replace _,
                            Intent.Remove _,
                            Intent.Promote _,
                            Intent.Start _,
                            Intent.Stop _,
                            Intent.Restart _,
                            Intent.MoveLeader _ ->
                            "quorate ops resume " + operation.id();
                }
                : "quorate " + operation.command();
    }

    public Document document() {
        return new Document()
                .with("id", operation.id())
                .with("cluster", cluster)
                .with("what", operation.command())
                .with("since", operation.openedAt().toString())
                .with("person", operation.person())
                .with("state", state().name())
                .with("stepsDone", operation.stepsDone())
                .with("result", operation.closed() ? operation.result() : null);
    }
}

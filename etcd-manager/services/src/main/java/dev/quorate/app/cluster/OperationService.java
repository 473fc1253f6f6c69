package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Reads the history of clusters and plans resuming interrupted operations.
public final class OperationService {
    private final Clusters clusters;
    private final ChangeService changes;

    public OperationService(Clusters clusters, ChangeService changes) {
        this.clusters = clusters;
        this.changes = changes;
    }

    /// Operations of all clusters, oldest first.
    ///
    /// @param complete false if the journal of a cluster could not be read
    public record Listing(List<JournaledOperation.Summary> items, @JsonIgnore boolean complete) {}

    /// Returns a cluster's operations and events, oldest first.
    public List<HistoryItem> history(Cluster cluster) throws IOException {
        List<Journal.Operation> journal = cluster.state().journal().operations();
        Map<String, String> names = MemberChanges.learnerNames(journal);
        var operations = journal.stream().map(each -> HistoryItem.of(each, names));
        var events = cluster.state().eventLog().entries().stream().map(HistoryItem::of);
        return Stream.concat(operations, events)
                .sorted(Comparator.comparing(HistoryItem::openedAt))
                .toList();
    }

    /// Lists unfinished operations and the latest one of each cluster, and warns about unreadable
    /// journals.
    ///
    /// @param all whether to include every finished operation
    public Listing list(boolean all, ProgressListener progress) throws IOException {
        var warnings = new ArrayList<String>();
        var operations = readAll(warnings);
        warnings.forEach(progress::warning);
        var latest = new HashMap<String, JournaledOperation>();
        operations.forEach(operation -> latest.put(operation.cluster(), operation));
        var items =
                operations.stream()
                        .filter(each ->
                                all
                                        || !each.operation().closed()
                                        || each.equals(latest.get(each.cluster())))
                        .map(JournaledOperation::summary)
                        .toList();
        return new Listing(items, warnings.isEmpty());
    }

    /// Finds an operation in any cluster.
    ///
    /// @throws OperatorException [Failure#NOT_FOUND] if no readable journal contains it
    public JournaledOperation find(String id, ProgressListener progress) throws IOException {
        var warnings = new ArrayList<String>();
        var found =
                readAll(warnings).stream()
                        .filter(each -> each.operation().id().equals(id))
                        .findFirst();
        if (found.isEmpty()) {
            warnings.forEach(progress::warning);
            throw ErrorCode.NOT_FOUND.error(
                    "operation \"%s\" not found in %s"
                            .formatted(id, clusters.managerState().stateStore().location("")),
                    Subcommand.OPS_LIST.with("--all"));
        }
        return found.get();
    }

    /// Finds an operation that is unfinished and has a plan.
    public JournaledOperation findUnfinished(String id, ProgressListener progress)
            throws IOException {
        var found = find(id, progress);
        if (found.operation().closed()) {
            throw notResumable(
                    id,
                    "it has already finished (%s)".formatted(found.operation().result()),
                    Subcommand.OPS_SHOW.with(id));
        }
        if (!found.operation().planned()) {
            throw notResumable(
                    id,
                    "this kind of operation must be run again from the start",
                    found.resumeCommand());
        }
        return found;
    }

    /// Plans the rest of an operation. The journal is read again, because another process may have
    /// finished the operation while this one waited for the lock.
    public ChangePlan planResume(Cluster cluster, String id, ProgressListener progress)
            throws IOException, InterruptedException {
        var found = findUnfinished(id, progress);
        var operation = found.operation();
        return switch (operation.intent()) {
            case Intent.Restore _ ->
                    throw notResumable(
                            id,
                            "a restore needs its backup and must be resumed with the original"
                                    + " command",
                            found.resumeCommand());
            case Intent.Destroy _ ->
                    throw notResumable(
                            id,
                            "destroying a cluster must be confirmed with the cluster's name",
                            found.resumeCommand());
            case Intent.Repair _ ->
                    throw notResumable(
                            id,
                            "it is an automatic repair, which the daemon resumes",
                            Remedy.startDaemon()
                                    .or(
                                            found.resumeCommand()
                                                    .comment(
                                                            "if the cluster should be repaired"
                                                                    + " now")));
            case Intent.Create _,
                    Intent.Reconcile _,
                    Intent.Replace _,
                    Intent.Remove _,
                    Intent.Promote _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.MoveLeader _ ->
                    changes.plan(cluster, operation.intent(), operation.command());
        };
    }

    /// Reads the operations of all clusters, including destroyed ones, oldest first. An unreadable
    /// cluster adds a warning and does not hide the others.
    private List<JournaledOperation> readAll(List<String> warnings) throws IOException {
        var state = clusters.managerState();
        var all = new ArrayList<JournaledOperation>();
        for (var name : state.clusters()) {
            try {
                var cluster = state.cluster(name).orElseThrow();
                boolean adopted = cluster.record().external();
                var locked = cluster.locks().holder(Role.OPERATION).isPresent();
                cluster.journal()
                        .operations()
                        .forEach(operation ->
                                all.add(new JournaledOperation(name, operation, locked, adopted)));
            } catch (OperatorException | IOException unreadable) {
                var failure = Errors.toOperatorException(unreadable);
                warnings.add(
                        "%s: %s"
                                .formatted(
                                        name,
                                        Text.printable(
                                                (failure.problem() + "\n" + failure.remedy())
                                                        .replace("\n", "; "))));
            }
        }
        all.sort(Comparator.comparing(each -> each.operation().openedAt()));
        return all;
    }

    private static OperatorException notResumable(String id, String cause, Remedy remedy) {
        return ErrorCode.NOT_APPLICABLE.error(
                "cannot resume operation %s: %s".formatted(id, cause), remedy);
    }
}

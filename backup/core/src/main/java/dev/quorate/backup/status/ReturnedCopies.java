package dev.quorate.backup.status;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.RetentionHold.SplitBrain;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Records the examination of the quarantined data of members that have outlived an in-place
/// restore. Each copy is named `HOST/DIRECTORY`.
///
/// This record can be rebuilt. The hosts show the copies, and a copy that it lacks counts as
/// unexamined. The holds in the backup store have the split brains and the operator's decisions.
///
/// @param pending the copies whose examination has begun
/// @param settled the copies that have no further writes, or that the operator has given up
public record ReturnedCopies(
        int format, List<Pending> pending, List<String> settled, List<Saved> saved) {
    public static final ReturnedCopies NONE =
            new ReturnedCopies(1, List.of(), List.of(), List.of());

    private static final String LACKS = "split brain: the cluster lacks ";

    public ReturnedCopies {
        pending = List.copyOf(pending);
        settled = List.copyOf(settled);
        saved = List.copyOf(saved);
    }

    /// A copy that is not examined, or whose writes are not in the store.
    ///
    /// @param problem why the last attempt failed
    /// @param found the writes that remain to be saved
    public record Pending(String copy, Optional<Problem> problem, Optional<SplitBrain> found) {
        public String describe() {
            String cause = problem.map(text -> ": " + text).orElse("");
            if (found.isPresent()) {
                return LACKS + found.get().describe() + ", which are not saved yet" + cause;
            }
            return "the data of an old member (%s) has not been examined for writes that the cluster lacks%s"
                    .formatted(copy, cause);
        }
    }

    /// A split brain, and the held backup that has its writes.
    public record Saved(String backup, SplitBrain writes) {
        public String describe() {
            return LACKS + writes.describe() + ", which are saved in backup " + backup;
        }

        /// Returns the commands with which the operator decides.
        public Remedy remedy(String cluster) {
            Remedy keys =
                    Subcommand.RESTORE_KEYS
                            .on(cluster)
                            .with(
                                    "--to-backup",
                                    backup,
                                    "--prefix",
                                    "",
                                    "--changed-after",
                                    writes.firstRevision() - 1);
            return keys.comment("lists the keys")
                    .then(keys.with("--into", cluster).comment("restores them"))
                    .then(
                            Subcommand.BACKUP_ACCEPT_LOSS
                                    .on(cluster)
                                    .comment("when you have restored what you need"));
        }
    }

    public static String name(String host, String directory) {
        return host + "/" + directory;
    }

    private static StateRecord<ReturnedCopies> file(StoredClusterState state) {
        return state.record("returned-copies.json", ReturnedCopies.class);
    }

    public static ReturnedCopies read(StoredClusterState state) throws IOException {
        return file(state).readIfValid().orElse(NONE);
    }

    /// Reads the record, and adds the copies that only the hosts show.
    public static ReturnedCopies read(StoredClusterState state, ClusterView view)
            throws IOException {
        ReturnedCopies known = read(state);
        // Before the first restore, any such data is from an earlier cluster on these hosts.
        return state.record().inPlace().isPresent() ? known.withShown(view) : known;
    }

    public static void update(StoredClusterState state, UnaryOperator<ReturnedCopies> change)
            throws IOException {
        try (var _ = state.store().mutex(state.key("records/returned-copies.lock"))) {
            ReturnedCopies before = read(state);
            ReturnedCopies after = change.apply(before);
            if (!after.equals(before)) {
                file(state).write(after);
            }
        }
    }

    public ReturnedCopies withShown(ClusterView view) {
        var all = new ArrayList<>(pending);
        for (HostView host : view.hosts()) {
            for (String directory : host.diagnostics().returned()) {
                String copy = name(host.name(), directory);
                if (!isExamined(copy) && !isPending(copy)) {
                    all.add(new Pending(copy, Optional.empty(), Optional.empty()));
                }
            }
        }
        return new ReturnedCopies(format, all, settled, saved);
    }

    public ReturnedCopies withProblem(List<String> copies, String problem) {
        return changing(
                copies,
                each -> new Pending(each.copy(), Optional.of(new Problem(problem)), each.found()));
    }

    public ReturnedCopies withFound(SplitBrain writes) {
        return changing(
                writes.copies(),
                each -> new Pending(each.copy(), Optional.empty(), Optional.of(writes)));
    }

    private ReturnedCopies changing(List<String> copies, UnaryOperator<Pending> change) {
        return new ReturnedCopies(
                format,
                pending.stream()
                        .map(each -> copies.contains(each.copy()) ? change.apply(each) : each)
                        .toList(),
                settled,
                saved);
    }

    public ReturnedCopies withSettled(List<String> copies) {
        return new ReturnedCopies(
                format,
                pendingWithout(copies),
                Stream.concat(settled.stream(), copies.stream().filter(this::isPending)).toList(),
                saved);
    }

    public ReturnedCopies with(Saved added) {
        var byBackup = new TreeMap<String, Saved>();
        saved.forEach(each -> byBackup.put(each.backup(), each));
        byBackup.merge(
                added.backup(),
                added,
                (known, _) -> new Saved(known.backup(), known.writes().and(added.writes())));
        return new ReturnedCopies(
                format,
                pendingWithout(added.writes().copies()),
                settled,
                List.copyOf(byBackup.values()));
    }

    /// Makes the copies of a backup that was deleted, or is no longer trusted, wait to be saved
    /// again.
    public ReturnedCopies without(Saved lost) {
        Stream<Pending> again =
                lost.writes().copies().stream()
                        .filter(copy -> !isPending(copy))
                        .map(copy ->
                                new Pending(
                                        copy,
                                        Optional.of(
                                                new Problem(
                                                        "backup %s is missing or not trusted"
                                                                .formatted(lost.backup()))),
                                        Optional.of(lost.writes())));
        return new ReturnedCopies(
                format,
                Stream.concat(pending.stream(), again).toList(),
                settled,
                saved.stream().filter(each -> !each.backup().equals(lost.backup())).toList());
    }

    private List<Pending> pendingWithout(List<String> copies) {
        return pending.stream().filter(each -> !copies.contains(each.copy())).toList();
    }

    public boolean isPending(String copy) {
        return pending.stream().anyMatch(each -> each.copy().equals(copy));
    }

    public boolean isExamined(String copy) {
        return settled.contains(copy)
                || saved.stream().anyMatch(each -> each.writes().copies().contains(copy));
    }

    /// Returns the split brains that wait for the operator, the most recently saved first.
    public List<Saved> undecided() {
        return saved.reversed().stream().filter(each -> !each.writes().accepted()).toList();
    }

    /// Describes everything that waits for an examination or for the operator.
    public List<String> describeOpen() {
        return Stream.concat(
                        undecided().stream().map(Saved::describe),
                        pending.stream().map(Pending::describe))
                .distinct()
                .toList();
    }

    /// Returns the command that examines the pending copies.
    public static Remedy examine(String cluster) {
        return Subcommand.CLUSTER_APPLY
                .on(cluster)
                .comment("examines the old data and saves its writes; the daemon also does this");
    }
}

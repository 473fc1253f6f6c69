package dev.quorate.backup.history;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branch.Standing;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Separates the histories in a store, so that restores and retention see only one.
///
/// Rollbacks and forks link lineages into a tree. Each open lineage with objects of its own is an
/// end of its tree, and the ends are branches if there are several. The history of a branch is its
/// lineage and, of each ancestor, the [LineagePart] that leads to it. An unconfirmed lineage has no
/// part of its ancestors.
///
/// A restore or a new cluster ID starts another tree. Ends of different trees are branches too if
/// they were written at the same time, as after the restore of a clone.
public final class Branches {
    /// After a restore, a daemon may write to the old lineage until it notices the new one.
    private static final Duration HANDOVER = Duration.ofMinutes(5);

    private final StoredHistory stored;
    private final Lineages lineages;

    /// Each end, with its part of its own lineage; empty if no other side has written there.
    private final Map<Branch, Optional<LineagePart>> ends = new LinkedHashMap<>();

    private final Map<LineageId, Instant> firstSnapshots = new HashMap<>();

    private Branches(StoredHistory stored) {
        this.stored = stored;
        this.lineages = stored.lineages();
        for (var snapshot : stored.evidence().snapshots()) {
            firstSnapshots.putIfAbsent(snapshot.lineage(), snapshot.takenAt());
        }
    }

    /// Finds the branches that the catalogs show.
    public static Branches of(StoredHistory stored) {
        return of(stored, Set.of());
    }

    /// @param alsoOpen lineages to treat as open, although another manager has recorded a rollback
    static Branches of(StoredHistory stored, Set<LineageId> alsoOpen) {
        var branches = new Branches(stored);
        var used = branches.usedLineages();
        for (var lineage : used) {
            if (alsoOpen.contains(lineage) || !branches.replaced(lineage, used)) {
                branches.addEnd(lineage);
            }
        }
        return branches;
    }

    private SortedSet<LineageId> usedLineages() {
        var used = new TreeSet<>(firstSnapshots.keySet());
        stored.log().segments().forEach(entry -> used.add(entry.lineage()));
        // A writer may have been lost between recording its fork and storing a snapshot.
        for (var parent : List.copyOf(used)) {
            forksOf(parent).forEach(fork -> used.add(fork.lineage()));
        }
        return used;
    }

    private List<LineageManifest> forksOf(LineageId parent) {
        return lineages.successors(parent).stream()
                .filter(next -> next.forkedAs(LineageManifest.Fork.Kind.DIVERGED))
                .toList();
    }

    /// Returns whether a rollback that is in use has ended the lineage, and nothing was written to
    /// it afterward. A clone that is behind the archive takes itself for a rollback, but the
    /// original keeps writing.
    private boolean replaced(LineageId lineage, Set<LineageId> used) {
        return lineages.successors(lineage).stream()
                .filter(next -> next.fork().isEmpty())
                .filter(rollback ->
                        used.stream()
                                .anyMatch(other ->
                                        lineages.ancestry(other).contains(rollback.lineage())))
                .anyMatch(rollback -> !writtenAfter(lineage, rollback));
    }

    private boolean writtenAfter(LineageId lineage, LineageManifest rollback) {
        long closedAt = rollback.origin().orElseThrow().revision();
        return stored.log().segments(lineage).stream()
                .anyMatch(entry ->
                        entry.first() > closedAt
                                && entry.segment().notBefore().isAfter(rollback.openedAt()));
    }

    private List<LineagePart> departedParts(LineageId lineage) {
        return forksOf(lineage).stream()
                .map(fork -> LineagePart.continuedBy(fork, stored))
                .toList();
    }

    private void addEnd(LineageId lineage) {
        var departed = departedParts(lineage);
        if (departed.isEmpty()) {
            addEnd(new Tip(lineage.text(), lineage, Optional.empty()));
        } else {
            LineagePart.remainder(lineage, departed, stored)
                    .ifPresent(part -> addEnd(new Tip(lineage.text(), lineage, Optional.of(part))));
        }
    }

    private void addEnd(Tip tip) {
        String id = tip.id();
        LineageId lineage = tip.lineage();
        var history = leadingTo(tip, stored);
        var standing = standing(lineage);
        boolean unconfirmed = lineages.unconfirmed(lineage);
        for (var ancestor : lineages.ancestry(lineage)) {
            var snapshots =
                    history.snapshots(ancestor).stream()
                            .map(snapshot ->
                                    new Branch(
                                            id,
                                            lineage,
                                            standing,
                                            unconfirmed,
                                            RecordedState.of(snapshot),
                                            snapshot.keyspace().writer(),
                                            snapshot.takenAt()));
            var segments =
                    history.log().ends(ancestor).stream()
                            .map(Entry::segment)
                            .map(segment ->
                                    new Branch(
                                            id,
                                            lineage,
                                            standing,
                                            unconfirmed,
                                            RecordedState.of(segment),
                                            segment.keyspace().writer(),
                                            segment.notAfter()));
            var newest =
                    Stream.concat(snapshots, segments)
                            .max(Comparator.comparing(Branch::end, RecordedState.BY_REVISION));
            if (newest.isPresent()) {
                ends.put(newest.get(), tip.part());
                return;
            }
        }
    }

    private Standing standing(LineageId lineage) {
        if (lineages.abandoned(lineage)) {
            return Standing.ABANDONED;
        }
        return lineages.minority(lineage) ? Standing.MINORITY : Standing.ELIGIBLE;
    }

    /// Splits the newest ends wherever two writers have archived different data, and no daemon has
    /// recorded that yet.
    public Branches withUnrecorded(UnrecordedForks search) throws IOException {
        var newest = ends.keySet().stream().max(Comparator.comparing(Branch::until));
        for (var end : List.copyOf(ends.keySet())) {
            if (end.standing() != Standing.ELIGIBLE
                    || !lineages.related(end.lineage(), newest.orElseThrow().lineage())) {
                continue;
            }
            var sides = search.sides(end.lineage(), leadingTo(end, stored));
            if (!sides.isEmpty()) {
                ends.remove(end);
                sides.forEach((id, part) -> addEnd(new Tip(id, end.lineage(), Optional.of(part))));
            }
        }
        return this;
    }

    /// Returns all branches, or nothing if the store has a single history.
    public List<Branch> all() {
        return ends.keySet().stream().filter(end -> !rivalsOf(end).isEmpty()).toList();
    }

    /// Returns the other branches of the same fork.
    public List<Branch> rivalsOf(Branch branch) {
        return ends.keySet().stream()
                .filter(other -> !other.equals(branch) && rivals(branch, other))
                .toList();
    }

    private boolean rivals(Branch one, Branch other) {
        if (lineages.related(one.lineage(), other.lineage())) {
            return true;
        }
        return began(one).isBefore(began(other)) ? outlasted(one, other) : outlasted(other, one);
    }

    private boolean outlasted(Branch earlier, Branch later) {
        return earlier.until().isAfter(began(later).plus(HANDOVER));
    }

    private Instant began(Branch branch) {
        return firstSnapshots.getOrDefault(branch.lineage(), branch.until());
    }

    /// Returns the newest end that has taken the place of a branch, after a restore or with a new
    /// cluster ID. An empty cluster takes no place.
    Optional<Branch> replacementOf(Branch branch) {
        return ends.keySet().stream()
                .filter(other ->
                        eligible(other)
                                && !stored.backups().isLost(other.lineage())
                                && !rivals(branch, other)
                                && began(other).isAfter(began(branch)))
                .max(Comparator.comparing(this::began));
    }

    /// Returns the branches between which an operator has yet to choose.
    public List<Branch> undecided() {
        return all().stream()
                .filter(branch ->
                        eligible(branch) && rivalsOf(branch).stream().anyMatch(Branches::eligible))
                .toList();
    }

    /// Returns the undecided branches that a cluster in this lineage may continue.
    public List<Branch> undecidedWith(LineageId lineage) {
        return undecided().stream()
                .filter(branch -> branch.lineage().clusterId().equals(lineage.clusterId()))
                .filter(branch -> lineages.related(branch.lineage(), lineage))
                .filter(branch ->
                        rivalsOf(branch).stream()
                                .anyMatch(rival ->
                                        eligible(rival)
                                                && lineages.related(rival.lineage(), lineage)))
                .toList();
    }

    /// Returns the abandoned branches that a cluster in this lineage may continue.
    List<Branch> abandonedWith(LineageId lineage) {
        return all().stream()
                .filter(branch -> branch.standing() == Standing.ABANDONED)
                .filter(branch -> branch.lineage().clusterId().equals(lineage.clusterId()))
                .filter(branch -> lineages.related(branch.lineage(), lineage))
                .toList();
    }

    private static boolean eligible(Branch branch) {
        return branch.standing() == Standing.ELIGIBLE;
    }

    /// @throws dev.quorate.OperatorException [ErrorCode#USAGE] if no branch has the ID
    public Branch named(String id) {
        return ends.keySet().stream()
                .filter(end -> end.id().equals(id))
                .findFirst()
                .orElseThrow(() ->
                        ErrorCode.USAGE.error(
                                "the backups of cluster %s have no branch '%s'"
                                        .formatted(stored.backups().cluster(), Text.printable(id)),
                                "Nothing was changed.",
                                Subcommand.BACKUP_STATUS
                                        .on(stored.backups().cluster())
                                        .comment("lists the branches")));
    }

    /// Returns the history without abandoned branches and minorities. The caller must first rule
    /// out [#undecided] branches, unless it only reports on the store.
    public StoredHistory main() {
        return showing(all().stream().filter(Branches::eligible).toList());
    }

    /// Returns the backups that are the cluster's own, whichever branch an operator chooses.
    public List<Backup> commonBackups() {
        var backups = new ArrayList<>(main().backups().backups());
        for (var branch : undecided()) {
            var ofBranch = historyOf(branch).backups().backups();
            backups.removeIf(backup ->
                    !ofBranch.contains(backup)
                            && all().stream()
                                    .anyMatch(other ->
                                            lineages.related(other.lineage(), backup.lineage())));
        }
        return backups;
    }

    /// Returns the history for status: [#main], or this manager's side of an undecided fork.
    public StoredHistory seenFrom(LineageId own) {
        return undecided().stream()
                .filter(branch -> own.equals(branch.lineage()))
                .findFirst()
                .map(this::historyOf)
                .orElseGet(this::main);
    }

    /// The last lineage of a branch.
    ///
    /// @param part empty if the whole lineage belongs to the branch
    private record Tip(String id, LineageId lineage, Optional<LineagePart> part) {}

    /// Returns the record that makes one branch the history of the cluster.
    public BranchChoice choose(Branch branch, String user, Instant now) {
        return new BranchChoice(
                lineages.nextChoice(),
                branch.lineage(),
                rivalsOf(branch).stream().map(Branch::lineage).distinct().toList(),
                user,
                now);
    }

    /// Returns the history that ends with one branch. It leaves out other forks that are undecided.
    public StoredHistory historyOf(Branch branch) {
        var others =
                all().stream().filter(other -> eligible(other) && !rivals(branch, other)).toList();
        var shown = new ArrayList<>(List.of(branch));
        others.stream()
                .filter(other -> Collections.disjoint(rivalsOf(other), others))
                .forEach(shown::add);
        var history = showing(shown);
        var began =
                lineages.manifest(lineages.ancestry(branch.lineage()).getLast())
                        .map(LineageManifest::openedAt)
                        .orElse(Instant.MAX);
        for (var later : lineages.manifests()) {
            if (later.openedAt().isAfter(began)
                    && !lineages.related(later.lineage(), branch.lineage())) {
                history = history.keeping(later.lineage(), LineagePart.NOTHING);
            }
        }
        return history;
    }

    private StoredHistory showing(List<Branch> shown) {
        var hidden = new HashSet<LineageId>();
        all().forEach(branch -> hidden.addAll(lineages.ancestry(branch.lineage())));
        var history = stored;
        for (var branch : shown) {
            lineages.ancestry(branch.lineage()).forEach(hidden::remove);
            if (Collections.disjoint(rivalsOf(branch), shown)) {
                history = leadingTo(branch, history);
            }
        }
        for (var lineage : hidden) {
            history = history.keeping(lineage, LineagePart.NOTHING);
        }
        return history;
    }

    private StoredHistory leadingTo(Branch branch, StoredHistory history) {
        return leadingTo(
                new Tip(branch.id(), branch.lineage(), Objects.requireNonNull(ends.get(branch))),
                history);
    }

    /// Removes the objects of other sides from a lineage and its ancestors.
    private StoredHistory leadingTo(Tip tip, StoredHistory all) {
        LineageId lineage = tip.lineage();
        var history = tip.part().map(part -> all.keeping(lineage, part)).orElse(all);
        var ancestry = lineages.ancestry(lineage);
        for (int i = 1; i < ancestry.size(); i++) {
            var parent = ancestry.get(i);
            var child = lineages.manifest(ancestry.get(i - 1)).orElseThrow();
            var forks = forksOf(parent);
            if (child.forkedAs(LineageManifest.Fork.Kind.UNCONFIRMED)) {
                for (var ancestor : ancestry.subList(i, ancestry.size())) {
                    history = history.keeping(ancestor, LineagePart.NOTHING);
                }
                break;
            } else if (forks.contains(child)) {
                history = history.keeping(parent, LineagePart.continuedBy(child, stored));
            } else if (!forks.isEmpty()
                    || child.fork().isPresent()
                    || writtenAfter(parent, child)) {
                history = history.keeping(parent, beforeReplacement(parent, child));
            }
        }
        return history;
    }

    /// Returns what the side that stayed in a lineage had written when a rollback or a minority
    /// left it.
    private LineagePart beforeReplacement(LineageId parent, LineageManifest child) {
        var history = stored;
        var departed = departedParts(parent);
        if (!departed.isEmpty()) {
            history =
                    LineagePart.remainder(parent, departed, stored)
                            .map(part -> stored.keeping(parent, part))
                            .orElse(stored);
        }
        long last = child.origin().orElseThrow().revision();
        var upToLast = LineagePart.leadingTo(parent, List.of(), last, _ -> false, history);
        // A later snapshot of the same revision would make the parent the most recently written
        // lineage.
        var earlier =
                upToLast.snapshots().stream()
                        .filter(snapshot -> !snapshot.takenAt().isAfter(child.openedAt()))
                        .collect(Collectors.toSet());
        return new LineagePart(upToLast.segments(), earlier, last);
    }
}

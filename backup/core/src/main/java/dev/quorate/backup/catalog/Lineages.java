package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.Incarnation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Reads the lineage manifests of a repository and finds the current lineage. If a cluster keeps
/// its ID but its history is rolled back, it continues in a new lineage, which closes the parent. A
/// fork starts a lineage too, but leaves the parent open.
public final class Lineages {
    public static final Lineages NONE = of(List.of(), List.of());

    private static final int RANDOM_LENGTH = 8;

    private final List<LineageManifest> manifests;
    private final List<BranchChoice> choices;
    private final List<Unreadable> untrusted;
    private final UnreadObjects unread;

    private Lineages(
            List<LineageManifest> manifests,
            List<BranchChoice> choices,
            List<Unreadable> untrusted,
            UnreadObjects unread) {
        this.manifests = manifests;
        this.choices = choices;
        this.untrusted = untrusted;
        this.unread = unread;
    }

    /// @param choices by sequence
    public static Lineages of(List<LineageManifest> manifests, List<BranchChoice> choices) {
        return new Lineages(
                List.copyOf(manifests), List.copyOf(choices), List.of(), UnreadObjects.NONE);
    }

    /// @param trusted the key that must have signed a lineage manifest
    /// @param index provides the records that the store does not return
    public static Lineages read(
            BackupStore store, RepositoryLayout layout, VerifyingKey trusted, RecordIndex index)
            throws IOException {
        var manifests = new ArrayList<LineageManifest>();
        var choices = new ArrayList<BranchChoice>();
        var untrusted = UnusableObjects.ofDocuments();
        var records = index.read(layout.lineages());
        var scan = new DocumentScan(store, records, Optional.of(trusted));
        var choiceType = new DocumentScan.Type<>(BranchChoice.class, layout::choice);
        var manifestType =
                new DocumentScan.Type<>(
                        LineageManifest.class, manifest -> layout.lineage(manifest.lineage()));
        try (var objects = layout.list(store, layout.lineages())) {
            for (var listed : (Iterable<StoredObject>) objects::iterator) {
                try {
                    if (layout.isChoice(listed.key())) {
                        scan.readTrustedFromStore(listed, choiceType).ifPresent(choices::add);
                    } else {
                        scan.readTrustedFromStore(listed, manifestType).ifPresent(manifests::add);
                    }
                } catch (DocumentException unusable) {
                    untrusted.add(
                            new Unreadable(listed.key(), String.valueOf(unusable.getMessage())));
                }
            }
        }
        records.save();
        choices.sort(Comparator.comparingLong(BranchChoice::sequence));
        return new Lineages(manifests, choices, untrusted.list(), records.unread());
    }

    /// Returns the untrusted or invalid objects among the lineage manifests.
    public List<Unreadable> untrusted() {
        return List.copyOf(untrusted);
    }

    /// Returns the records that the store did not return.
    public UnreadObjects unread() {
        return unread;
    }

    /// Returns all trusted lineage manifests.
    public List<LineageManifest> manifests() {
        return List.copyOf(manifests);
    }

    /// Returns the manifest of a lineage, or empty if it is missing or invalid.
    public Optional<LineageManifest> manifest(LineageId lineage) {
        return manifests.stream()
                .filter(manifest -> manifest.lineage().equals(lineage))
                .findFirst();
    }

    /// Returns a lineage and its predecessors, back to the creation or the last restore of the
    /// cluster.
    public List<LineageId> ancestry(LineageId lineage) {
        var ancestry = new ArrayList<LineageId>();
        var next = Optional.of(lineage);
        while (next.isPresent() && !ancestry.contains(next.get())) {
            ancestry.add(next.get());
            next = manifest(next.get()).flatMap(LineageManifest::predecessor);
        }
        return ancestry;
    }

    /// Returns a lineage and those predecessors that it is known to continue.
    public List<LineageId> past(LineageId lineage) {
        var past = new ArrayList<LineageId>();
        for (LineageId ancestor : ancestry(lineage)) {
            past.add(ancestor);
            if (forkedAs(ancestor, LineageManifest.Fork.Kind.UNCONFIRMED)) {
                break;
            }
        }
        return past;
    }

    /// Returns whether only rollbacks and forks separate two lineages.
    public boolean related(LineageId one, LineageId other) {
        return ancestry(one).getLast().equals(ancestry(other).getLast());
    }

    /// Returns the lineages that have left this one.
    public List<LineageManifest> successors(LineageId parent) {
        return manifests.stream()
                .filter(manifest -> manifest.predecessor().equals(Optional.of(parent)))
                .toList();
    }

    /// Returns whether a rollback has replaced the lineage.
    public boolean closed(LineageId lineage) {
        return !afterRollbacks(lineage).equals(lineage);
    }

    /// Returns whether the lineage began with a fork.
    public boolean forked(LineageId lineage) {
        return manifest(lineage).flatMap(LineageManifest::fork).isPresent();
    }

    /// Returns whether the lineage holds the data of a minority, and no operator has chosen it.
    public boolean minority(LineageId lineage) {
        return !chosen(lineage) && forkedAs(lineage, LineageManifest.Fork.Kind.MINORITY);
    }

    /// Returns whether the lineage has no known past, and no operator has chosen it.
    public boolean unconfirmed(LineageId lineage) {
        return !chosen(lineage) && forkedAs(lineage, LineageManifest.Fork.Kind.UNCONFIRMED);
    }

    private boolean chosen(LineageId lineage) {
        return lastChoice(lineage).isPresent() && !abandoned(lineage);
    }

    private boolean forkedAs(LineageId lineage, LineageManifest.Fork.Kind kind) {
        return manifest(lineage).filter(manifest -> manifest.forkedAs(kind)).isPresent();
    }

    /// Returns whether an operator has chosen another branch. A rollback does not change that.
    public boolean abandoned(LineageId lineage) {
        return chosenInstead(lineage).isPresent();
    }

    private Optional<LineageId> chosenInstead(LineageId lineage) {
        for (var ancestor : ancestry(lineage)) {
            var choice = lastChoice(ancestor);
            if (choice.isPresent() || forked(ancestor)) {
                return choice.map(BranchChoice::chosen).filter(chosen -> !chosen.equals(ancestor));
            }
        }
        return Optional.empty();
    }

    private Optional<BranchChoice> lastChoice(LineageId lineage) {
        return choices.reversed().stream()
                .filter(choice ->
                        choice.chosen().equals(lineage) || choice.abandoned().contains(lineage))
                .findFirst();
    }

    /// Returns the sequence number for a new [BranchChoice].
    public long nextChoice() {
        return choices.isEmpty() ? 1 : choices.getLast().sequence() + 1;
    }

    /// Returns the lineage that has taken the place of another, through rollbacks and the
    /// operator's choices. It has the same cluster ID.
    public LineageId current(LineageId first) {
        // If both sides have left the first lineage, no choice names it.
        LineageId last =
                choices.reversed().stream()
                        .map(BranchChoice::chosen)
                        .filter(chosen -> chosen.clusterId().equals(first.clusterId()))
                        .filter(chosen -> related(chosen, first))
                        .findFirst()
                        .orElse(first);
        return afterRollbacks(last);
    }

    /// Follows the rollbacks from a lineage. Of several managers that record one, the first
    /// decides.
    public LineageId afterRollbacks(LineageId first) {
        var seen = new HashSet<LineageId>();
        var at = first;
        while (seen.add(at)) {
            var here = at;
            at =
                    successors(here).stream()
                            .filter(manifest -> manifest.fork().isEmpty())
                            .min(
                                    Comparator.comparing(LineageManifest::openedAt)
                                            .thenComparing(LineageManifest::lineage))
                            .map(LineageManifest::lineage)
                            .orElse(here);
        }
        return at;
    }

    /// Returns the lineage that a running cluster writes to. The in-place restore of a StatefulSet
    /// keeps the cluster ID, and may have been run from another state directory.
    ///
    /// @param first the first lineage of `incarnation` with the cluster's ID
    /// @param incarnation from the cluster record
    public LineageId serving(LineageId first, Incarnation incarnation) {
        return current(
                manifests.stream()
                        .filter(manifest ->
                                manifest.first() && manifest.clusterId().equals(first.clusterId()))
                        .filter(manifest -> manifest.replaces(incarnation))
                        .max(Comparator.comparing(LineageManifest::incarnation))
                        .map(LineageManifest::lineage)
                        .orElse(first));
    }

    /// Returns a new lineage ID for a cluster that has the same ID but a different history.
    public static LineageId successor(LineageId closed) {
        var random = UUID.randomUUID().toString().replace("-", "").substring(0, RANDOM_LENGTH);
        return new LineageId("%s-%s".formatted(closed.clusterId(), random));
    }
}

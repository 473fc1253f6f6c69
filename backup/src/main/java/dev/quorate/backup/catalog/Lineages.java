package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.Incarnations;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Reads the lineage manifests of a repository and finds the current lineage. If a cluster keeps
/// its ID but its history is rolled back, it continues in a new lineage, which closes the parent.
public final class Lineages {
    private static final int RANDOM_LENGTH = 8;

    private final List<LineageManifest> manifests;
    private final List<Unreadable> untrusted;

    private Lineages(List<LineageManifest> manifests, List<Unreadable> untrusted) {
        this.manifests = manifests;
        this.untrusted = untrusted;
    }

    /// @param trusted the key that must have signed a lineage manifest
    public static Lineages read(BackupStore store, RepositoryLayout layout, VerifyingKey trusted)
            throws IOException {
        var manifests = new ArrayList<LineageManifest>();
        var untrusted = UnusableObjects.ofDocuments();
        try (var objects = store.list(layout.lineages())) {
            for (var key : (Iterable<ObjectKey>) objects.map(StoredObject::key)::iterator) {
                try {
                    var manifest =
                            SignedJson.readTrusted(store, key, trusted).as(LineageManifest.class);
                    if (layout.lineage(manifest.lineage()).equals(key)) {
                        manifests.add(manifest);
                    } else {
                        untrusted.add(new Unreadable(key, "stored under the wrong name"));
                    }
                } catch (UnreadableException lost) {
                    untrusted.add(new Unreadable(key, "cannot be read: " + lost.getMessage()));
                } catch (DocumentException unusable) {
                    untrusted.add(new Unreadable(key, String.valueOf(unusable.getMessage())));
                } catch (NoSuchFileException deleted) {
                    // Deleted after it was listed.
                }
            }
        }
        return new Lineages(manifests, untrusted.list());
    }

    /// Returns the untrusted or invalid objects among the lineage manifests.
    public List<Unreadable> untrusted() {
        return List.copyOf(untrusted);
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

    /// Returns the lineage that the cluster currently writes to.
    ///
    /// @param first the lineage in which the cluster was created or restored
    public LineageId current(LineageId first) {
        var seen = new HashSet<LineageId>();
        var at = first;
        while (seen.add(at)) {
            var here = at;
            at =
                    manifests.stream()
                            .filter(manifest -> continues(manifest, here))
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
    public LineageId serving(LineageId first, String incarnation) {
        return current(
                manifests.stream()
                        .filter(manifest ->
                                manifest.first() && manifest.clusterId().equals(first.clusterId()))
                        .filter(manifest -> manifest.replaces(incarnation))
                        .max(Comparator.comparing(LineageManifest::token, Incarnations.ORDER))
                        .map(LineageManifest::lineage)
                        .orElse(first));
    }

    private static boolean continues(LineageManifest manifest, LineageId parent) {
        return manifest.origin().map(origin -> origin.lineage().equals(parent)).orElse(false)
                && manifest.lineage().text().startsWith(parent.clusterId())
                && !manifest.first();
    }

    /// Returns a new lineage ID for a cluster that has the same ID but a different history.
    public static LineageId successor(LineageId closed) {
        var random = UUID.randomUUID().toString().replace("-", "").substring(0, RANDOM_LENGTH);
        return new LineageId("%s-%s".formatted(closed.clusterId(), random));
    }
}

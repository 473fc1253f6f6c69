package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.log.RecoveryWindow;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/// Decides whether a revision without a lineage names one state.
///
/// Lineages share a revision if one was restored or forked from the other at or after it. A
/// rollback records no such point, so then the data itself is compared. Data that cannot be
/// compared counts as different.
public record SharedRevision(RestorableCatalog catalog, long revision) {

    /// A revision that may name several states.
    ///
    /// @param lineages those that have it, most recent first
    /// @param problem names each of them
    public record Doubt(List<LineageId> lineages, String problem) {}

    /// Returns the lineages that have passed through the revision, most recent first. A gap in one
    /// of them does not make the data of another the answer.
    List<LineageId> lineages() {
        RecoveryWindow window = catalog.window();
        return catalog.lineages().stream()
                .filter(lineage ->
                        window.find(lineage, revision).isPresent() || isInGap(window, lineage))
                .toList();
    }

    private boolean isInGap(RecoveryWindow window, LineageId lineage) {
        return window.missing().stream()
                .anyMatch(
                        gap -> gap.lineage().equals(lineage) && gap.revisions().contains(revision));
    }

    /// Returns a doubt if the running cluster has passed the revision in its present lineage, and
    /// the backups have it only in earlier ones.
    Optional<Doubt> doubt(LiveRevision live) {
        List<LineageId> lineages = lineages();
        if (lineages.isEmpty() || live.revision() < revision) {
            return Optional.empty();
        }
        RestorableCatalog.LineageEnd present = catalog.lineageEnds().getFirst();
        if (present.lineage().imported() || present.last() >= revision) {
            return Optional.empty();
        }
        String problem =
                "revision %d is in the running cluster, whose backups end at revision %d, and in an earlier history: %s"
                        .formatted(revision, present.last(), names(lineages));
        return Optional.of(new Doubt(lineages, problem));
    }

    private String names(List<LineageId> lineages) {
        return lineages.stream()
                .map(lineage -> lineage + "@" + revision)
                .collect(Collectors.joining(", "));
    }

    Optional<Doubt> doubt(DigestSearch digests) throws IOException {
        List<LineageId> lineages = lineages();
        if (lineages.stream().map(this::writtenIn).distinct().count() <= 1) {
            return Optional.empty();
        }
        Agreement agreement = compare(lineages, digests);
        if (agreement == Agreement.EQUAL) {
            return Optional.empty();
        }
        String problem =
                "revision %d is in %d lineages, %s: %s"
                        .formatted(
                                revision,
                                lineages.size(),
                                agreement == Agreement.DIFFERENT
                                        ? "with different data"
                                        : "and its data in them cannot be compared",
                                names(lineages));
        return Optional.of(new Doubt(lineages, problem));
    }

    /// Returns the oldest lineage from which another is known to have inherited the revision.
    private LineageId writtenIn(LineageId lineage) {
        LineageId oldest = lineage;
        var seen = new HashSet<LineageId>();
        while (seen.add(oldest)) {
            oldest =
                    catalog.history()
                            .lineages()
                            .manifest(oldest)
                            .flatMap(LineageManifest::continued)
                            .filter(origin -> revision <= origin.revision())
                            .map(LineageOrigin::lineage)
                            .orElse(oldest);
        }
        return oldest;
    }

    private Agreement compare(List<LineageId> lineages, DigestSearch digests) throws IOException {
        List<RestoreChain> chains =
                lineages.stream()
                        .flatMap(lineage -> catalog.chain(lineage, revision).stream())
                        .toList();
        if (chains.size() < lineages.size()) {
            return Agreement.NOT_COMPARABLE;
        }
        OptionalLong first = digests.at(chains.getFirst());
        for (RestoreChain other : chains.subList(1, chains.size())) {
            Agreement agreement = Agreement.of(first, digests.at(other));
            if (agreement != Agreement.EQUAL) {
                return agreement;
            }
        }
        return Agreement.EQUAL;
    }
}

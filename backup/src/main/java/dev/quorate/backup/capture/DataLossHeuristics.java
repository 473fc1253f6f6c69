package dev.quorate.backup.capture;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Why a snapshot may be of a cluster that lost its data: such a one is kept, and never displaces
/// those from before.
public final class DataLossHeuristics {
    /// Keys that were missed are missed by then. What a cluster has had for so long is what it has.
    private static final Duration DOUBTED = Duration.ofDays(7);

    private DataLossHeuristics() {}

    /// What the file of a snapshot says of the cluster.
    public record Figures(Instant takenAt, long revision, long keys) {
        static Figures of(Manifest manifest) {
            return new Figures(manifest.takenAt(), manifest.revision(), manifest.keys());
        }

        private boolean lostHalfOf(Figures before) {
            return keys < before.keys / 2;
        }
    }

    /// @param earlier all backups of the same lineage
    /// @param archived the last revision of that lineage that was archived before the snapshot was
    ///   begun, 0 for none
    /// @param trusted whose backups count
    static List<String> of(
            Figures taken,
            Collection<Backup> earlier,
            long archived,
            VerifyingKey trusted,
            ClusterView view) {
        var suspicions = new ArrayList<String>();
        if (taken.revision() < archived) {
            suspicions.add(
                    "the revision fell from %d, which is archived, to %d"
                            .formatted(archived, taken.revision()));
        }
        newest(earlier, trusted)
                .ifPresent(before -> {
                    var then = Figures.of(before);
                    if (taken.revision() < then.revision()) {
                        suspicions.add(
                                "the revision fell from %d (%s) to %d"
                                        .formatted(then.revision(), before.id(), taken.revision()));
                    }
                    if (taken.lostHalfOf(then) && !lasting(taken, then, earlier, trusted)) {
                        suspicions.add(
                                "more than half of the keys are gone: %d, and %d in %s"
                                        .formatted(taken.keys(), then.keys(), before.id()));
                    }
                });
        var corrupt = corrupt(view);
        if (corrupt.contains(MemberId.NONE)) {
            suspicions.add("etcd has raised the alarm CORRUPT, and does not tell for which member");
        }
        view.members().stream()
                .map(MemberView::member)
                .filter(member -> corrupt.contains(member.id()))
                .forEach(member ->
                        suspicions.add(
                                "etcd has raised the alarm CORRUPT for member " + member.label()));
        return suspicions;
    }

    /// The members whose data is damaged by etcd's own check; [MemberId#NONE] among them where it
    /// cannot tell whose.
    static Set<MemberId> corrupt(ClusterView view) {
        return view.alarms().getOrDefault("CORRUPT", Set.of());
    }

    private static Optional<Manifest> newest(Collection<Backup> earlier, VerifyingKey trusted) {
        return earlier.stream()
                .filter(backup -> backup.choosable(trusted))
                .max(Comparator.comparing(Backup::id))
                .map(Backup::manifest);
    }

    /// Whether a snapshot from long ago had lost as much already.
    private static boolean lasting(
            Figures taken, Figures then, Collection<Backup> earlier, VerifyingKey trusted) {
        return earlier.stream()
                .filter(backup -> backup.signing().by(trusted))
                .map(backup -> Figures.of(backup.manifest()))
                .filter(between -> between.takenAt().isAfter(then.takenAt()))
                .filter(between -> between.lostHalfOf(then))
                .anyMatch(between -> !between.takenAt().isAfter(taken.takenAt().minus(DOUBTED)));
    }
}

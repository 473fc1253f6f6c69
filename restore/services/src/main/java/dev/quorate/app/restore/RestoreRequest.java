package dev.quorate.app.restore;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestoreRates.BackupKind;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RevisionBump;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Describes what to restore and where to.
///
/// @param version the etcd version to restore for; empty for that of the backup or the spec file
public record RestoreRequest(
        RestoreTarget target,
        Destination destination,
        Optional<EtcdVersion> version,
        boolean noBump,
        boolean keepHistory) {
    /// Returns a request without a destination or options.
    static RestoreRequest of(RestoreTarget target) {
        return new RestoreRequest(target, new Undecided(), Optional.empty(), false, false);
    }

    /// The destination of a restore.
    public sealed interface Destination {}

    /// A destination that is not chosen yet, which is enough for a preview.
    public record Undecided() implements Destination {}

    /// A snapshot file, which must not exist yet.
    public record ToFile(Path file) implements Destination {
        public ToFile {
            file = file.toAbsolutePath().normalize();
        }
    }

    /// A new cluster.
    ///
    /// @param localMembers the number of members on this machine; ignored with a spec file
    /// @param caDirectory existing CAs to use instead of new ones
    public record NewCluster(
            String name, int localMembers, Optional<Path> specFile, Optional<Path> caDirectory)
            implements Destination {}

    /// An existing cluster.
    ///
    /// @param highestRevision the highest revision that its clients may have seen
    /// @param view the observation from which the command plans
    public record InPlace(
            String name, int members, long highestRevision, Overhead overhead, ClusterView view)
            implements Destination {}

    RevisionBump bump(long highestRevision) {
        if (destination instanceof InPlace cluster) {
            return RevisionBump.beyond(Math.max(highestRevision, cluster.highestRevision()));
        }
        if (keepHistory) {
            return RevisionBump.historyKept();
        }
        return noBump ? RevisionBump.disabled() : RevisionBump.beyond(highestRevision);
    }

    List<PlanNote> caveats(RestoreService.Plan plan) {
        var caveats = new ArrayList<>(plan.restore().notes(mayHaveLeases(plan)));
        if (destination instanceof NewCluster cluster) {
            caveats.addAll(
                    PlanNote.ofAll(
                            plan.restore().clusterWarnings(cluster.caDirectory().isEmpty())));
            List<String> recipients =
                    plan.spec().map(spec -> spec.backup().recipients()).orElse(List.of());
            if (!recipients.isEmpty()) {
                // The plan lists every difference from a known source.
                caveats.add(
                        new PlanNote(
                                "The new cluster's backups are encrypted for %s."
                                        .formatted(String.join(", ", recipients)),
                                plan.source().isPresent()));
            }
            if (plan.source().isEmpty() && !(target instanceof RestoreTarget.File)) {
                caveats.add(
                        PlanNote.of(
                                "The source's settings are not inherited: the store has no trusted"
                                        + " copy of its spec."));
            }
        }
        return caveats;
    }

    /// Judges by the snapshot unless the data was inspected. The result of a restore names every
    /// lease whose TTL is unknown.
    private static boolean mayHaveLeases(RestoreService.Plan plan) {
        if (plan.contents().isPresent()) {
            return plan.contents().get().leases() > 0;
        }
        Manifest base = plan.restore().base();
        return !base.keyspace().keysWithoutLease().equals(Optional.of(base.keys()));
    }

    /// The work of a restore in place that a new cluster does not need, for the estimate.
    ///
    /// @param uploads the number of members on other machines
    ///
    /// @param check how long the check before the point of no return waits for the old members
    /// @param restart how long the members take to stop, and wait for etcd's timeouts
    /// @param before the backup of the old state
    /// @param after the backup of the restored state
    public record Overhead(
            long uploads, Duration check, Duration restart, BackupKind before, BackupKind after) {}
}

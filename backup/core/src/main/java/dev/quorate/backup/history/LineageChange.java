package dev.quorate.backup.history;

import dev.quorate.Warning;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.util.Optional;

/// Describes the step to another lineage between two backups, for status and for the operator.
///
/// @param next the record that replaces the previous lineage's
/// @param message empty after a restore by Quorate
record LineageChange(CurrentLineage next, Optional<Warning> message) {

    static LineageChange read(
            Cluster cluster, BackupRepository repository, CurrentLineage previous, Manifest backup)
            throws IOException {
        VerifyingKey trusted = cluster.pki().signer().verifyingKey();
        Lineages lineages = repository.lineages(trusted);
        var from = previous.lineage();
        LineageId to = backup.lineage();

        Optional<Warning> branching = describeBranching(lineages, from, to);
        if (branching.isPresent() || restoredInPlace(cluster, lineages, from, to)) {
            return new LineageChange(CurrentLineage.begun(to, backup.takenAt()), branching);
        }

        var next = new CurrentLineage(to, backup.takenAt(), Optional.of(from), Optional.empty());
        return new LineageChange(next, next.change());
    }

    /// Describes a change of the lineage that does not mean that the cluster has lost its history.
    private static Optional<Warning> describeBranching(
            Lineages lineages, LineageId from, LineageId to) {
        if (lineages.minority(to)) {
            return Optional.of(
                    new Warning(
                            "a minority of the members serves data that does not continue the backups; it is backed up in lineage %s, which --latest does not use"
                                    .formatted(to)));
        }
        if (lineages.minority(from) && lineages.ancestry(from).contains(to)) {
            return Optional.of(
                    new Warning(
                            "the original cluster is serving again; backups continue in lineage "
                                    + to));
        }
        if (lineages.unconfirmed(to)) {
            return Optional.of(
                    new Warning(
                            "the store has backups of several writers, and it is unknown which of them this cluster continues; backups from here continue in lineage %s, which has no past"
                                    .formatted(to)));
        }
        if (lineages.unconfirmed(from) && lineages.ancestry(from).contains(to)) {
            return Optional.of(
                    new Warning(
                            "the cluster's data has confirmed lineage %s; backups continue there"
                                    .formatted(to)));
        }
        if (lineages.forked(to)) {
            return Optional.of(
                    new Warning(
                            "another writer has stored different data for this cluster; backups"
                                    + " from here continue in lineage "
                                    + to));
        }
        return Optional.empty();
    }

    /// Returns whether an in-place restore has led from one lineage to the other. The restore of an
    /// adopted cluster may have been run from another state directory.
    private static boolean restoredInPlace(
            Cluster cluster, Lineages lineages, LineageId from, LineageId to) throws IOException {
        ClusterRecord record = cluster.record();
        Incarnation incarnation = record.incarnation();
        if (record.inPlace().isPresent() && to.isOf(incarnation) && !from.isOf(incarnation)) {
            return true;
        }
        Incarnation before =
                lineages.manifest(from).map(LineageManifest::incarnation).orElse(incarnation);
        return !cluster.can(Capability.GUARD_HISTORY)
                && lineages.manifest(to)
                        .filter(now -> now.first() && now.replaces(before))
                        .isPresent();
    }
}

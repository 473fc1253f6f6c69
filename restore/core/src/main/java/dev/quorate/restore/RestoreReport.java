package dev.quorate.restore;

import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.backup.format.LineageId;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.verify.RestoreVerification;

/// The result of a restore into a new cluster.
///
/// @param lineage the lineage of the new cluster, which its backups will carry
public record RestoreReport(
        String cluster,
        LineageId lineage,
        int members,
        RebuiltSnapshot snapshot,
        RestoreVerification verification,
        Phases phases) {}

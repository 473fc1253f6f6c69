package dev.quorate.restore;

import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.verify.RestoreVerification;

/// What a restore as a new cluster did.
///
/// @param lineage of the new cluster: its backups will carry it
public record RestoreReport(
        String cluster,
        String lineage,
        int members,
        RebuiltSnapshot store,
        RestoreVerification proof,
        Phases phases) {}

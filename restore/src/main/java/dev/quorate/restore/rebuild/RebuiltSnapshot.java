package dev.quorate.restore.rebuild;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// A rebuilt snapshot file that etcd's restore tool accepts.
///
/// @param route the chain that was actually used
/// @param leases the leases found in the archive
/// @param mark the source cluster's HashKV sample that matched; empty if none is comparable
public record RebuiltSnapshot(
        RestoreChain route,
        ArchivedLeases leases,
        RebuildResult rebuilt,
        ContentSummary insight,
        Optional<HashKvSample> mark) {
    /// Verifies the inputs against the source cluster's HashKV samples, then writes the file and
    /// reads it back.
    ///
    /// @param target a file that does not exist, in a directory that does
    /// @throws OperatorException [Failure#MISMATCH] if verification fails
    public static RebuiltSnapshot write(StagedInputs materials, RebuildOptions shape, Path target)
            throws IOException, InterruptedException {
        try {
            var mark = compare(materials);
            var insight = ContentSummary.of(materials);
            var rebuilt = shape.applyTo(materials.rebuild()).writeTo(target);
            return new RebuiltSnapshot(
                    materials.route(), materials.leases(), rebuilt, insight, mark);
        } catch (RebuildException | SnapshotException impossible) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.REBUILD_IMPOSSIBLE,
                    "cannot rebuild revision %d from backup %s: %s"
                            .formatted(
                                    materials.route().revision(),
                                    materials.route().base().id(),
                                    impossible.getMessage()),
                    "No data was restored.",
                    "quorate backup verify --all -c "
                            + materials.route().base().manifest().cluster(),
                    impossible);
        }
    }

    /// Verifies the inputs against the source cluster's HashKV samples.
    ///
    /// @return the newest matching sample; empty if none is comparable
    /// @throws OperatorException [Failure#MISMATCH] on a mismatch
    public static Optional<HashKvSample> compare(StagedInputs materials)
            throws IOException, InterruptedException {
        var comparison = HashKvComparison.of(materials.marks(), materials.rebuild()::hashKv);
        var refusal = comparison.refusal(materials.route().base().manifest());
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        return comparison.agreed();
    }
}

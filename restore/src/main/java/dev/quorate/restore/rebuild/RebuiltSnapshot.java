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

/// A store, rebuilt in a file that etcd's own restore tool takes.
///
/// @param route that it was rebuilt along
/// @param leases that the archive knew of
/// @param insight what is in it
/// @param mark the answer of a member of the source that base and changes were held against; empty
///   where none is archived that can be compared
public record RebuiltSnapshot(
        RestoreChain route,
        ArchivedLeases leases,
        RebuildResult rebuilt,
        ContentSummary insight,
        Optional<HashKvSample> mark) {
    /// Proves that the materials are the source's, as far as a member of it has ever told, then
    /// writes the file and reads it back.
    ///
    /// @param target in an existing directory; no such file may exist
    /// @throws OperatorException [Failure#MISMATCH] when they are not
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
                    "revision %d cannot be rebuilt from backup %s: %s"
                            .formatted(
                                    materials.route().revision(),
                                    materials.route().base().id(),
                                    impossible.getMessage()),
                    "Nothing was placed.",
                    "check what is stored: quorate backup verify --all -c "
                            + materials.route().base().manifest().cluster(),
                    impossible);
        }
    }

    /// Holds base and changes against what members of the source answered.
    ///
    /// @return the newest answer that is the same; empty where none is archived that can be
    ///   compared
    /// @throws OperatorException [Failure#MISMATCH] when they are not the source's
    public static Optional<HashKvSample> compare(StagedInputs materials)
            throws IOException, InterruptedException {
        var told = HashKvComparison.of(materials.marks(), materials.rebuild()::hashKv);
        var refusal = told.refusal(materials.route().base().manifest());
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        return told.agreed();
    }
}

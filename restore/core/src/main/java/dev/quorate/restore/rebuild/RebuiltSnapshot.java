package dev.quorate.restore.rebuild;

import dev.quorate.BackgroundTask;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/// A rebuilt snapshot file. With its trailer, etcd's restore tool accepts it.
///
/// @param chain the chain that was actually used
/// @param leases the leases found in the archive
/// @param sample the source cluster's HashKV sample that matched; empty if none is comparable
public record RebuiltSnapshot(
        RestoreChain chain,
        ArchivedLeases leases,
        RebuildResult rebuilt,
        ContentSummary contents,
        Optional<HashKvSample> sample) {
    /// Writes the file and reads it back, while another thread verifies the inputs against the
    /// source cluster's HashKV samples. A failure leaves no file.
    ///
    /// @param target a file that does not exist, in a directory that does
    /// @throws OperatorException [Failure#MISMATCH] if verification fails
    public static RebuiltSnapshot write(
            StagedInputs inputs, RebuildOptions options, Path target, Trailer trailer)
            throws IOException, InterruptedException {
        try (var sample = new BackgroundTask<>("rebuild-check", () -> compare(inputs))) {
            var counter = new ContentSummary.Counter(inputs);
            var rebuilt = options.applyTo(inputs.restoredData()).writeTo(target, trailer, counter);
            try {
                requireDigest(inputs, rebuilt);
                return new RebuiltSnapshot(
                        inputs.chain(), inputs.leases(), rebuilt, counter.summary(), sample.get());
            } catch (Throwable failed) {
                Files.delete(target);
                throw failed;
            }
        } catch (RebuildException | SnapshotException impossible) {
            throw ErrorCode.BACKUP_DAMAGED.error(
                    "cannot rebuild revision %d from backup %s: %s"
                            .formatted(
                                    inputs.chain().revision(),
                                    inputs.chain().base().id(),
                                    impossible.getMessage()),
                    "No data was restored.",
                    Subcommand.BACKUP_VERIFY
                            .on(inputs.chain().base().manifest().cluster())
                            .with("--all"),
                    impossible);
        }
    }

    private static void requireDigest(StagedInputs inputs, RebuildResult rebuilt) {
        if (Agreement.of(
                        inputs.expectedDigest(), OptionalLong.of(rebuilt.report().keyspaceDigest()))
                == Agreement.DIFFERENT) {
            var chain = inputs.chain();
            throw ErrorCode.ARCHIVE_MISMATCH.error(
                    "the data built from backup %s differs from the digest that was recorded for revision %d"
                            .formatted(chain.base().id(), chain.revision()),
                    "No data was restored.",
                    Remedy.check("restore the backup alone with --to-backup " + chain.base().id()));
        }
    }

    /// Verifies the inputs against the source cluster's HashKV samples.
    ///
    /// @return the newest matching sample; empty if none is comparable
    /// @throws OperatorException [Failure#MISMATCH] on a mismatch
    public static Optional<HashKvSample> compare(StagedInputs inputs)
            throws IOException, InterruptedException {
        var comparison = HashKvComparison.of(inputs.samples(), inputs.rebuild()::hashKv);
        var refusal = comparison.refusal(inputs.chain().base().manifest());
        if (refusal.isPresent() && inputs.mismatchAllowed()) {
            return Optional.empty();
        }
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        return comparison.match();
    }
}

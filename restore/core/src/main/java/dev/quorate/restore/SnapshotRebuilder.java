package dev.quorate.restore;

import dev.quorate.TransferListener;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.StagedInputs;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/// Fetches the inputs of a plan and writes the snapshot file. This is all of a restore to a file,
/// and the first half of a restore into a cluster.
public record SnapshotRebuilder(RestoreRepository source, RestorePlan plan, InstantSource clock) {
    /// Allows for overhead and for pages that are not full.
    private static final double SPARE = 1.2;

    /// The rebuilt snapshot and the durations of both phases.
    public record Result(RebuiltSnapshot snapshot, Duration fetch, Duration rebuild) {}

    /// Returns an upper bound for the size of the file.
    public static long bytesMax(RestorePlan plan) {
        return (long) (plan.point().chain().rawBytes() * SPARE);
    }

    /// Returns an upper bound for the inputs and the file together.
    public static long spaceMax(RestorePlan plan) {
        return 2 * bytesMax(plan);
    }

    /// Checks the space for [#writeTo]. The directories need not exist.
    ///
    /// @throws dev.quorate.OperatorException if there is too little space for the inputs and the
    ///   output
    public static void requireSpace(RestorePlan plan, Path inputs, Path output) throws IOException {
        DiskSpaceCheck.requireCopies(bytesMax(plan), List.of(inputs, output));
    }

    /// Fetches the inputs as [#writeTo] does, and returns the users that the file would have.
    public AuthState readUsers(ScratchDirectory inputs, TransferListener listener)
            throws IOException, InterruptedException {
        try (var fetched = fetch(inputs, listener)) {
            return fetched.base().auth();
        }
    }

    /// Writes the file and removes all temporary files.
    ///
    /// @param target a file that does not exist, in a directory that does
    /// @param inputs the directory for the fetched snapshot and changes
    /// @param output the directory of the target
    public Result writeTo(
            Path target,
            Trailer trailer,
            ScratchDirectory inputs,
            ScratchDirectory output,
            TransferListener listener)
            throws IOException, InterruptedException {
        source.backups().reader().requireDecryptable(plan.base());
        requireSpace(plan, inputs.directory(), output.directory());
        var began = clock.instant();
        try (var fetched = fetch(inputs, listener)) {
            var there = clock.instant();
            var store = write(fetched, target, trailer, listener);
            return new Result(
                    store,
                    Duration.between(began, there),
                    Duration.between(there, clock.instant()));
        }
    }

    /// The first half of [#writeTo], for a caller that reads the inputs afterward and closes them.
    public StagedInputs fetch(ScratchDirectory inputs, TransferListener listener)
            throws IOException, InterruptedException {
        return StagedInputs.fetch(source, plan.point().chain(), inputs, listener);
    }

    /// The second half of [#writeTo].
    public RebuiltSnapshot write(
            StagedInputs inputs, Path target, Trailer trailer, TransferListener listener)
            throws IOException, InterruptedException {
        listener.started("rebuilding revision " + plan.point().revision(), 0);
        return RebuiltSnapshot.write(inputs, plan.options(), target, trailer);
    }
}

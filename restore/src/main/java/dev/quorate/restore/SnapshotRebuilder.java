package dev.quorate.restore;

import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreSource;
import dev.quorate.restore.rebuild.StagedInputs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

/// Fetches what a plan needs and writes the file of it: what a restore to a file is, and the first
/// half of one to a cluster.
public record SnapshotRebuilder(RestoreSource archive, RestorePlan plan, InstantSource clock) {
    /// Room for what is written beside what is read, and for pages that are not full.
    private static final double SPARE = 1.2;

    /// @param fetch how long that took
    public record Result(RebuiltSnapshot store, Duration fetch, Duration rebuild) {}

    /// How large the file gets at most.
    public long bytesMax() {
        return (long) (plan.choice().route().rawBytes() * SPARE);
    }

    /// @throws dev.quorate.OperatorException when there is too little for what is read and written
    void requireRoom(ScratchDirectory materials, ScratchDirectory output) throws IOException {
        long bytes = bytesMax();
        boolean together =
                Files.getFileStore(materials.directory())
                        .equals(Files.getFileStore(output.directory()));
        materials.require(together ? 2 * bytes : bytes);
        output.require(bytes);
    }

    /// Nothing is left behind but the file.
    ///
    /// @param target must not exist, its directory must
    /// @param materials where snapshot and changes lie meanwhile
    /// @param output where the target is, or will be
    public Result to(
            Path target,
            ScratchDirectory materials,
            ScratchDirectory output,
            TransferListener listener)
            throws IOException, InterruptedException {
        var route = plan.choice().route();
        archive.backups().requireOpenable(route.base().manifest());
        requireRoom(materials, output);
        var began = clock.instant();
        try (var fetched = StagedInputs.fetch(archive, route, materials, listener)) {
            var there = clock.instant();
            listener.begun("rebuilding revision " + route.revision(), 0);
            var store = RebuiltSnapshot.write(fetched, plan.shape(), target);
            return new Result(
                    store,
                    Duration.between(began, there),
                    Duration.between(there, clock.instant()));
        }
    }
}

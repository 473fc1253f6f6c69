package dev.quorate.restore.simulation;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.restore.simulation.Machine.Life;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The official tool: it makes a member's data of the file that it is given.
record ModelRestore(World world, Path file) implements RestoredData {
    @Override
    public Path prepare(String member, List<Peer> peers, String incarnation, Path near)
            throws IOException, InterruptedException {
        var report = report(file);
        var store = world.fork(source(world, report), report.revision());
        store.compact(report.compactRevision());
        var directory = near.resolve("." + member + ".restoring");
        world.prepare(directory.resolve("member"), Life.of(incarnation, member, store));
        return directory;
    }

    static SnapshotReport report(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(TrailerRule.REQUIRED)) {
                case SnapshotVerdict.Sound(var report) -> report;
                case SnapshotVerdict.Unsound(var findings) ->
                        throw new Violation("restored", "the file is not sound: " + findings);
            };
        }
    }

    /// The history that a cluster had and that is in a file.
    static SmallEtcd source(World world, SnapshotReport report) {
        return world.histories().stream()
                .filter(history -> report.revision() <= history.revision())
                .filter(history ->
                        history.hash(report.revision(), report.compactRevision())
                                .agreesWith(report.hashKv()))
                .findFirst()
                .orElseThrow(() ->
                        new Violation(
                                "restored",
                                "no cluster ever had at revision %d what was brought back"
                                        .formatted(report.revision())));
    }

    @Override
    public void forget(String member, Path near) {}
}

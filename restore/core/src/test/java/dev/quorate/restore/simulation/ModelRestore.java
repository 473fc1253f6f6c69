package dev.quorate.restore.simulation;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.restore.simulation.Machine.MemberData;

import java.io.IOException;
import java.nio.file.Path;

/// Models `etcdutl snapshot restore`, which creates a member's data from a snapshot file.
record ModelRestore(World world, Path file) implements RestoredData {
    @Override
    public Path prepare(String member, NewCluster formed, Path near)
            throws IOException, InterruptedException {
        var report = report(file);
        var store = world.fork(source(world, report), report.revision());
        store.compact(report.compactRevision());
        var directory = near.resolve("." + member + ".restoring");
        world.prepare(
                directory.resolve("member"),
                MemberData.of(formed.incarnation().text(), member, store));
        return directory;
    }

    static SnapshotReport report(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(TrailerRule.OPTIONAL)) {
                case SnapshotVerdict.Intact(var report) -> report;
                case SnapshotVerdict.Corrupt(var findings) ->
                        throw new Violation(
                                "restored-data-matches",
                                "the snapshot file is corrupt: " + findings);
            };
        }
    }

    /// Finds the cluster history that matches a snapshot file.
    static SmallEtcd source(World world, SnapshotReport report) {
        return world.histories().stream()
                .filter(history -> report.revision() <= history.revision())
                .filter(history ->
                        history.hash(report.revision(), report.compactRevision())
                                .matches(report.hashKv()))
                .findFirst()
                .orElseThrow(() ->
                        new Violation(
                                "restored-data-matches",
                                "the restored data matches no cluster's state at revision %d"
                                        .formatted(report.revision())));
    }

    @Override
    public void delete(String member, Path near) {}
}

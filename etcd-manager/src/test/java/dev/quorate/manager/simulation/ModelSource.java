package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataSource;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.HostSpec;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The snapshot of a replacement, and the restore tool that makes data directories from it.
final class ModelSource implements DataSource {
    private final Simulation run;
    private final SimulatedProcess program;
    private final @Nullable Snapshot snapshot;

    /// The content of a backup or a data directory.
    ///
    /// @param writes the IDs of the client writes
    record Snapshot(BitSet writes, long revision) {
        static Snapshot of(DataDir data) {
            var writes = new BitSet();
            for (var number = 1; number <= data.committed(); number++) {
                if (data.entry(number).change() instanceof Change.Write write) {
                    writes.set(write.id());
                }
            }
            return new Snapshot(writes, data.revision());
        }
    }

    /// @param snapshot null if a resumed replacement has lost it
    ModelSource(Simulation run, SimulatedProcess program, @Nullable Snapshot snapshot) {
        this.run = run;
        this.program = program;
        this.snapshot = snapshot;
    }

    @Override
    public Path prepare(String member, List<PlanStep.Peer> peers, String incarnation, Path near) {
        var content = Objects.requireNonNull(snapshot, "data is built without a snapshot");
        var own =
                peers.stream()
                        .filter(peer -> peer.member().equals(member))
                        .findFirst()
                        .orElseThrow();
        var data =
                DataDir.empty(
                        EtcdStartup.idOf(own.peerUrl() + incarnation),
                        EtcdStartup.idOf(incarnation));
        var changes = new ArrayList<Change>();
        for (var peer : peers) {
            changes.add(
                    new Change.Add(
                            new Peer(
                                    EtcdStartup.idOf(peer.peerUrl() + incarnation),
                                    peer.member(),
                                    peer.peerUrl(),
                                    "",
                                    false,
                                    "restore")));
        }
        content.writes().stream().forEach(id -> changes.add(new Change.Write(id, 1)));
        // The first write stands for the revision bump too.
        var first = content.writes().nextSetBit(0);
        changes.add(
                new Change.Write(
                        first, (int) content.revision() - content.writes().cardinality() - 1));
        for (var change : changes) {
            data.append(1, change);
            data.commitNext();
        }
        data.raiseTerm(1);
        var directory = near.resolve(member);
        run.world().prepared().put(directory.resolve("member"), data);
        return directory;
    }

    @Override
    public Path workDirectory(HostSpec host) {
        return Path.of("/var/lib/sim/work");
    }

    @Override
    public void delete(String member, Path near) {
        run.world().prepared().remove(near.resolve(member).resolve("member"));
    }

    @Override
    public EtcdBinaries binaries() {
        return run.binaries(run.world().version());
    }

    @Override
    public long memberBytes() {
        return run.world().dbBytes();
    }

    @Override
    public void keep(String incarnation) {
        effect(
                "keep the snapshot",
                () -> snapshots().put(incarnation, Objects.requireNonNull(snapshot)));
    }

    @Override
    public void delete(String incarnation) {
        effect("delete a snapshot", () -> snapshots().remove(incarnation));
    }

    private Map<String, Snapshot> snapshots() {
        return run.world().stateDirectory().snapshots();
    }

    @Override
    public void verify() {
        effect("verify", () -> {});
    }

    void effect(String what, Runnable action) {
        try {
            var _ =
                    program.<String, RuntimeException>effect(
                            what,
                            () -> {
                                action.run();
                                return what;
                            });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }
}

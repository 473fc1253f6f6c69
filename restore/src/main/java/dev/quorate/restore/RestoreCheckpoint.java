package dev.quorate.restore;

import dev.quorate.backup.format.BackupId;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.ArchivedLeases;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.IOException;
import java.util.Optional;

/// What a restore has decided, kept with the cluster that it makes: an interrupted one must go on
/// with the very same data, although the archive has grown meanwhile.
///
/// @param kind of target
/// @param requested the target as it was typed
/// @param served the revision at which it begins; 0 when revisions are not raised
/// @param origin cluster, lineage and revision, as the cluster's record has it
/// @param base empty while only the moment is kept
/// @param leases that the archive knew of; empty while nothing is rebuilt, and where an older
///   program wrote it
public record RestoreCheckpoint(
        int format,
        String kind,
        String requested,
        String origin,
        String base,
        String lineage,
        long revision,
        long served,
        boolean historyKept,
        Optional<ArchivedLeases> leases) {
    private static final int FORMAT = 1;

    static RestoreCheckpoint of(RestorePlan plan, String origin) {
        var choice = plan.choice();
        return new RestoreCheckpoint(
                FORMAT,
                choice.target().kind(),
                choice.target().requested(),
                origin,
                choice.route().base().id().toString(),
                choice.lineage().text(),
                choice.revision(),
                plan.shape().bump() instanceof RevisionBump.To(var served) ? served : 0,
                plan.shape().historyKept(),
                Optional.empty());
    }

    /// The same with what is placed: perhaps from another snapshot.
    RestoreCheckpoint placing(BackupId snapshot, ArchivedLeases found) {
        return new RestoreCheckpoint(
                format,
                kind,
                requested,
                origin,
                snapshot.toString(),
                lineage,
                revision,
                served,
                historyKept,
                Optional.of(found));
    }

    /// Only which moment was meant, for as long as nothing is fetched: another way may lead there,
    /// and another moment may be asked for.
    RestoreCheckpoint momentAlone() {
        return new RestoreCheckpoint(
                format,
                kind,
                requested,
                origin,
                "",
                lineage,
                revision,
                0,
                historyKept,
                Optional.empty());
    }

    /// Whether no other data than this may be placed any more.
    public boolean binds() {
        return !base.isEmpty();
    }

    /// Whether it was made for the same target, as it was typed.
    public boolean asks(RestoreTarget target) {
        return kind.equals(target.kind()) && requested.equals(target.requested());
    }

    /// Whether it is a moment of a cluster of this name.
    public boolean from(String cluster) {
        return origin.startsWith(cluster + "/");
    }

    /// The shape that goes with it.
    public RevisionBump bump() {
        if (served > 0) {
            return new RevisionBump.To(served);
        }
        return historyKept ? RevisionBump.historyKept() : RevisionBump.leftOut();
    }

    boolean saysTheSameAs(RestorePlan plan) {
        var other = of(plan, origin);
        return base.equals(other.base)
                && lineage.equals(other.lineage)
                && revision == other.revision
                && served == other.served
                && historyKept == other.historyKept;
    }

    /// Empty when this cluster's restore has not decided anything yet.
    public static Optional<RestoreCheckpoint> read(FileClusterState home) throws IOException {
        return file(home)
                .read(
                        "restore the file from a copy, or destroy the unfinished cluster and"
                                + " restore again");
    }

    void write(FileClusterState home) throws IOException {

        file(home).createDirectory().write(this);
    }

    private static RecordFile<RestoreCheckpoint> file(FileClusterState home) {
        return new RecordFile<>(
                home.directory().resolve("records").resolve("restore.json"),
                RestoreCheckpoint.class);
    }
}

package dev.quorate.restore;

import dev.quorate.Remedy;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.ArchivedLeases;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/// Records the decisions of a restore in the state of the new cluster. An interrupted restore must
/// resume with exactly the same data, even if the archive has grown since.
///
/// @param kind the kind of target
/// @param requested the target as the user typed it
/// @param time the time that a [RestoreTarget.Time] had, because a relative one changes
/// @param served the first revision of the new cluster; 0 without a revision bump
/// @param origin the source cluster, lineage and revision, as in the cluster record
/// @param base the backup ID; empty while only the revision is fixed
/// @param leases the leases found in the archive; empty until the snapshot is rebuilt
public record RestoreCheckpoint(
        int format,
        String kind,
        String requested,
        String origin,
        String base,
        LineageId lineage,
        long revision,
        long served,
        boolean historyKept,
        Optional<ArchivedLeases> leases,
        Optional<Instant> time) {
    private static final int FORMAT = 1;

    static RestoreCheckpoint of(RestorePlan plan, String origin) {
        var point = plan.point();
        return new RestoreCheckpoint(
                FORMAT,
                point.target().kind(),
                point.target().requested(),
                origin,
                point.chain().base().id().toString(),
                point.lineage(),
                point.revision(),
                plan.options().bump() instanceof RevisionBump.To(var served) ? served : 0,
                plan.options().historyKept(),
                Optional.empty(),
                Optional.of(point.target().time()).filter(Instant.MAX::isAfter));
    }

    /// Returns a copy with the backup and leases actually used, which may differ from the plan.
    RestoreCheckpoint withInputs(BackupId snapshot, ArchivedLeases found) {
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
                Optional.of(found),
                time);
    }

    /// Returns a copy that fixes only the revision. Until data is fetched, a rerun may use another
    /// backup or ask for another target.
    RestoreCheckpoint revisionOnly() {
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
                Optional.empty(),
                time);
    }

    /// Returns whether members may already have data, so that no other data may be installed.
    public boolean isFinal() {
        return !base.isEmpty();
    }

    /// Returns whether the checkpoint is for the same target, as the user typed it.
    public boolean hasTarget(RestoreTarget target) {
        return kind.equals(target.kind()) && requested.equals(target.requested());
    }

    /// Returns the target with the time that it had when the restore began.
    public RestoreTarget original(RestoreTarget typedAgain) {
        if (time.isPresent() && hasTarget(typedAgain)) {
            return new RestoreTarget.Time(time.get(), requested);
        }
        return typedAgain;
    }

    /// Returns whether the source is the named cluster.
    public boolean hasSource(String cluster) {
        return origin.startsWith(cluster + "/");
    }

    public RevisionBump bump() {
        if (served > 0) {
            return new RevisionBump.To(served);
        }
        return historyKept ? RevisionBump.historyKept() : RevisionBump.disabled();
    }

    boolean matches(RestorePlan plan) {
        var other = of(plan, origin);
        // The lineage of an imported file identifies its content.
        return (base.equals(other.base) || plan.point().lineage().imported())
                && lineage.equals(other.lineage)
                && revision == other.revision
                && served == other.served
                && historyKept == other.historyKept;
    }

    /// Reads the checkpoint; empty if the restore has not written one yet.
    public static Optional<RestoreCheckpoint> read(StoredClusterState state) throws IOException {
        return file(state)
                .read(
                        Remedy.check(
                                "restore the file from a copy, or destroy the unfinished cluster"
                                        + " and restore again"));
    }

    void write(StoredClusterState state) throws IOException {

        file(state).write(this);
    }

    /// Returns where the checkpoint is stored, if there is one.
    static Optional<String> location(StoredClusterState state) throws IOException {
        return read(state).map(_ -> file(state).location());
    }

    private static StateRecord<RestoreCheckpoint> file(StoredClusterState state) {
        return state.record("restore.json", RestoreCheckpoint.class);
    }
}

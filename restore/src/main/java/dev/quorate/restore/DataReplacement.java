package dev.quorate.restore;

import dev.quorate.backup.format.TransferListener;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.verify.RestoreVerification;

import java.io.IOException;
import java.time.Duration;

/// Replaces the members of an existing cluster with members restored from a snapshot. The caller
/// holds the cluster lock.
///
/// 1. [#prepare] builds the data and transfers it to the hosts while the old members still run.
/// 2. [#begin] writes the new incarnation to the cluster record. That one write supersedes the old
///    members and suspends automatic repair and archiving.
/// 3. [#replaceMembers] stops the old members, and starts and verifies the new ones. It needs only
///    the record and the snapshot file, so another process can resume it without the source.
/// 4. [#finish] marks the cluster as active. Until then, the same command resumes the restore.
public interface DataReplacement {
    /// The result of a finished restore.
    ///
    /// @param operation the operation's ID in the journal
    /// @param took the time from the first stop until the cluster served clients again
    record Report(String operation, Duration took, RestoreVerification verification) {}

    /// Builds and verifies the snapshot, and stages each member's data on its host.
    void prepare(
            SnapshotRebuilder source,
            Intent.Restore intent,
            HeldLock lock,
            TransferListener transfer)
            throws IOException, InterruptedException;

    /// Deletes the output of [#prepare] for a restore that will not begin.
    void discard(Intent.Restore intent, HeldLock lock) throws IOException, InterruptedException;

    /// Commits to the prepared restore, and abandons an unfinished one.
    ///
    /// @param next the record in state `RESTORING`
    void begin(ClusterRecord next, HeldLock lock) throws IOException, InterruptedException;

    /// Runs or resumes the restore that the cluster record describes.
    Report replaceMembers(
            String command, String user, Duration timeout, HeldLock lock, OperationListener steps)
            throws IOException, InterruptedException;

    /// Ends the restore, after which the same command would start a new one.
    void finish(HeldLock lock) throws IOException, InterruptedException;
}

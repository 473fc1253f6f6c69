package dev.quorate.manager.replace;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The members whose data is replaced. Every method can be interrupted and called again, also by
/// another process. `InPlaceDriverContract` tests each implementation.
public interface InPlaceDriver extends AutoCloseable {
    /// The placement of the new members, and a description of the replacement.
    ///
    /// @param unreachable the hosts whose members cannot be stopped
    /// @param steps the steps in words
    /// @param notes the consequences that the operator must know before confirming
    record Layout(
            Intent.Restore request,
            List<String> unreachable,
            List<String> steps,
            List<PlanNote> notes) {}

    /// Records a replacement that the installation itself keeps track of, before anything is
    /// planned.
    ///
    /// @param resuming whether the command may resume it. Any other must not record an unfinished
    ///   replacement, because that would suspend the backups of members that serve.
    default void catchUp(boolean resuming) throws IOException, InterruptedException {}

    /// Returns the members of an adopted cluster that are not part of its quorum. They may have
    /// data that the quorum lacks, because it may have started empty.
    default List<String> outsideQuorum(ClusterView view) {
        return List.of();
    }

    /// Inspects the hosts. Changes nothing.
    DataReport report() throws IOException, InterruptedException;

    /// Like [#report()], but does not probe etcd again. A member without quorum makes every probe
    /// wait.
    ///
    /// @param seen an observation at the stored addresses, under the current record
    DataReport report(ClusterView seen) throws IOException, InterruptedException;

    /// Takes the observation before the point of no return. Any inspection that can wait for a
    /// timeout must come first, because quorum can return at any time.
    default ClusterView observeLast(DataReplacement.Observation observation)
            throws IOException, InterruptedException {
        return observation.take();
    }

    /// Returns the members of the record's incarnation that are running. A StatefulSet reports only
    /// its ready pods, because the others may be in a crash loop.
    ///
    /// @param seen as for [#report(ClusterView)]
    default RunningMembers running(ClusterView seen) throws IOException, InterruptedException {
        return new RunningMembers(0, List.of());
    }

    /// Returns the etcd version that the members last ran.
    EtcdVersion version() throws IOException, InterruptedException;

    /// Returns how much longer the members take to stop and start than those of a new cluster take
    /// to start.
    default Duration restartWait() {
        return Duration.ZERO;
    }

    /// Places the members of a new incarnation. Changes nothing.
    ///
    /// @param version the etcd version that the new data needs
    /// @param seen as for [#report(ClusterView)]
    /// @throws OperatorException if the replacement would be unsafe
    Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView seen)
            throws IOException, InterruptedException;

    /// Returns the rights, programs and files that the phases need. A phase must need nothing that
    /// is checked neither here, nor by [#space], nor by [#plan].
    List<Prerequisite> prerequisites(Intent.Restore request);

    /// Returns the check that the disk of each member has room for `bytes` and its reserve. Data
    /// that an interrupted run has staged counts as free.
    Prerequisite space(List<Intent.Placement> members, long bytes);

    /// Returns the platforms of the servers on which Quorate installs etcd.
    default Set<Platform> serverPlatforms(Intent.Restore request) throws IOException {
        return Set.of();
    }

    /// Describes the steps that remain of a replacement that has begun.
    List<String> remaining(Intent.Restore request, Phase next)
            throws IOException, InterruptedException;

    /// Gives the hosts any files without which their members cannot be stopped. `STAGE` includes
    /// this.
    default void prepareHosts(HeldLock lock) throws IOException, InterruptedException {}

    /// Completes a phase from `STAGE` to `PUBLISH`, other than `VERIFY`. From `STOP` on, a target
    /// may continue with the later phases.
    ///
    /// @param request for `START` and `PUBLISH`, has only the members that have their data. `STOP`
    ///   applies to all old members, and ends there if the request has no members.
    void apply(Phase phase, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException;

    /// Returns whether another client may have started the old members after phase `STOP` of this
    /// replacement, even if they are stopped again. Members that stay blocked need no such check.
    default boolean mayHaveRunSinceStop(Incarnation incarnation)
            throws IOException, InterruptedException {
        return false;
    }

    /// Returns since when clients can use the new members, or empty if they still cannot.
    default Optional<Instant> servingSince(Instant lastPhaseEnded) {
        return Optional.of(lastPhaseEnded);
    }

    /// Deletes the data that was staged for a replacement and not installed.
    void discard(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException;

    /// Copies a member's data to this machine.
    ///
    /// @param target becomes the copy of `member`; only its parent exists
    void fetch(DataReport.Copy copy, Path target) throws IOException, InterruptedException;

    /// Updates the spec after the last phase, and returns the commands that the cluster's owner
    /// still has to run.
    default Remedy conclude(Intent.Restore request) throws IOException, InterruptedException {
        return Remedy.NONE;
    }

    /// Removes anything that the target has started in order to reach the data.
    @Override
    default void close() {}
}

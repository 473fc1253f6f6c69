package dev.quorate.manager.replace;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Runs the sequence that replaces a cluster's data: [#begin], [#run] and [#finish]. If the source
/// is the data of members that can still run, [#stopSource] and [#commit] take the place of
/// [#begin].
///
/// @param lock the cluster's operation lock
public record DataReplacement(
        ClusterState state, InPlaceDriver driver, ReplacementSnapshot source, HeldLock lock) {
    /// A phase is repeated if a member fails right after it.
    private static final int PHASES_MAX = 20;

    /// Inspects the hosts of a driver.
    public interface Reporter {
        DataReport report() throws IOException, InterruptedException;
    }

    /// Observes the cluster at its stored addresses.
    public interface Observation {
        ClusterView take() throws IOException, InterruptedException;
    }

    /// The last action before the old members are superseded.
    public interface Saver {
        /// Backs up the running cluster if it has a quorum, and returns the backup's ID.
        ///
        /// @param served false if the record's incarnation has no state of its own
        Optional<String> save(ClusterView seen, boolean served)
                throws IOException, InterruptedException;
    }

    /// A replacement that the operator has confirmed.
    ///
    /// @param command the command line after `quorate` that resumes it
    /// @param origin the point at which the new lineage forks
    /// @param revision the revision that is restored
    /// @param served the first revision of the restored cluster
    public record Order(
            Request request,
            String command,
            InPlaceDriver.Layout layout,
            String origin,
            long revision,
            long served) {}

    /// Brings an outdated record in line with the hosts, unless an operation is running. See
    /// [DataReplacementPlanner#current].
    ///
    /// @param seen a recent report, which saves taking the lock if the record is current
    /// @return whether the record was changed
    public static boolean catchUp(
            ClusterState state, DataReport seen, Reporter hosts, Set<Incarnation> backedUp)
            throws IOException, InterruptedException {
        return current(state, seen, backedUp).isPresent()
                && update(state, () -> current(state, hosts.report(), backedUp));
    }

    /// Returns the record to write, if any.
    public interface Update {
        Optional<ClusterRecord> next() throws IOException, InterruptedException;
    }

    /// Changes the record under the operation lock, unless an operation is running.
    ///
    /// @return whether the record was changed
    public static boolean update(ClusterState state, Update update)
            throws IOException, InterruptedException {
        if (state.locks().holder(Role.OPERATION).isPresent()) {
            return false;
        }
        try (var held =
                state.locks()
                        .takeYielding(Role.OPERATION, "update of the cluster record", "quorate")) {
            var next = update.next();
            if (next.isPresent()) {
                held.check();
                state.write(next.get());
            }
            return next.isPresent();
        } catch (OperatorException failed) {
            if (failed.failure() == Failure.BUSY) {
                return false;
            }
            throw failed;
        }
    }

    private static Optional<ClusterRecord> current(
            ClusterState state, DataReport report, Set<Incarnation> backedUp) throws IOException {
        var record = state.record();
        return Optional.of(
                        DataReplacementPlanner.current(
                                record,
                                report,
                                backedUp,
                                state.awaitsVerification(record.incarnation())))
                .filter(next -> !next.equals(record));
    }

    /// Stages the data, saves the current state, and writes the new incarnation to the record. That
    /// one write supersedes the old members and any unfinished replacement, and suspends automatic
    /// repair and archiving. After a failure, the cluster is as it was.
    public void begin(Order order, Observation observation, Saver saver, InstantSource clock)
            throws IOException, InterruptedException {
        ClusterRecord record = state.record();
        if (DataReplacementPlanner.sourceMayChange(record, order.request())) {
            throw new IllegalStateException("the members of the source must be stopped first");
        }
        Intent.Restore request = order.layout().request();
        discardUnfinished(record);
        stage(request);
        InPlace next;
        try {
            next = checkAndSave(order, record, observation, saver, clock);
        } catch (OperatorException | IOException failed) {
            discardAfter(failed, request);
            throw failed;
        }
        source.keep(request.incarnation());
        lock.check();
        state.write(record.restoring(request.incarnation(), order.origin(), next));
        source.delete(record.incarnation());
    }

    /// Begins a replacement whose source can still accept writes, by stopping its members. The
    /// caller then compares the sources again, builds the snapshot, and calls [#commit].
    ///
    /// The record gets the new incarnation first, so that nothing starts the old members again. It
    /// has neither a revision nor a snapshot yet, so after a failure, the same command starts over
    /// and compares the sources again.
    ///
    /// @param confirmed the order from the first comparison
    /// @return the copies of the data. No member of the source runs on a host that responds.
    /// @throws OperatorException [ErrorCode#CONFLICT] if the hosts have changed since the plan
    public DataReport stopSource(
            Order confirmed, Observation observation, Saver saver, InstantSource clock)
            throws IOException, InterruptedException {
        ClusterRecord record = state.record();
        Incarnation incarnation = confirmed.layout().request().incarnation();
        discardUnfinished(record);
        driver.prepareHosts(lock);
        InPlace next = checkAndSave(confirmed, record, observation, saver, clock);
        lock.check();
        state.write(record.restoring(incarnation, "", next.withRevisions(0, confirmed.served())));
        source.delete(record.incarnation());

        driver.apply(Phase.STOP, new Intent.Restore(incarnation, List.of()), source, lock);
        DataReport stopped = driver.report(observation.take());
        // The stop skips a host that is unreachable at that moment.
        if (stopped.runs(next.source().orElseThrow().incarnation())) {
            throw oldMemberRuns();
        }
        return stopped;
    }

    private static OperatorException oldMemberRuns() {
        return ErrorCode.CONFLICT.error(
                "an old member is running again, and may have accepted more writes",
                Remedy.repeat());
    }

    /// Stages the data after [#stopSource], and makes the replacement resumable with that data.
    ///
    /// @param order has the layout of the confirmed order
    public void commit(Order order) throws IOException, InterruptedException {
        ClusterRecord record = state.record();
        InPlace chosen =
                record.inPlace().orElseThrow().withRevisions(order.revision(), order.served());
        stage(record.restore());
        lock.check();
        state.write(record.restoring(record.incarnation(), order.origin(), chosen));
        // A snapshot lets a command resume, so the record must describe it first.
        source.keep(record.incarnation());
    }

    private void discardUnfinished(ClusterRecord record) throws IOException, InterruptedException {
        if (record.state() == State.RESTORING) {
            driver.discard(record.restore(), source, lock);
        }
    }

    private void stage(Intent.Restore request) throws IOException, InterruptedException {
        try {
            driver.apply(Phase.STAGE, request, source, lock);
            source.appendChecksum();
        } catch (OperatorException | IOException failed) {
            discardAfter(failed, request);
            throw failed;
        }
    }

    private void discardAfter(Exception failed, Intent.Restore request)
            throws InterruptedException {
        try {
            driver.discard(request, source, lock);
        } catch (OperatorException | IOException left) {
            failed.addSuppressed(left);
        }
    }

    /// Checks the plan against one fresh observation, because the prompt and the staging can take
    /// minutes. Returns the replacement to record.
    private InPlace checkAndSave(
            Order order,
            ClusterRecord record,
            Observation observation,
            Saver saver,
            InstantSource clock)
            throws IOException, InterruptedException {
        Intent.Restore request = order.layout().request();
        ClusterView seen = driver.observeLast(observation);
        var layout = driver.plan(request.incarnation(), source.binaries().version(), seen);
        if (!layout.request().equals(request)
                || !order.layout().unreachable().containsAll(layout.unreachable())) {
            throw changed(state.name());
        }
        DataReport report = driver.report(seen);
        Optional<String> saved =
                saver.save(seen, DataReplacementPlanner.mayHaveServed(record, report));
        var next =
                new InPlace(
                        clock.instant(),
                        order.request(),
                        order.command(),
                        request.placements(),
                        order.revision(),
                        order.served(),
                        DataReplacementPlanner.replaced(record, report, saved),
                        DataReplacementPlanner.source(record, report, order.request()));
        return next.withUnfenced(
                DataReplacementPlanner.unfenced(record, report, order.layout().unreachable()));
    }

    /// Returns the error for a plan that no longer matches the cluster.
    public static OperatorException changed(String cluster) {
        return ErrorCode.CONFLICT.error(
                "cluster \"%s\" changed after this plan was made".formatted(cluster),
                "Nothing was changed by this command.",
                Remedy.check("run the same command again to get a new plan"));
    }

    /// Runs the remaining phases of the replacement in the record.
    ///
    /// @param applied is told of each phase that has been applied
    /// @param serving runs before each further phase once a majority of the new members serves
    /// @return the members that have the data. The others were lost after the start.
    public List<Placement> run(Consumer<Phase> applied, Runnable serving)
            throws IOException, InterruptedException {
        var record = state.record();
        if (record.hasMismatch()) {
            throw mismatch(record);
        }
        var request = record.restore();
        var unverified = state.hasSnapshot(request.incarnation());
        var report = driver.report();
        for (int round = 0; round < PHASES_MAX; round++) {
            var phase = DataReplacementPlanner.next(request, report, unverified);
            var intact = DataReplacementPlanner.intact(request, report);
            if (DataReplacementPlanner.serves(request, report)) {
                serving.run();
            }
            switch (phase) {
                case STAGE, STOP, SWAP -> {
                    if (!state.hasSnapshot(request.incarnation())
                            || !DataReplacementPlanner.mayInstall(request, report)) {
                        throw changed(state.name());
                    }
                    requireUnchangedSource(record, report);
                    driver.apply(phase, request, source, lock);
                }
                case START, PUBLISH -> driver.apply(phase, intact, source, lock);
                case VERIFY -> {
                    verify(record);
                    unverified = false;
                }
                case DONE -> {
                    return intact.placements();
                }
                case LOST -> throw lost(record);
            }
            applied.accept(phase);
            if (phase != Phase.VERIFY) {
                report = driver.report();
            }
        }
        throw ErrorCode.STEP_FAILED.error(
                "the restored members do not stay healthy",
                "The restored data is installed.",
                Subcommand.CLUSTER_STATUS.on(state.name()));
    }

    /// Fails if the members that the snapshot was read from may have accepted more writes. It then
    /// deletes the snapshot, so that the next run compares the sources again.
    private void requireUnchangedSource(ClusterRecord record, DataReport report)
            throws IOException, InterruptedException {
        if (DataReplacementPlanner.sourceRunsAgain(record, report)) {
            source.delete(record.incarnation());
            throw oldMemberRuns();
        }
        if (record.inPlace().orElseThrow().source().isPresent()
                && driver.mayHaveRunSinceStop(record.incarnation())) {
            source.delete(record.incarnation());
            throw ErrorCode.CONFLICT.error(
                    "another client has changed the members after their stop, so they may have run"
                            + " and accepted more writes",
                    Remedy.repeat());
        }
    }

    /// Stores a mismatch, because it cannot always be observed again: after a compaction, the
    /// members can only be compared with each other.
    private void verify(ClusterRecord record) throws IOException, InterruptedException {
        try {
            source.verify();
        } catch (OperatorException failed) {
            if (failed.code() == ErrorCode.VERIFICATION_FAILED) {
                lock.check();
                state.write(record.withMismatch(failed.problem()));
            }
            throw failed;
        }
    }

    /// Returns the error for a replacement that cannot be resumed, because its data is wrong.
    public static OperatorException mismatch(ClusterRecord record) {
        var last = record.inPlace().orElseThrow();
        Remedy remedy =
                Subcommand.BACKUP_STATUS
                        .on(record.name())
                        .comment("shows the other points that can be restored")
                        .then(
                                Subcommand.RESTORE_RUN
                                        .on(record.name())
                                        .with("--to-revision", "REVISION", "--in-place")
                                        .comment("restores one of them"));
        // Another undo would only resume a failed one.
        if (!last.request().equals(Request.UNDO)) {
            remedy = undo(record).then(remedy);
        }
        return ErrorCode.VERIFICATION_FAILED.error(last.mismatch().orElseThrow().text(), remedy);
    }

    /// Returns the error for a replacement in phase [Phase#LOST].
    public static OperatorException lost(ClusterRecord record) {
        return ErrorCode.QUORUM_LOST.error(
                "cannot resume the restore: its members were started and may have served clients,"
                        + " but most of them are unreachable or have lost their data",
                "The remaining members and the data from before the restore were not changed.",
                Subcommand.DR_RECOVER_QUORUM
                        .on(record.name())
                        .comment("recovers from the remaining members"));
    }

    private static Remedy undo(ClusterRecord record) {
        return Subcommand.RESTORE_UNDO
                .on(record.name())
                .comment("returns to the state before the restore");
    }

    /// Ends the replacement, after which the same command would begin a new one.
    public void finish() throws IOException, InterruptedException {
        var record = state.record();
        lock.check();
        state.write(record.in(State.ACTIVE));
        source.delete(record.incarnation());
        driver.discard(record.restore(), source, lock);
    }
}

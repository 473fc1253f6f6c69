package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.kit.KitRecord;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.directory.FormerStores;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Keeps escrows, the fencing tokens in stores and on hosts, and the marks in former stores
/// current. It runs after every command that makes changes and regularly in the daemon, so no
/// operation has to do that itself.
public final class EscrowService {
    private static final int UPLOADS_MAX = 64;

    /// How often the mark of a former store is tried once the recovery kit is current.
    private static final Duration MARK_RETRY = Duration.ofMinutes(5);

    private final ManagerState directory;
    private final ClusterConnector connector;
    private final ClaimService claims;

    public EscrowService(ManagerState directory, ClusterConnector connector, ClaimService claims) {
        this.directory = directory;
        this.connector = connector;
        this.claims = claims;
    }

    /// Returns whether the loss of this machine would leave members on servers without a manager.
    public static boolean missing(ClusterSpec spec) {
        return spec.onServers() && spec.backup().escrow().isEmpty();
    }

    /// Uploads every outdated escrow and fencing token, and then sends the tokens to the hosts. A
    /// failure is only a warning.
    public void updateAll(ProgressListener progress) {
        try {
            if (directory.stateStore().problem().isPresent()) {
                return;
            }
            List<StoredClusterState> all =
                    directory.clusters().stream().map(directory::clusterDirectory).toList();
            List<StoredClusterState> outdated = all.stream().filter(this::outdated).toList();
            List<Optional<Problem>> problems =
                    FanOut.threads(UPLOADS_MAX).map(outdated, this::update);
            for (int i = 0; i < outdated.size(); i++) {
                if (problems.get(i).isPresent()) {
                    warn(outdated.get(i), problems.get(i).get().text(), progress);
                }
            }
            for (StoredClusterState state : all) {
                claimHostsIf(state, spec -> ClaimService.hostsAreDue(state, spec));
                warnOfUnmarked(state, markFormerStores(state, /* regularRun= */ false), progress);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (IOException | UncheckedIOException | OperatorException e) {
            progress.warning("cannot update the escrows: " + e.getMessage());
        }
    }

    private static void warn(StoredClusterState state, String problem, ProgressListener progress)
            throws IOException {
        Escrow.recordFailure(state, problem);
        progress.warning(
                "the escrow of cluster \"%s\" is outdated: %s"
                        .formatted(state.name(), Text.printable(problem)));
        progress.next(
                Subcommand.BACKUP_NOW
                        .on(state.name())
                        .comment("uploads it; the daemon also retries"));
    }

    private void warnOfUnmarked(
            StoredClusterState state, List<Problem> problems, ProgressListener progress)
            throws IOException {
        if (problems.isEmpty()) {
            return;
        }
        problems.forEach(problem -> progress.warning(Text.printable(problem.text())));
        for (FormerStores.Entry former : state.formerStores().unmarked(directory.spec(state))) {
            progress.next(former.remedy(state.name()));
        }
    }

    /// Records in the cluster's former stores that the backups have moved. The daemon and `backup
    /// now` repeat this until it has worked, because older copies of a kit remain.
    ///
    /// @return the problems that the previous attempt did not have
    public List<Problem> markFormerStores(StoredClusterState state) throws InterruptedException {
        return markFormerStores(state, /* regularRun= */ true);
    }

    private List<Problem> markFormerStores(StoredClusterState state, boolean regularRun)
            throws InterruptedException {
        var problems = new ArrayList<Problem>();
        try {
            ClusterSpec spec = directory.spec(state);
            List<FormerStores.Entry> due = state.formerStores().due(spec);
            if (due.isEmpty() || !mayPublish(state, spec)) {
                return problems;
            }
            // A store may be gone for good. It delays other commands only while the kit names it.
            boolean kitOutdated = KitRecord.findOutdated(state, spec).isPresent();
            List<StoreAddress> failedBefore = state.formerStores().failed();
            for (FormerStores.Entry former : due) {
                if (former.failure().isEmpty()
                        || kitOutdated
                        || (regularRun && retryIsDue(former))) {
                    mark(state, former, reachAs(former, spec)).ifPresent(problems::add);
                }
            }
            // The escrow lists the failed stores.
            if (!failedBefore.equals(state.formerStores().failed()) && outdated(state)) {
                var _ = update(state);
            }
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // Other commands report a cluster that is unreadable.
        }
        return problems;
    }

    private boolean retryIsDue(FormerStores.Entry former) {
        Instant last = former.failedAt().orElse(Instant.EPOCH);
        return Duration.between(last, connector.clock().instant()).abs().compareTo(MARK_RETRY) >= 0;
    }

    /// A former store that is now the secondary may have been given its own profile.
    private static StoreAddress reachAs(FormerStores.Entry former, ClusterSpec spec) {
        return spec.backup().secondary().filter(former::isAt).orElse(former.address());
    }

    private Optional<Problem> mark(
            StoredClusterState state, FormerStores.Entry former, StoreAddress address)
            throws IOException, InterruptedException {
        Optional<Problem> cause;
        try (Cluster cluster = connector.open(directory, state)) {
            if (leadsToPrimary(cluster, address)) {
                cause =
                        Optional.of(
                                new Problem("this environment's endpoint leads to the new store"));
            } else {
                cause = claims.markAsMoved(cluster, address);
            }
        }
        Optional<Problem> failure = cause.map(why -> unmarked(state, address, why));
        boolean repeated = failure.isPresent() && failure.equals(former.failure());
        if (!repeated || retryIsDue(former)) {
            state.formerStores().recordAttempt(former, failure, connector.clock().instant());
        }
        return repeated || former.marked() ? Optional.empty() : failure;
    }

    /// An address without an endpoint takes that of the environment. After a move from AWS to a
    /// bucket of the same name, the mark would succeed in the wrong store.
    private static boolean leadsToPrimary(Cluster cluster, StoreAddress store) throws IOException {
        return Stores.complete(store).id().equals(Stores.complete(cluster.backupStore()).id());
    }

    private static Problem unmarked(StoredClusterState state, StoreAddress store, Problem cause) {
        return new Problem(
                "cannot record in %s that the backups of cluster \"%s\" have moved, so an earlier recovery kit may restore old data: %s"
                        .formatted(store.id(), state.name(), cause));
    }

    /// Marks a store for an operator who has its credentials. It need not be a known former store,
    /// because a state without them may have replaced the one that has moved the backups.
    ///
    /// @throws OperatorException if the store is the primary one, or cannot be marked
    public void markAsMoved(Cluster cluster, StoreAddress store)
            throws IOException, InterruptedException {
        if (leadsToPrimary(cluster, store)) {
            throw ErrorCode.USAGE.error(
                    "%s is the current backup store of cluster \"%s\""
                            .formatted(store.id(), cluster.name()),
                    Remedy.check(
                            "name the store that the cluster has left with --store, and unset any"
                                    + " variable for the new store's endpoint"));
        }
        new ClaimState(cluster.state()).requireCurrent();
        Optional<FormerStores.Entry> former = findDue(cluster, store);
        try {
            claims.requireMarkedAsMoved(cluster, store);
        } catch (OperatorException failed) {
            Remedy gone =
                    former.map(entry -> entry.declareGone(cluster.name())).orElse(Remedy.NONE);
            throw failed.withProblem("cannot mark %s: %s".formatted(store.id(), failed.problem()))
                    .withRemedy(failed.remedy().or(gone));
        }
        if (former.isPresent()) {
            cluster.state()
                    .formerStores()
                    .recordAttempt(former.get(), Optional.empty(), connector.clock().instant());
        }
    }

    /// Marks the source of a copy if it is a former store, while the command has its credentials.
    ///
    /// @return the problem, unless the previous attempt had the same one
    public Optional<Problem> markIfFormer(Cluster cluster, StoreAddress store)
            throws IOException, InterruptedException {
        Optional<FormerStores.Entry> former = findDue(cluster, store);
        if (former.isEmpty()
                || leadsToPrimary(cluster, store)
                || !mayPublish(cluster.state(), cluster.spec())) {
            return Optional.empty();
        }
        return mark(cluster.state(), former.get(), store);
    }

    private static Optional<FormerStores.Entry> findDue(Cluster cluster, StoreAddress store)
            throws IOException {
        return cluster.state().formerStores().due(cluster.spec()).stream()
                .filter(former -> Stores.complete(former.address()).id().equals(store.id()))
                .findFirst();
    }

    /// Returns the unmarked former store with this [StoreAddress#id], or the only one with this
    /// address.
    ///
    /// @throws OperatorException [ErrorCode#USAGE] if there is none
    public StoreAddress findUnmarked(Cluster cluster, String name) throws IOException {
        List<FormerStores.Entry> unmarked = cluster.state().formerStores().unmarked(cluster.spec());
        List<StoreAddress> stores = unmarked.stream().map(FormerStores.Entry::address).toList();
        List<StoreAddress> named =
                stores.stream().filter(store -> store.id().equals(name)).toList();
        if (named.isEmpty()) {
            named = stores.stream().filter(store -> store.toString().equals(name)).toList();
        }
        if (named.size() == 1) {
            return named.getFirst();
        }
        if (unmarked.isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "cluster \"%s\" has no former store without a mark".formatted(cluster.name()),
                    Subcommand.CLUSTER_STATUS.on(cluster.name()));
        }
        throw ErrorCode.USAGE.error(
                "'%s' does not name one of the former stores without a mark"
                        .formatted(Text.printable(name)),
                unmarked.stream()
                        .map(former -> former.declareGone(cluster.name()))
                        .collect(Remedy.inOrder()));
    }

    /// Stops reporting and contacting a former store, and records who has decided that.
    public void acceptGone(Cluster cluster, StoreAddress store, Caller caller) throws IOException {
        cluster.state().formerStores().forget(store);
        String text = "the former backup store %s has no mark".formatted(store.id());
        cluster.state()
                .append(
                        ClusterEvent.of(
                                cluster.clock().instant(), "accepted-loss", text, caller.user()));
    }

    private interface DueCheck {
        boolean isDue(ClusterSpec spec) throws IOException;
    }

    private void claimHostsIf(StoredClusterState state, DueCheck check)
            throws InterruptedException {
        try {
            if (isCurrentManager(state) && check.isDue(directory.spec(state))) {
                try (Cluster cluster = connector.open(directory, state)) {
                    var _ = ClaimService.claimHosts(cluster);
                }
            }
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // Other commands report a cluster that is unreadable.
        }
    }

    private static boolean isCurrentManager(StoredClusterState state) throws IOException {
        return state.writable() && new ClaimState(state).conflict().isEmpty();
    }

    /// Uploads a cluster's escrow if it is outdated.
    ///
    /// @return the problem, unless the previous attempt had the same one
    public Optional<Problem> retry(StoredClusterState state)
            throws IOException, InterruptedException {
        var problem = outdated(state) ? update(state) : Optional.<Problem>empty();
        claimHostsIf(
                state,
                spec ->
                        spec instanceof AdoptedSpec adopted
                                && ClaimService.nodesAreDue(
                                        state, adopted, connector.clock().instant()));
        if (problem.isEmpty() || problem.equals(Escrow.failure(state))) {
            return Optional.empty();
        }
        Escrow.recordFailure(state, problem.get().text());
        return problem;
    }

    private static boolean mayPublish(StoredClusterState state, ClusterSpec spec)
            throws IOException {
        return ClaimService.usesStore(state, spec)
                && isCurrentManager(state)
                && new ClaimState(state).unknownSuccessor().isEmpty()
                && new SettingsGate(state).unconfirmed(spec).isEmpty();
    }

    /// Returns whether an upload is due. Other commands report a cluster that is unreadable.
    private boolean outdated(StoredClusterState state) {
        try {
            ClusterSpec spec = directory.spec(state);
            return mayPublish(state, spec)
                    && (!new ClaimState(state).isPublished() || Escrow.outdated(state, spec));
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            return false;
        }
    }

    /// Uploads a cluster's escrow and fencing token, and returns why the escrow stays outdated. A
    /// token alone can wait for the next backup.
    private Optional<Problem> update(StoredClusterState state) {
        try (Cluster cluster = connector.open(directory, state)) {
            Optional<Problem> problem = claims.publish(cluster);
            return cluster.spec().backup().escrow().isEmpty() ? Optional.empty() : problem;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            return Optional.of(new Problem(Errors.toOperatorException(failed).problem()));
        }
    }
}

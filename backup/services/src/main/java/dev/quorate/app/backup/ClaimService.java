package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ClaimCheck;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Exchanges fencing tokens between a manager, its backup store and its hosts. A store that does
/// not respond delays each call by at most 15 seconds, and fails none.
public final class ClaimService implements ClusterConnector.Publisher, ClaimCheck {
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(15);

    /// Each attempt is an SSH login.
    private static final Duration NODE_RETRY = Duration.ofMinutes(1);

    private final StoreOpener stores;

    public ClaimService(StoreOpener stores) {
        this.stores = stores;
    }

    /// The last attempt to record a fencing token on all hosts.
    record HostAttempt(int format, FencingToken token, Instant at, boolean complete) {
        static StateRecord<HostAttempt> file(StoredClusterState state) {
            return state.record("claimed-hosts.json", HostAttempt.class);
        }
    }

    /// Uses the repository in the configured store.
    public interface StoreCall<T> {
        T on(BackupRepository repository) throws IOException, InterruptedException;
    }

    /// @throws OperatorException if the call fails or takes too long
    public <T> T callStore(Cluster cluster, StoreCall<T> call) throws InterruptedException {
        return callStore(stores, cluster, StoreChoice.CONFIGURED, call);
    }

    static <T> T callStore(
            StoreOpener stores, Cluster cluster, StoreChoice choice, StoreCall<T> call)
            throws InterruptedException {
        var task =
                new FutureTask<T>(() -> {
                    try (var store = ClusterStore.open(stores, cluster, choice)) {
                        return call.on(store.repository());
                    }
                });
        // The thread is never joined, because a disk may hang.
        Thread.startVirtualThread(task);
        try {
            return task.get(STORE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw Errors.toOperatorException(Objects.requireNonNull(failed.getCause()));
        } catch (TimeoutException _) {
            throw ErrorCode.STORE_UNREACHABLE.error(
                    "the backup store did not respond in time",
                    Subcommand.DOCTOR.on(cluster.name()));
        } finally {
            task.cancel(true);
        }
    }

    /// Returns whether the store has, or should have, anything of this cluster. Its folder is not
    /// created just for a fencing token.
    public static boolean usesStore(StoredClusterState state, ClusterSpec spec) throws IOException {
        // A manager that gives a cluster up must not replace the escrow of one that continues it.
        ClusterRecord.State lifecycle = state.record().state();
        if (lifecycle != ClusterRecord.State.ACTIVE && lifecycle != ClusterRecord.State.RESTORING) {
            return false;
        }
        if (new SettingsGate(state).onlyRestores()) {
            return false;
        }
        return !spec.backup().escrow().isEmpty() || new ClaimState(state).published().isPresent();
    }

    @Override
    public Optional<Problem> publish(Cluster cluster) throws IOException, InterruptedException {
        if (!usesStore(cluster.state(), cluster.spec())) {
            return Optional.empty();
        }
        try {
            return callStore(
                    cluster,
                    repository -> {
                        repository.requireOwner(
                                cluster.record().uid(), cluster.pki().signer().verifyingKey());
                        var _ = repository.settings(cluster).compareManager(List.of());
                        return repository.settings(cluster).publish(true);
                    });
        } catch (OperatorException failed) {
            return Optional.of(new Problem(failed.problem()));
        }
    }

    /// Records in a former store that the backups have moved, or returns why that failed.
    Optional<Problem> markAsMoved(Cluster cluster, StoreAddress former)
            throws InterruptedException {
        try {
            requireMarkedAsMoved(cluster, former);
            return Optional.empty();
        } catch (OperatorException failed) {
            return Optional.of(new Problem(failed.problem()));
        }
    }

    /// Like [#markAsMoved], but throws the failure.
    void requireMarkedAsMoved(Cluster cluster, StoreAddress former) throws InterruptedException {
        Optional<Problem> refusal =
                callStore(
                        stores,
                        cluster,
                        StoreChoice.of(former),
                        repository -> repository.settings(cluster).markAsMoved());
        if (refusal.isPresent()) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    refusal.get().text(),
                    Remedy.check(
                            "replace every copy of the recovery kit that names this store, or"
                                    + " delete the store"));
        }
    }

    /// Compares with the store before a change is planned. The hosts are compared when they are
    /// observed.
    ///
    /// @throws OperatorException if this manager is replaced or outdated
    @Override
    public void requireCurrent(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        ClaimState claims = new ClaimState(cluster.state());
        claims.requireCurrent();
        if (mayHaveFolder(cluster)) {
            try (var _ = progress.task("Comparing this state with the backup store")) {
                var _ =
                        callStore(
                                cluster,
                                repository ->
                                        repository
                                                .settings(cluster)
                                                .compareManager(repository.catalog().backups()));
            } catch (OperatorException failed) {
                progress.remark(
                        "this state could not be compared with the backup store: "
                                + failed.problem());
            }
        }
        claims.requireCurrent();
    }

    /// Compares with the hosts, for a change that does not observe them as those of a managed
    /// cluster.
    public static void requireAdmittedByHosts(Cluster cluster)
            throws IOException, InterruptedException {
        new ClaimState(cluster.state())
                .requireAdmitted(HostClaims.tokens(cluster.hostClaims(cluster.spec()).read()));
    }

    private static boolean mayHaveFolder(Cluster cluster) throws IOException {
        return cluster.spec().backup().store().isPresent()
                || new ClaimState(cluster.state()).published().isPresent();
    }

    /// Records the fencing token on all hosts, and returns those that are left for later.
    public static List<HostClaims.Reply> claimHosts(Cluster cluster)
            throws IOException, InterruptedException {
        FencingToken token = new ClaimState(cluster.state()).current().token();
        List<HostClaims.Reply> failed = cluster.hostClaims(cluster.spec()).claim();
        HostAttempt.file(cluster.state())
                .write(new HostAttempt(1, token, cluster.clock().instant(), failed.isEmpty()));
        return failed;
    }

    /// Returns whether the hosts have yet to be sent the fencing token. A managed host that has
    /// missed it is claimed when it is next observed.
    static boolean hostsAreDue(StoredClusterState state, ClusterSpec spec) throws IOException {
        return hostsNeedToken(state, spec) && lastAttempt(state).isEmpty();
    }

    /// Returns whether the daemon must send the fencing token to the nodes of an adopted cluster,
    /// for the first time or again.
    static boolean nodesAreDue(StoredClusterState state, AdoptedSpec spec, Instant now)
            throws IOException {
        if (!hostsNeedToken(state, spec)) {
            return false;
        }
        Optional<HostAttempt> last = lastAttempt(state);
        if (last.isEmpty()) {
            return true;
        }
        return !last.get().complete()
                && Duration.between(last.get().at(), now).abs().compareTo(NODE_RETRY) > 0;
    }

    private static Optional<HostAttempt> lastAttempt(StoredClusterState state) throws IOException {
        FencingToken token = new ClaimState(state).current().token();
        return HostAttempt.file(state)
                .readIfValid()
                .filter(attempt -> attempt.token().equals(token));
    }

    private static boolean hostsNeedToken(StoredClusterState state, ClusterSpec spec)
            throws IOException {
        if (spec.accessibleHosts().isEmpty()
                || new SettingsGate(state).onlyRestores()
                || state.record().state() != ClusterRecord.State.ACTIVE) {
            return false;
        }
        FencingToken token = new ClaimState(state).current().token();
        boolean takenOver = token.claim().replaces(Claim.FIRST);
        boolean news =
                switch (spec) {
                    case ManagedSpec _ -> takenOver || token.settings().number() > 1;
                    case AdoptedSpec _ -> takenOver;
                };
        return news && !new ClaimState(state).casAwaitEscrow(spec);
    }
}

package dev.quorate.app.backup;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Keeps escrows current. It runs after every command that makes changes and regularly in the
/// daemon, so no operation has to upload the escrow itself.
public record EscrowService(
        ManagerState directory, ClusterConnector connector, StoreOpener stores) {
    /// The longest time by which an unresponsive store delays the end of a command.
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /// Returns the commands that enable the escrow of a managed cluster.
    public static Remedy enable(String cluster) {
        return Remedy.shell("age-keygen -o recovery.txt")
                .comment("prints AGE_KEY; keep the file on another machine")
                .then(Subcommand.CLUSTER_APPLY.on(cluster).with("--escrow-recipient", "AGE_KEY"));
    }

    /// Returns whether the loss of this machine would leave members on servers without a manager.
    public static boolean missing(ClusterSpec spec) {
        return spec.onServers() && spec.backup().escrow().isEmpty();
    }

    /// Uploads every outdated escrow. A failure is only a warning.
    public void updateAll(ProgressListener progress) {
        // Not closed, because closing would wait for a disk that hangs.
        var threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            if (directory.stateStore().problem().isPresent()) {
                return;
            }
            var outdated =
                    directory.clusters().stream()
                            .map(directory::clusterDirectory)
                            .filter(this::outdated)
                            .toList();
            var uploads =
                    threads.invokeAll(
                            outdated.stream()
                                    .<Callable<Optional<String>>>map(state -> () -> update(state))
                                    .toList(),
                            TIMEOUT.toMillis(),
                            TimeUnit.MILLISECONDS);
            for (int i = 0; i < uploads.size(); i++) {
                var name = outdated.get(i).name();
                var problem =
                        uploads.get(i).isCancelled()
                                ? Optional.of("the backup store did not respond in time")
                                : uploads.get(i).get();
                if (problem.isPresent()) {
                    Escrow.recordFailure(outdated.get(i), problem.get());
                    progress.warning(
                            "the escrow of cluster \"%s\" is outdated: %s"
                                    .formatted(name, Text.printable(problem.get())));
                    progress.next(
                            Subcommand.BACKUP_NOW
                                    .on(name)
                                    .comment("uploads it; the daemon also retries"));
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (IOException | UncheckedIOException | OperatorException | ExecutionException e) {
            progress.warning("cannot update the escrows: " + e.getMessage());
        } finally {
            threads.shutdownNow();
        }
    }

    /// Uploads a cluster's escrow if it is outdated.
    ///
    /// @return the problem, unless the previous attempt had the same one
    public Optional<String> retry(StoredClusterState state)
            throws IOException, InterruptedException {
        var problem = outdated(state) ? update(state) : Optional.<String>empty();
        if (problem.isEmpty() || problem.equals(Escrow.failure(state))) {
            return Optional.empty();
        }
        Escrow.recordFailure(state, problem.get());
        return problem;
    }

    /// Returns whether an upload is due. Other commands report a cluster that is unreadable.
    private boolean outdated(StoredClusterState state) {
        try {
            // A manager that gives a cluster up must not replace the escrow of one that continues
            // it.
            var lifecycle = state.record().state();
            return (lifecycle == ClusterRecord.State.ACTIVE
                            || lifecycle == ClusterRecord.State.RESTORING)
                    && Escrow.outdated(state, directory.spec(state))
                    && state.writable();
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            return false;
        }
    }

    /// Uploads a cluster's escrow, and returns the problem if that fails.
    private Optional<String> update(StoredClusterState state) throws InterruptedException {
        try (var cluster = connector.open(directory, state);
                var store = ClusterStore.open(stores, cluster)) {
            var repository = store.repository();
            repository.requireOwner(state.record().uid(), cluster.pki().signer().verifyingKey());
            return repository
                    .escrow()
                    .update(state, cluster.spec(), true, connector.clock().instant());
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            return Optional.of(Errors.toOperatorException(failed).problem());
        }
    }
}

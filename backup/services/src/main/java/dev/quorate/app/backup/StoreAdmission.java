package dev.quorate.app.backup;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Runs a [StoreTrial] on each store that a spec adds, and decides whether a failure refuses the
/// spec. A failure of the secondary store is always a warning, because that store never blocks
/// backups. It also asks the [EncryptionGate] about those stores, before a command changes
/// anything.
public record StoreAdmission(StoreOpener stores, ManagerState state, ProgressListener progress) {
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    /// Tries the stores of a new or adopted cluster.
    ///
    /// @throws OperatorException if the primary store cannot be used
    public void require(ClusterSpec spec, boolean dryRun) throws IOException, InterruptedException {
        require(storesOf(spec), spec, dryRun, "Nothing was registered.");
    }

    /// Like [#require], for the stores that a change adds.
    public void requireAdded(ClusterSpec current, ClusterSpec desired, boolean dryRun)
            throws IOException, InterruptedException {
        require(added(current.backup(), desired.backup()), desired, dryRun, "Nothing was changed.");
    }

    /// Refuses the spec of a new cluster if it would start a repository without a choice of
    /// encryption.
    ///
    /// @throws OperatorException with a remedy for a command that can write a recovery kit
    public static void requireEncryptionChoice(ClusterSpec spec) {
        List<StoreAddress> undecided = spec.backup().storesWithoutEncryptionChoice();
        if (!undecided.isEmpty()) {
            throw refusal(undecided.getFirst(), spec);
        }
    }

    /// Like [#requireEncryptionChoice(ClusterSpec)], for a cluster in the state. The stores that
    /// its spec already uses without a choice continue.
    public void requireEncryptionChoice(ClusterSpec current, ClusterSpec desired)
            throws IOException {
        List<String> known =
                current.backup().storesWithoutEncryptionChoice().stream()
                        .map(StoreAdmission::id)
                        .toList();
        for (StoreAddress address : desired.backup().storesWithoutEncryptionChoice()) {
            if (!known.contains(id(address)) && !admitsUnencrypted(address, desired.name())) {
                throw refusal(address, desired);
            }
        }
    }

    /// A spec from an earlier version may leave the endpoint to the environment.
    private static String id(StoreAddress address) {
        return Stores.complete(address).id();
    }

    private boolean admitsUnencrypted(StoreAddress address, String cluster) throws IOException {
        VerifyingKey key = state.clusterDirectory(cluster).openPki().signer().verifyingKey();
        try (var _ = progress.task("Checking " + address);
                BackupStore store = bounded(cluster, LISTING_TIMEOUT).open(address)) {
            return EncryptionGate.withoutSpec(address, store, cluster, key).admitsUnencrypted();
        } catch (OperatorException _) {
            // A store that cannot be read may be empty.
            return false;
        }
    }

    private static OperatorException refusal(StoreAddress address, ClusterSpec spec) {
        return EncryptionGate.refusal(
                address,
                spec.name(),
                Remedy.repeat()
                        .with("--recovery-kit", "FILE")
                        .comment("encrypts them for the keys in FILE, which you must save")
                        .or(
                                Remedy.repeat()
                                        .with(EncryptionGate.OPTION)
                                        .comment("stores them unencrypted")));
    }

    private void require(
            List<StoreAddress> addresses, ClusterSpec desired, boolean dryRun, String unchanged)
            throws IOException, InterruptedException {
        for (StoreAddress address : addresses) {
            try (var _ = progress.task("Checking " + address)) {
                var trial = new StoreTrial(stores, address, desired.name());
                if (dryRun) {
                    var _ = trial.runReadOnly();
                    nameOmittedRequests(address);
                } else {
                    trial.run(progress);
                }
            } catch (OperatorException failed) {
                if (isPrimary(address, desired)) {
                    throw failed.withUnchanged(unchanged);
                }
                warn("copies to the secondary store will fail", failed);
            }
        }
    }

    /// Tries the stores of a cluster or a daemon that must start even if they are down, so it only
    /// warns. It writes nothing to a store that has backups of the cluster: a pod registers its
    /// cluster at every start.
    public void advise(ClusterSpec spec, boolean dryRun) throws IOException, InterruptedException {
        for (StoreAddress address : storesOf(spec)) {
            try (var _ = progress.task("Checking " + address)) {
                boolean inUse = boundedTrial(address, spec.name(), LISTING_TIMEOUT).runReadOnly();
                if (!inUse && spec.backup().storesWithoutEncryptionChoice().contains(address)) {
                    OperatorException refusal =
                            EncryptionGate.refusal(
                                    address, spec.name(), EncryptionGate.CHOOSE_IN_FILE);
                    warn("backups will be refused", refusal);
                }
                if (dryRun) {
                    nameOmittedRequests(address);
                } else if (!inUse) {
                    boundedTrial(address, spec.name(), REQUEST_TIMEOUT).run(progress);
                }
            } catch (OperatorException failed) {
                warn(
                        isPrimary(address, spec)
                                ? "backups may fail"
                                : "copies to the secondary store may fail",
                        failed);
            }
        }
    }

    private StoreTrial boundedTrial(StoreAddress address, String cluster, Duration timeout) {
        return new StoreTrial(bounded(cluster, timeout), address, cluster);
    }

    private StoreOpener bounded(String cluster, Duration timeout) {
        return (at, settings) ->
                stores.open(at, settings.withRetries(1, timeout).fromSpecOf(cluster));
    }

    private List<StoreAddress> storesOf(ClusterSpec spec) {
        var addresses = new ArrayList<StoreAddress>();
        spec.backup().store().ifPresent(addresses::add);
        spec.backup().secondary().ifPresent(addresses::add);
        addresses.removeIf(state::isOwnStore);
        return addresses;
    }

    private List<StoreAddress> added(BackupSettings before, BackupSettings after) {
        var added = new ArrayList<StoreAddress>();
        if (!after.store().equals(before.store())) {
            after.store().ifPresent(added::add);
        }
        if (!after.secondary().equals(before.secondary())) {
            after.secondary().ifPresent(added::add);
        }
        added.removeIf(state::isOwnStore);
        return added;
    }

    private static boolean isPrimary(StoreAddress address, ClusterSpec spec) {
        return spec.backup().store().equals(Optional.of(address));
    }

    private void nameOmittedRequests(StoreAddress address) {
        progress.remark(
                "listed %s; a dry run does not try to write, read back, replace or delete objects"
                        .formatted(address));
    }

    private void warn(String consequence, OperatorException failed) {
        progress.warning(
                "%s: %s; %s"
                        .formatted(consequence, failed.problem(), failed.remedy().first().text()));
    }
}

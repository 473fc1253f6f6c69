package dev.quorate.app.takeover;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DigestSet;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Builds the key that replaces a repository's signing key, from a scan of its stores. Rotations
/// and takeovers share it.
public final class SuccessorKey {
    /// A shared state limits all keys and certificates of a cluster to 1 MiB.
    private static final int SHARED_ENDORSED_MAX = 20_000;

    private final StoreOpener stores;
    private final String cluster;
    private final VerifyingKey current;
    private final boolean sharedState;
    private final EndorsementScan scan;
    private final SigningKey fresh = SigningKey.create();
    private final List<VerifyingKey> replaced;
    private final List<StoreAddress> ownStores = new ArrayList<>();
    private Optional<Problem> secondaryProblem = Optional.empty();

    /// @param leakedSince objects that a store has received since then are not endorsed
    public SuccessorKey(
            StoreOpener stores,
            String cluster,
            VerifyingKey current,
            Optional<Instant> leakedSince,
            boolean sharedState) {
        this.stores = stores;
        this.cluster = cluster;
        this.current = current;
        this.sharedState = sharedState;
        this.scan = new EndorsementScan(cluster, current, leakedSince);
        this.replaced = new ArrayList<>(current.andPredecessors());
    }

    /// Scans the primary store.
    public void scanPrimary(StoreAddress address, BackupStore store, RecordIndex index)
            throws IOException {
        scan.add(store, index);
        ownStores.add(address);
    }

    /// Scans the secondary store, which has its own records and may have older backups. A failure
    /// becomes one of the [#omissions].
    public void scanSecondary(StoreAddress address) {
        try (BackupStore store = stores.open(address)) {
            RecordIndex index = BackupRepository.open(store, cluster).indexed(current).index();
            if (scan.add(store, index)) {
                ownStores.add(address);
            }
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            omitSecondary(failed);
        }
    }

    /// Records why the secondary store was not scanned.
    public void omitSecondary(Exception failed) {
        secondaryProblem =
                Optional.of(
                        new Problem(
                                "cannot read the secondary store: "
                                        + Errors.toOperatorException(failed).problem()));
    }

    /// Adds keys that the new key replaces without endorsing any of their objects.
    public void depose(List<VerifyingKey> rivals) {
        replaced.addAll(rivals);
    }

    /// Excludes what an earlier successor of the key has not endorsed.
    public void respect(VerifyingKey earlierSuccessor) {
        scan.respect(earlierSuccessor);
    }

    public EndorsementScan.Summary summary() {
        return scan.summary();
    }

    /// Describes what the scan could not read.
    public List<String> omissions() {
        var omissions = new ArrayList<String>();
        if (scan.unread().any()) {
            omissions.add(scan.unread().text());
        }
        secondaryProblem.map(Problem::text).ifPresent(omissions::add);
        return omissions;
    }

    /// Returns the [#omissions] with their consequence.
    public List<String> warnings() {
        return omissions().stream()
                .map(cause ->
                        cause
                                + "; the new key does not endorse unread objects, so restoring them"
                                + " needs the old fingerprint")
                .toList();
    }

    /// Returns the new key with the endorsements so far.
    ///
    /// @throws OperatorException if the state cannot hold that many
    public SigningKey key() {
        DigestSet endorsed = scan.endorsed();
        int limit = sharedState ? SHARED_ENDORSED_MAX : SigningKey.ENDORSED_MAX;
        if (endorsed.size() > limit) {
            throw ErrorCode.UNSAFE.error(
                    "cannot replace the signing key: the backups have more than %d signed objects"
                            .formatted(limit),
                    "The key and the backups are unchanged.",
                    Remedy.check(
                            "shorten the retention and prune the backups, or continue in another"
                                    + " store prefix"));
        }
        return fresh.replacing(replaced, endorsed);
    }

    /// A write to a repository.
    public interface Write {
        void to(BackupRepository repository) throws IOException, InterruptedException;
    }

    /// Writes to each scanned store of this cluster, without a fence. A failure of the secondary
    /// store is only a warning, because the next copy catches up.
    public void write(Write write, ProgressListener progress)
            throws IOException, InterruptedException {
        for (StoreAddress address : ownStores) {
            try (BackupStore store = stores.open(address)) {
                write.to(BackupRepository.open(store, cluster));
            } catch (IOException | OperatorException failed) {
                if (address.equals(ownStores.getFirst())) {
                    throw failed;
                }
                progress.warning(
                        "cannot write to the secondary store: "
                                + Errors.toOperatorException(failed).problem());
            }
        }
    }
}

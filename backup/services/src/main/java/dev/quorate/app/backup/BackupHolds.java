package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold.SplitBrain;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.RetentionHolds;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.Optional;

/// Changes a backup's hold in the open store, and then in the other store of the spec. No other
/// service writes a hold. A store that is not in the spec is changed alone.
///
/// A store that lacks the backup gets no hold, because a copy brings the two together. The failure
/// of the other store does not fail the change, and is returned as [Missed].
public record BackupHolds(BackupScope scope) {

    /// Why the other store lacks a change, and the command that completes it.
    public record Missed(String problem, Remedy remedy) {}

    /// @param changed false if there was nothing to do
    public record Outcome(boolean changed, Optional<Missed> missed) {}

    /// Holds a backup, unless it has a hold.
    public Outcome place(Manifest backup, HoldTerms terms)
            throws IOException, InterruptedException {
        SigningKey key = scope.requireOwnership().pki().signer();
        if (!scope.repository().holds().place(backup, terms, key)) {
            return new Outcome(false, Optional.empty());
        }
        return new Outcome(true, inSecondary(backup, holds -> holds.place(backup, terms, key)));
    }

    /// See [RetentionHolds#recordSplitBrain].
    public Optional<Missed> recordSplitBrain(Manifest backup, SplitBrain writes, HoldTerms ifUnheld)
            throws IOException, InterruptedException {
        SigningKey key = scope.requireOwnership().pki().signer();
        Change record = holds -> holds.recordSplitBrain(backup, writes, ifUnheld, key);
        record.apply(scope.repository().holds());
        return inSecondary(backup, record);
    }

    /// Holds a backup until it is released, in place of any earlier end.
    Optional<Missed> hold(Manifest backup, String reason) throws IOException, InterruptedException {
        SigningKey key = scope.requireOwnership().pki().signer();
        HoldTerms terms = scope.repository().holds().hold(backup, reason, key);
        Optional<StoreAddress> other = otherStore();
        if (other.isEmpty()) {
            return Optional.empty();
        }
        Change same = holds -> holds.hold(backup, terms, key);
        return holdIn(other.get(), backup, same)
                .map(problem -> new Missed(problem, Remedy.repeat().comment("when it is back")));
    }

    /// Removes a backup's hold. The other store would keep it, because no deletion is copied.
    Outcome release(Manifest backup) throws IOException, InterruptedException {
        Cluster cluster = scope.requireOwnership();
        boolean held = release(scope.repository(), scope.isConfiguredStore(), cluster, backup);
        Optional<StoreAddress> other = otherStore();
        if (other.isEmpty()) {
            return new Outcome(held, Optional.empty());
        }
        boolean primary = !isSecondary(other.get());
        try {
            held |= call(other.get(), there -> release(there, primary, cluster, backup));
            return new Outcome(held, Optional.empty());
        } catch (OperatorException failed) {
            String problem =
                    "cannot release backup %s in %s: %s"
                            .formatted(backup.id(), describe(other.get()), failed.problem());
            // By then, this store may have pruned the backup.
            Remedy again =
                    Subcommand.BACKUP_RELEASE
                            .on(scope.name())
                            .with(backup.id())
                            .withAll(other.get().arguments());
            return new Outcome(held, Optional.of(new Missed(problem, again)));
        }
    }

    /// @param primary only the primary store is sure to have the decision about a split brain
    private static boolean release(
            BackupRepository repository, boolean primary, Cluster cluster, Manifest backup)
            throws IOException {
        Optional<SplitBrain> writes =
                repository.holds().splitBrain(backup, cluster.pki().signer().verifyingKey());
        if (primary && writes.isPresent() && !writes.get().accepted()) {
            throw ErrorCode.SPLIT_BRAIN_UNDECIDED.error(
                    "cannot release backup %s: it has the writes of a split brain, %s"
                            .formatted(backup.id(), writes.get().describe()),
                    "The backup is still held.",
                    new ReturnedCopies.Saved(backup.id().toString(), writes.get())
                            .remedy(cluster.name()));
        }
        return repository.holds().release(backup);
    }

    private interface Change {
        void apply(RetentionHolds holds) throws IOException, InterruptedException;
    }

    /// Repeats a change of Quorate's own. Its remedy is a copy, because `backup hold` would remove
    /// the hold's end.
    private Optional<Missed> inSecondary(Manifest backup, Change change)
            throws IOException, InterruptedException {
        if (!scope.isConfiguredStore() || scope.secondary().isEmpty()) {
            return Optional.empty();
        }
        return holdIn(scope.secondary().get(), backup, change)
                .map(problem -> new Missed(problem, Subcommand.BACKUP_COPY.on(scope.name())));
    }

    /// Returns the problem, if the store fails.
    private Optional<String> holdIn(StoreAddress store, Manifest backup, Change change)
            throws IOException, InterruptedException {
        try {
            return call(
                    store,
                    there -> {
                        if (there.complete(backup)) {
                            change.apply(there.holds());
                        }
                        return Optional.empty();
                    });
        } catch (OperatorException failed) {
            return Optional.of(
                    "cannot hold backup %s in %s: %s"
                            .formatted(backup.id(), describe(store), failed.problem()));
        }
    }

    private <T> T call(StoreAddress store, ClaimService.StoreCall<T> call)
            throws InterruptedException {
        return ClaimService.callStore(
                scope.stores(), scope.cluster().orElseThrow(), StoreChoice.of(store), call);
    }

    private Optional<StoreAddress> otherStore() throws IOException {
        if (scope.isConfiguredStore() || scope.secondary().isEmpty()) {
            return scope.secondary();
        }
        String open = Stores.complete(scope.address()).id();
        StoreAddress primary = scope.cluster().orElseThrow().backupStore();
        if (open.equals(Stores.complete(primary).id())) {
            // The option names it with other settings, such as a profile.
            return scope.secondary();
        }
        if (open.equals(Stores.complete(scope.secondary().get()).id())) {
            return Optional.of(primary);
        }
        return Optional.empty();
    }

    private String describe(StoreAddress store) throws IOException {
        String role = isSecondary(store) ? "secondary" : "primary";
        return "the %s store %s".formatted(role, store);
    }

    private boolean isSecondary(StoreAddress store) throws IOException {
        return scope.secondary().equals(Optional.of(store));
    }
}

package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.copy.CopyMemory;
import dev.quorate.backup.copy.RepositoryCopy;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Copies the repository of one cluster to another store.
public final class CopyService {
    private final BackupScope scope;
    private final InstantSource clock;
    private boolean unencryptedAllowed;

    public CopyService(BackupScope scope, InstantSource clock) {
        this.scope = scope;
        this.clock = clock;
    }

    /// The result of a copy.
    ///
    /// @param rejected the number of objects that failed verification or could not be read
    /// @param problems why the copy is incomplete
    /// @param unencrypted the number of older backups and segments that were left out, because the
    ///   target must not receive unencrypted data
    /// @param current whether the target has the newest data that this manager stored
    public record Copied(
            String from,
            String to,
            int backups,
            int segments,
            int objects,
            long bytes,
            long rejected,
            int unencrypted,
            boolean current,
            List<String> problems) {}

    /// Returns the command that copies a cluster's backups from one store to another.
    public static Remedy command(String cluster, StoreAddress from, StoreAddress to) {
        var target =
                to.arguments().stream()
                        .map(word ->
                                switch (word) {
                                    case "--store" -> "--to";
                                    default -> word.replaceFirst("^--", "--to-");
                                });
        return Subcommand.BACKUP_COPY
                .on(cluster)
                .withAll(from.arguments())
                .withAll(target.toList());
    }

    /// Lets the target receive unencrypted backups, because the operator has said so.
    public void allowUnencrypted() {
        unencryptedAllowed = true;
    }

    /// Copies to the secondary store in the spec, and creates it if it is a directory.
    public Copied copyToSecondary(ProgressListener progress)
            throws IOException, InterruptedException {
        var _ = scope.requireTrust();
        return copy(
                scope.secondary()
                        .orElseThrow(() ->
                                usage(
                                        "cluster %s has no backup.secondary in its spec"
                                                .formatted(scope.name()))),
                progress);
    }

    /// Like [#copyToSecondary], for another store.
    public Copied copy(StoreAddress to, ProgressListener progress)
            throws IOException, InterruptedException {
        var _ = scope.requireTrust();
        Stores.createDirectory(to);
        Instant begun = clock.instant();
        try (var _ = progress.resumable()) {
            Copied copied = copy(to, new HashMap<>(), CopyMemory.none(), () -> {}, progress);
            if (copied.problems().isEmpty()) {
                recordIfSecondary(to, begun);
            }
            return copied;
        }
    }

    /// Without this record, the empty mount point of its disk would pass for a new store.
    private void recordIfSecondary(StoreAddress to, Instant begun) throws IOException {
        Optional<StoreAddress> secondary = scope.secondary().filter(spec -> isSameStore(spec, to));
        if (secondary.isEmpty() || !scope.isConfiguredStore()) {
            return;
        }
        StoredClusterState state = scope.cluster().orElseThrow().state();
        if (state.writable()) {
            SecondaryStatus.read(state, secondary.get()).copied(begun, "").write(state);
        }
    }

    /// @param rejected see [RepositoryCopy.Context]
    /// @param before checked before each write
    public Copied copy(
            StoreAddress to,
            Map<StoredObject, String> rejected,
            CopyMemory memory,
            SnapshotUploader.Gate before,
            ProgressListener progress)
            throws IOException, InterruptedException {
        if (isSameStore(to, scope.address())) {
            throw usage("the source and the target are both " + to);
        }
        var trusted = scope.requireTrust();
        var signer = Optional.<SigningKey>empty();
        if (scope.cluster().isPresent()) {
            signer =
                    Optional.of(scope.cluster().get().pki().signer())
                            .filter(own ->
                                    new SignatureStatus.Signed(own.verifyingKey())
                                            .isSignedBy(trusted));
        }
        try (var target = open(to);
                var transfer = progress.transfer()) {
            if (memory.isNew()) {
                requireReachable(target, to);
            }
            EncryptionGate encryption = encryptionGate(target, to);
            var done =
                    new RepositoryCopy(scope.store(), target, scope.name(), trusted)
                            .run(
                                    new RepositoryCopy.Context(
                                            signer,
                                            scope.secondary()
                                                    .filter(spec -> isSameStore(spec, to))
                                                    .isPresent(),
                                            scope.highWatermark(),
                                            rejected,
                                            scope.scratch(),
                                            before,
                                            encryption,
                                            transfer,
                                            clock),
                                    memory);
            if (done.unencrypted() > 0 && done.missing().isPresent()) {
                throw encryption.refusal().withUnchanged("Only encrypted backups were copied.");
            }
            var problems = new ArrayList<String>();
            if (done.rejected() > 0) {
                problems.add(
                        "skipped %s in %s that failed verification or could not be read: %s"
                                .formatted(
                                        Text.count(done.rejected(), "object"),
                                        scope.address(),
                                        String.join("; ", done.examples())));
            }
            done.missing()
                    .ifPresent(what ->
                            problems.add(
                                    "%s is missing or corrupt in %s"
                                            .formatted(what, scope.address())));
            if (done.unexplainedStart()) {
                transfer.remark(
                        "without the signing key, the copy cannot record that older segments"
                                + " had been pruned; backup verify may report them as missing");
            }
            return new Copied(
                    scope.address().toString(),
                    to.toString(),
                    done.backups(),
                    done.segments(),
                    done.objects(),
                    done.bytes(),
                    done.rejected(),
                    done.unencrypted(),
                    done.missing().isEmpty(),
                    problems);
        }
    }

    private BackupStore open(StoreAddress to) throws IOException {
        return scope.cluster().isPresent()
                ? ClusterStore.open(scope.stores(), scope.cluster().get(), StoreChoice.of(to))
                        .store()
                : scope.stores().open(to);
    }

    private EncryptionGate encryptionGate(BackupStore target, StoreAddress to) throws IOException {
        EncryptionGate gate =
                BackupRepository.open(target, scope.name())
                        .encryptionGate()
                        .orElseGet(() ->
                                EncryptionGate.withoutSpec(
                                        to, target, scope.name(), scope.requireTrust()));
        if (unencryptedAllowed || (to.isRemote() && signedSpecDisablesEncryption())) {
            gate.allowUnencrypted();
        }
        return gate;
    }

    /// Returns the choice that is stored with the backups, for a machine that lacks the cluster.
    private boolean signedSpecDisablesEncryption() throws IOException {
        return scope.cluster().isEmpty()
                && scope.spec().filter(spec -> spec.backup().encryptionDisabled()).isPresent();
    }

    /// Replaces the store's remedy, which names the options of the source.
    private void requireReachable(BackupStore target, StoreAddress to) throws IOException {
        try (var objects = target.list(new RepositoryLayout(scope.name()).successions())) {
            var _ = objects.findFirst();
        } catch (OperatorException failed) {
            throw failed.withProblem("cannot copy to %s: %s".formatted(to, failed.problem()))
                    .withUnchanged("Nothing was copied.")
                    .withRemedy(
                            Subcommand.BACKUP_LIST
                                    .on(scope.name())
                                    .withAll(to.arguments())
                                    .comment("tests access to the target"));
        }
    }

    private static OperatorException usage(String problem) {
        return ErrorCode.USAGE.error(
                problem,
                "Nothing was copied.",
                Remedy.check(
                        "name another store with --to file:///DIR, "
                                + StoreAddressParser.remoteForms()));
    }

    /// Returns whether two addresses name the same store, once both are completed. A spec from an
    /// earlier version may leave the endpoint to the environment.
    private static boolean isSameStore(StoreAddress first, StoreAddress second) {
        return Stores.complete(first).id().equals(Stores.complete(second).id());
    }
}

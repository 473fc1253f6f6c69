package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/// Takes and verifies the backup with which the creation or the adoption of a cluster ends.
public final class FirstBackup {
    /// A running daemon starts its own first snapshot as soon as the cluster is registered.
    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(30);

    private final Repositories repositories;
    private final Function<BackupScope, BackupService> backups;

    public FirstBackup(Repositories repositories, Function<BackupScope, BackupService> backups) {
        this.repositories = repositories;
        this.backups = backups;
    }

    /// The backup, and what an operator needs to use it on another machine.
    ///
    /// @param signer the fingerprint of the key that signs the backups
    /// @param earlierSigners the fingerprints of the keys that it replaced
    /// @param restoreCommand restores the latest point on a machine without this state directory
    /// @param recoveryCommand see [RecoveryCommand#of]
    public record Taken(
            BackupInfo backup,
            @JsonProperty("signerFingerprint") String signer,
            @JsonProperty("earlierSignerFingerprints") List<String> earlierSigners,
            RecoveryCommand restoreCommand,
            RecoveryCommand recoveryCommand,
            @JsonIgnore boolean hasKit,
            @JsonIgnore boolean daemonRunning) {}

    /// Takes the backup.
    ///
    /// @param done what remains after a failure, such as `The cluster is registered`
    /// @throws OperatorException if the backup fails
    public Taken take(String name, String done, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (BackupScope.Writable scope =
                repositories.openForWriting(name, StoreChoice.CONFIGURED)) {
            BackupService.Created created =
                    backups.apply(scope).create(caller, LOCK_TIMEOUT, progress);
            created.warnings().forEach(progress::warning);
            created.caveats().forEach(progress::warning);
            VerifyingKey key = scope.requireTrust();
            Cluster cluster = scope.owner();
            return new Taken(
                    created.backup(),
                    key.fingerprint(),
                    key.predecessors().stream().map(VerifyingKey::fingerprint).toList(),
                    RecoveryCommand.restore(cluster),
                    RecoveryCommand.of(cluster),
                    cluster.state().hasRecoveryKit(),
                    cluster.daemon().isPresent());
        } catch (OperatorException failed) {
            throw failed.withUnchanged(done + ", but the first backup failed.")
                    .withRemedy(failed.remedy().then(Subcommand.BACKUP_NOW.on(name)));
        }
    }
}

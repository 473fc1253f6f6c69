package dev.quorate.cli.option;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.manager.spec.ClusterSpec;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The option with which an operator chooses unencrypted backups.
public final class NoEncryptionOption {
    @Option(
            names = EncryptionGate.OPTION,
            description =
                    "Allow unencrypted backups in S3 or Azure. Everyone who can read the store"
                            + " can then read every secret in etcd.")
    private boolean given;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    public boolean isGiven() {
        return given;
    }

    /// Refuses the options that ask for encryption, for a command that stores the choice.
    public void validate() {
        for (String other : List.of("--recovery-kit", "--recipient")) {
            if (given && command.commandLine().getParseResult().hasMatchedOption(other)) {
                throw contradiction(other);
            }
        }
    }

    /// Returns a spec with the choice, which replaces any recipients.
    @SuppressWarnings("unchecked") // Each kind of spec returns its own kind.
    public <S extends ClusterSpec> S applyTo(S spec) {
        return given ? (S) spec.withoutEncryption() : spec;
    }

    /// Like [#applyTo], for a spec from the operator's file, which must not ask for encryption.
    public <S extends ClusterSpec> S applyToFile(S spec) {
        if (given && !spec.backup().recipients().isEmpty()) {
            throw contradiction("a spec that has backup.encryption.recipients");
        }
        return applyTo(spec);
    }

    /// Applies the choice to the spec of `cluster apply`.
    ///
    /// @param file null for the stored spec
    public <S extends ClusterSpec> S applyTo(S spec, @Nullable Path file) {
        return file == null ? applyTo(spec) : applyToFile(spec);
    }

    /// Allows the unencrypted backup of this command.
    public void applyTo(BackupScope.Writable scope) throws IOException {
        if (!given) {
            return;
        }
        if (!scope.owner().recipients().isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "%s cannot be used, because cluster \"%s\" encrypts its backups"
                            .formatted(EncryptionGate.OPTION, scope.name()),
                    Remedy.check("run the command without " + EncryptionGate.OPTION)
                            .or(
                                    Subcommand.CLUSTER_APPLY
                                            .on(scope.name())
                                            .with(EncryptionGate.OPTION)
                                            .comment("ends the encryption of all new backups")));
        }
        scope.repository().encryptionGate().orElseThrow().allowUnencrypted();
    }

    private ParameterException contradiction(String other) {
        return new ParameterException(
                command.commandLine(),
                "%s cannot be used with %s".formatted(EncryptionGate.OPTION, other));
    }
}

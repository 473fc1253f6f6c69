package dev.quorate.cli.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryCheck.Known;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;

@Command(
        name = "verify",
        description = {
            "Read backups back from the store and hold them against what they should be.",
            "Without an ID the newest is taken. Any mismatch exits with 13, and says which object,"
                    + " where, and what cannot be brought back because of it."
        },
        footer = "  quorate backup verify --all --level stored -c dev")
public final class BackupVerifyCommand extends BaseCommand {
    private static final int WHOLE = 100;

    /// The levels that can be asked for.
    enum Wanted {
        STORED(VerificationLevel.CHECKSUM),
        SOUND(VerificationLevel.STRUCTURE),
        TRUE(VerificationLevel.HASHKV);

        private final VerificationLevel level;

        Wanted(VerificationLevel level) {
            this.level = level;
        }
    }

    /// A whole percentage: `10%`.
    static final class Percentage implements ITypeConverter<Integer> {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d?|100)%?");

        @Override
        public Integer convert(String text) {
            var form = FORM.matcher(text);
            if (!form.matches()) {
                throw new TypeConversionException(
                        "'%s' is no share; write 1%% to 100%%, for example 10%%".formatted(text));
            }
            return Integer.valueOf(form.group(1));
        }
    }

    @Parameters(
            paramLabel = "ID",
            arity = "0..1",
            description = "The backup; the beginning of its id will do.")
    private @Nullable String id;

    @Option(
            names = "--all",
            description = "Every backup of the cluster, and every segment of its archive.")
    private boolean all;

    @Option(
            names = "--share",
            paramLabel = "PERCENT",
            converter = Percentage.class,
            description = {
                "So much of all that is stored, for example 10%%: what was not looked at for",
                "longest, so that all of it has its turn."
            })
    private @Nullable Integer share;

    @Option(
            names = "--level",
            paramLabel = "LEVEL",
            description = {
                "STORED reads the bytes back and compares their checksum; SOUND also walks through",
                "the file: structure, revision, counts; TRUE also compares it, with the changes",
                "behind it, with what members of the living cluster said (default:"
                        + " ${DEFAULT-VALUE})."
            })
    private Wanted wanted = Wanted.SOUND;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        if ((id != null ? 1 : 0) + (all ? 1 : 0) + (share != null ? 1 : 0) > 1) {
            throw usageError("of an ID, --all and --share only one can be given");
        }
        try (var scope =
                BackupScope.named(app(), option.name, store.address(spec.commandLine()))
                        .openedBy(identity.identities())) {
            scope.tellTrust(terminal);
            var findings = look(scope, terminal);
            var view = new VerificationView(findings, scope.name(), store, all || share != null);
            if (output.format.document()) {
                terminal.data(view.document(), output.format);
            } else {
                view.print(terminal);
            }
            return findings.ok() ? ExitCode.DONE : Failure.MISMATCH.exitCode();
        }
    }

    private VerificationReport look(BackupScope scope, Terminal terminal)
            throws IOException, InterruptedException {
        var trusted = trusted(scope);
        var prover = prover(scope);
        if (prover.isEmpty() && scope.cluster().isPresent()) {
            terminal.note(
                    "What is found is told and not kept: %s is another user's, or a newer Quorate's"
                            .formatted(scope.home().root()));
        }
        try (var progress = terminal.transfer()) {
            var review =
                    new RepositoryCheck(
                            scope.backups(),
                            scope.log(),
                            trusted,
                            new VerifyOptions(prover, BuildVersion.read(), app().clock(), () -> {}),
                            known(scope),
                            scope.scratch(),
                            progress);
            if (all || share != null) {
                var findings = review.run(share == null ? WHOLE : share, wanted.level);
                // An empty copy is no sound one.
                if (findings.ok() && findings.verdicts().isEmpty() && findings.segments() == 0) {
                    throw noBackup(scope);
                }
                return findings;
            }
            return review.one(chosen(scope, scope.catalogue()), wanted.level);
        }
    }

    private Backup chosen(BackupScope scope, Catalog catalogue) {
        if (id != null) {
            return catalogue.find(id, scope.trusted());
        }
        return catalogue.newest(trusted(scope)).orElseThrow(() -> noBackup(scope));
    }

    private static OperatorException noBackup(BackupScope scope) {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_BACKUP,
                "cluster %s has no backup in %s".formatted(scope.name(), scope.address()),
                "Nothing was changed.",
                "quorate backup now -c " + scope.name());
    }

    private static VerifyingKey trusted(BackupScope scope) {
        return scope.trusted()
                .orElseThrow(() ->
                        new OperatorException(
                                Failure.WRONG_KEY,
                                ErrorCode.NO_SIGNER,
                                "nothing in %s says who signs for cluster %s"
                                        .formatted(scope.address(), scope.name()),
                                "Nothing was changed.",
                                "look at the manifests: quorate backup list -c " + scope.name()));
    }

    /// The key that signs what the look finds; a manager that does not know the cluster has none.
    /// Nor has one who may not write to its home: in a directory store, too, the daemon could not
    /// read what another user has left there.
    private static Optional<SigningKey> prover(BackupScope scope) throws IOException {
        var cluster = scope.cluster().filter(known -> known.state().writable());
        return cluster.isPresent() ? Optional.of(cluster.get().pki().signer()) : Optional.empty();
    }

    private static Known known(BackupScope scope) throws IOException {
        return scope.cluster().isPresent()
                ? Known.of(scope.cluster().get().state(), scope.highest())
                : Known.NOTHING;
    }
}

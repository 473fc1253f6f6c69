package dev.quorate.cli.backup;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.CopyService;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Copies a repository to another store.
@Command(
        name = "copy",
        description = {
            "Copy a cluster's backups and archive to another store",
            "Copies only objects that the target lacks and that pass verification. Deletes nothing,"
                    + " needs no identity, and resumes when it is run again. Exits with code 3 if"
                    + " objects were skipped.",
            "Encrypted backups stay encrypted. S3 and Azure receive unencrypted ones only with"
                    + " --no-encryption, if the spec says so, or if they already have some."
        },
        footer = {
            "  quorate backup copy -c prod --to file:///mnt/offsite",
            "  quorate backup copy -c prod --to s3://etcd-dr --to-s3-profile dr",
            "  quorate backup copy -c prod --mark-moved --store s3://old --s3-profile old"
        })
public final class BackupCopyCommand extends RepositoryCommand {
    @Option(
            names = "--to",
            paramLabel = "ADDRESS",
            description =
                    "Target, in the form of --store (default: the secondary store in the spec).",
            converter = StoreOptions.PlainPath.class)
    private @Nullable String to;

    @Option(names = "--to-s3-profile", paramLabel = "NAME", description = "AWS profile for --to.")
    private @Nullable String profile;

    @Option(names = "--to-s3-endpoint", paramLabel = "URL", description = "S3 server for --to.")
    private @Nullable String endpoint;

    @Option(names = "--to-s3-region", paramLabel = "REGION", description = "S3 region for --to.")
    private @Nullable String region;

    @Option(names = "--to-s3-path-style", description = "Use path-style S3 URLs for --to.")
    private boolean pathStyle;

    @Option(names = "--to-s3-ca", paramLabel = "FILE", description = "CA certificates for --to.")
    private @Nullable String ca;

    @Option(
            names = "--to-s3-sse",
            paramLabel = "ALGORITHM",
            description = "Server-side encryption for --to.")
    private @Nullable String sse;

    @Option(names = "--to-s3-kms-key-id", paramLabel = "KEY", description = "KMS key for --to.")
    private @Nullable String kmsKeyId;

    @Option(
            names = "--to-s3-storage-class",
            paramLabel = "CLASS",
            description = "Storage class for --to.")
    private @Nullable String storageClass;

    @Option(
            names = "--to-azure-endpoint",
            paramLabel = "URL",
            description = "Blob service for --to.")
    private @Nullable String azureEndpoint;

    @Option(
            names = "--mark-moved",
            description =
                    "Only record in the former store that --store names that the backups have"
                            + " moved. An earlier recovery kit then refuses that store.")
    private boolean markMoved;

    @Mixin private NoEncryptionOption noEncryption;

    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var target = target();
        if (markMoved) {
            return markAsMoved();
        }
        try (var scope = openTrusted()) {
            var service = services().copies(scope);
            if (noEncryption.isGiven()) {
                service.allowUnencrypted();
            }
            var copied =
                    target.isPresent()
                            ? service.copy(target.get(), terminal())
                            : service.copyToSecondary(terminal());
            if (target.isPresent() && scope.cluster().isPresent()) {
                services().inventory(scope.cluster().get()).refresh(target.get(), terminal());
            }
            terminal().print(copied, output.format, this::print);
            if (scope.cluster().isPresent()) {
                services()
                        .escrows(scope.managerState())
                        .markIfFormer(scope.cluster().get(), scope.address())
                        .ifPresent(problem -> terminal().warning(Text.printable(problem.text())));
            }
            copied.problems().forEach(terminal()::warning);
            if (!copied.problems().isEmpty()) {
                suggest(Subcommand.BACKUP_VERIFY.on(scope.name()).with("--all"));
            }
            if (copied.unencrypted() > 0) {
                terminal()
                        .warning(
                                "skipped %s from before the backups were encrypted"
                                        .formatted(
                                                Text.count(
                                                        copied.unencrypted(),
                                                        "unencrypted object")));
                terminal()
                        .next(
                                Remedy.repeat()
                                        .with(EncryptionGate.OPTION)
                                        .comment("if the target may have them"));
            }
            return copied.problems().isEmpty() && copied.unencrypted() == 0
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        }
    }

    private record Marked(String store, String movedTo) {}

    private int markAsMoved() throws IOException, InterruptedException {
        givenOptions()
                .refuse(
                        "cannot be used with --mark-moved",
                        "--to",
                        "--trust",
                        "--recovery-kit",
                        EncryptionGate.OPTION);
        StoreAddress former =
                store.addressForWriting(spec.commandLine())
                        .orElseThrow(() -> usageError("--mark-moved requires --store"));
        try (var cluster = clusters().open(option.required())) {
            services().escrows(cluster.managerState()).markAsMoved(cluster, former);
            var marked = new Marked(former.id(), cluster.backupStore().id());
            String text =
                    "Marked %s: the backups have moved to %s"
                            .formatted(marked.store(), marked.movedTo());
            terminal().print(marked, output.format, _ -> terminal().data(text));
            return ExitCode.DONE;
        }
    }

    private Optional<StoreAddress> target() {
        var settings = new LinkedHashMap<String, String>();
        StoreOptions.add(settings, "s3-endpoint", endpoint);
        StoreOptions.add(settings, "s3-region", region);
        StoreOptions.add(settings, "s3-path-style", pathStyle ? "true" : null);
        StoreOptions.add(settings, "s3-ca", ca);
        StoreOptions.add(settings, "s3-profile", profile);
        StoreOptions.add(settings, "s3-sse", sse);
        StoreOptions.add(settings, "s3-kms-key-id", kmsKeyId);
        StoreOptions.add(settings, "s3-storage-class", storageClass);
        StoreOptions.add(settings, "azure-endpoint", azureEndpoint);
        if (!settings.isEmpty()) {
            String kind = StoreOptions.kindOf(settings);
            if (to == null || !to.startsWith(kind + ":")) {
                throw usageError(
                        "--to-%s-* options require --to %s"
                                .formatted(kind, StoreAddressParser.form(kind)));
            }
        }
        if (to == null) {
            return Optional.empty();
        }
        settings.put("store", to);
        return Optional.of(Stores.complete(StoreAddress.fromSettings(settings)));
    }

    private void print(CopyService.Copied copied) {
        terminal()
                .data(
                        copied.objects() == 0
                                ? "Nothing to copy to " + copied.to()
                                : "Copied %s and %s to %s (%s, %s)"
                                        .formatted(
                                                Text.count(copied.backups(), "backup"),
                                                Text.count(copied.segments(), "segment"),
                                                copied.to(),
                                                Text.count(copied.objects(), "object"),
                                                Text.size(copied.bytes())));
    }
}

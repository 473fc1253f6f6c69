package dev.quorate.cli.kube;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ObjectPresenter;
import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.restore.KeyPoint;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DecoderOptions;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The base class of the commands that read Kubernetes objects from backups or from a snapshot
/// file.
abstract class ObjectCommand extends BaseCommand {
    static final String KIND_HELP =
            "A kind as for kubectl, such as deployment, deploy or widgets.example.com";

    static final String KINDS_HELP =
            "Kinds as for kubectl, such as cm,secret or widgets.example.com, or one KIND/NAME"
                    + " (default: all, which is every kind).";

    @Option(
            names = {"-n", "--namespace"},
            paramLabel = "NAMESPACE",
            description = "Only objects in this namespace (default: all namespaces).")
    private @Nullable String namespace;

    @Mixin private DecoderOptions storage;

    @Mixin private ClusterOption cluster;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;

    /// The decoder with the saved keys, once a cluster's backups have been opened.
    private @Nullable ObjectDecoder saved;

    /// The options that select what is shown of an object.
    static final class FieldOptions {
        @Option(names = "--show-secrets", description = "Show the data and annotations of Secrets.")
        private boolean showSecrets;

        @Option(
                names = "--all-fields",
                description =
                        "Include the work of controllers, such as the status, and the metadata that"
                                + " the server assigns.")
        private boolean allFields;

        ObjectPresenter presenter() {
            return new ObjectPresenter(showSecrets, allFields);
        }
    }

    /// Adds a file to the restore targets.
    static final class Target extends TargetOptions {
        @Option(
                names = "--from-file",
                paramLabel = "FILE",
                description = "A snapshot file of any tool, instead of a backup.")
        private @Nullable Path file;
    }

    @FunctionalInterface
    interface Reader<S, T> {
        T read(S source) throws IOException, InterruptedException;
    }

    /// @param objects `KIND[,KIND...]` or `KIND/NAME`, or null for all objects
    final ObjectQuery query(@Nullable String objects, ObjectPresenter presenter)
            throws IOException {
        var file = spec.commandLine().getParseResult().matchedOption("--from-file");
        List<String> named = cluster.name == null ? List.of() : List.of("-c", cluster.name);
        var source =
                file != null
                        ? List.of("--from-file", file.stringValues().getFirst())
                        : Stream.of(
                                        named,
                                        store.arguments(),
                                        trust.arguments(),
                                        history.arguments(),
                                        identity.arguments())
                                .flatMap(List::stream)
                                .toList();
        return new ObjectQuery(
                storage.decoder(),
                presenter,
                filter(objects),
                Stream.concat(source.stream(), storage.arguments().stream()).toList());
    }

    private ObjectFilter filter(@Nullable String objects) {
        String scope = namespace == null ? "" : unescaped(namespace);
        if (objects == null) {
            return ObjectFilter.allIn(scope);
        }
        try {
            return ObjectFilter.parse(unescaped(objects), scope);
        } catch (IllegalArgumentException malformed) {
            throw usageError(String.valueOf(malformed.getMessage()));
        }
    }

    /// Adds the saved encryption keys of the backups that are open.
    final ObjectQuery withSavedKeys(ObjectQuery query) {
        return saved == null ? query : query.withDecoder(saved);
    }

    final String requireName(String object) {
        if (!object.matches("[^/]+/[^/]+")) {
            throw usageError(
                    "invalid object '%s': expected KIND/NAME, such as deployment/web"
                            .formatted(object));
        }
        return object;
    }

    /// @param options null for the newest point
    final RestoreTarget target(@Nullable Target options) {
        if (options == null) {
            return new RestoreTarget.Newest();
        }
        if (options.file != null) {
            givenOptions().refuseBackupOptions();
            return new RestoreTarget.File(options.file);
        }
        return options.target(Optional.empty(), services().clock().instant(), spec.commandLine());
    }

    /// Opens the cluster's repository, or a temporary one for a file.
    final <T> T withScope(@Nullable Path file, Reader<BackupScope, T> reader)
            throws IOException, InterruptedException {
        if (file != null) {
            try (var staged = services().snapshotFiles().stageAsItIs(file, terminal())) {
                staged.missingWrites().forEach(missing -> markUnverified(missing.problem() + "."));
                return reader.read(staged.scope());
            }
        }
        var identities = identity.identities();
        try (var scope =
                trust.open(
                                services().repositories(),
                                cluster.name,
                                store.choice(spec.commandLine()))
                        .choosing(history.choice())
                        .withIdentities(identities)) {
            saved = storage.decoder(scope);
            return reader.read(scope);
        }
    }

    /// Reads the selected objects at one point.
    ///
    /// @param label introduces the revision that the target resolves to
    final <T> T withKeys(
            ObjectQuery query, RestoreTarget target, String label, Reader<BackupKeys, T> reader)
            throws IOException, InterruptedException {
        var file = target instanceof RestoreTarget.File(var path) ? path : null;
        return withScope(
                file,
                scope -> {
                    TrustedHistory stored = services().openHistory(scope, terminal());
                    try (StagedKeys staged = fetch(stored, query, target, label)) {
                        return reader.read(staged.keys());
                    }
                });
    }

    private StagedKeys fetch(
            TrustedHistory stored, ObjectQuery query, RestoreTarget target, String label)
            throws IOException, InterruptedException {
        try (var _ = stored.reuseDownloads()) {
            return resolve(stored, target, label).fetch(withSavedKeys(query).keys(), terminal());
        }
    }

    /// Resolves a target, and prints its revision after the label.
    final KeyPoint resolve(TrustedHistory stored, RestoreTarget target, String label)
            throws IOException, InterruptedException {
        KeyPoint resolved;
        try {
            ObjectDecoder decoder = saved == null ? ObjectDecoder.DEFAULT : saved;
            resolved = KeyPoint.resolve(stored, target, decoder, terminal());
        } catch (OperatorException refused) {
            throw refused.withRemedy(remedyFor(target, refused.remedy()));
        }
        RestorePoint point = resolved.point();
        String archived =
                point.time()
                        .map(time -> ", archived " + Text.exactTime(time.notAfter()))
                        .orElse("");
        terminal().note("%s revision %d%s".formatted(label, point.revision(), archived));
        return resolved;
    }

    /// Adapts the remedy for a refused target to the options of this command.
    Remedy remedyFor(RestoreTarget target, Remedy remedy) {
        return remedy;
    }

    /// Prints the warnings and returns the exit code.
    final int finish(List<String> warnings) {
        warnings.forEach(terminal()::warning);
        return warnings.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }
}

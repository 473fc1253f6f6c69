package dev.quorate.cli.restore;

import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.app.restore.KeyRestoreService;
import dev.quorate.app.restore.SourceEncryption;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.restore.keys.OnConflict;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Implements `quorate restore keys`.
@Command(
        name = "keys",
        description = {
            "List, export or restore individual keys from a point in time",
            "Without --to-file or --into, lists the keys. With --into, writes only the selected"
                + " keys and never overwrites a concurrent change; exits with code 3 if keys were"
                + " skipped for that reason. Only --key writes a key that had a lease. Kubernetes"
                + " objects are refused: use 'quorate kube restore'."
        },
        footer = {
            "  quorate restore keys -c prod --prefix /config/ --to-time now-1h --values",
            "  quorate restore keys -c prod --prefix /config/ --to-revision 5120 --to-file"
                    + " config.jsonl",
            "  quorate restore keys -c prod --key /config/users --before-delete /config/users"
                    + " --into prod"
        })
@OverrideOptions.Checks(SafetyCheck.KUBERNETES_KEYS)
public final class RestoreKeysCommand extends BaseCommand {
    @ArgGroup(exclusive = true, multiplicity = "1")
    private KeyOptions keys = new KeyOptions();

    @ArgGroup(exclusive = true, multiplicity = "1")
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Write the keys to a new file (mode 0600), one JSON object per line.")
    private @Nullable Path file;

    @Option(
            names = "--into",
            paramLabel = "CLUSTER",
            description = "Write the keys into this running cluster, which may be the source.")
    private @Nullable String into;

    @Option(
            names = "--on-conflict",
            paramLabel = "POLICY",
            description =
                    "What to do if a key exists with a different value: fail (default; writes"
                            + " nothing), skip or overwrite.")
    private OnConflict policy = OnConflict.FAIL;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Name of the cluster in --into, to confirm that it backs up keys from"
                            + " encrypted backups in plain text.")
    private @Nullable String confirm;

    @Option(names = "--values", description = "Also show the values.")
    private boolean values;

    @Option(
            names = "--changed-after",
            paramLabel = "REVISION",
            description = "Select only the keys that were last written after this revision.")
    private long changedAfter;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private ConfirmOptions change;
    @Mixin private OverrideOptions override;
    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (file != null && into != null) {
            throw usageError("--to-file and --into cannot be used together");
        }
        if (into == null) {
            givenOptions().refuse("requires --into", "--on-conflict", "--confirm");
        } else {
            givenOptions().refuse("cannot be used with --into", "--values");
        }
        var wanted =
                target.target(Optional.empty(), services().clock().instant(), spec.commandLine());
        var reason = override.reasonFor(SafetyCheck.KUBERNETES_KEYS, spec.commandLine());
        var view = new KeyRestoreView(terminal(), output.format);
        try (var scope =
                trust.open(services().repositories(), option.name, store.choice(spec.commandLine()))
                        .choosing(history.choice())
                        .withIdentities(identity.identities())) {
            var service = services().keyRestores(services().openHistory(scope, terminal()));
            try (var selection =
                    service.select(wanted, keys.scope(), terminal()).changedAfter(changedAfter)) {
                view.point(selection.point());
                if (into != null) {
                    var access =
                            Stream.of(
                                            store.arguments(),
                                            identity.arguments(),
                                            trust.arguments(),
                                            history.arguments())
                                    .flatMap(List::stream)
                                    .collect(Collectors.toCollection(ArrayList::new));
                    if (reason.isPresent()) {
                        access.addAll(
                                List.of(
                                        "--override",
                                        SafetyCheck.KUBERNETES_KEYS.toString(),
                                        "--reason",
                                        reason.get()));
                    } else {
                        service.requireNoKubernetesObjects(selection, access);
                    }
                    try (var plan = service.plan(selection, into, policy, access)) {
                        return restore(service, plan, scope.name(), view);
                    }
                }
                if (file != null) {
                    view.export(service.export(selection, file, change.dryRun));
                } else {
                    view.keys(selection, values);
                }
                return ExitCode.DONE;
            }
        }
    }

    private int restore(
            KeyRestoreService service,
            KeyRestoreService.Plan plan,
            String source,
            KeyRestoreView view)
            throws IOException, InterruptedException {
        view.plan(plan);
        plan.checkConflicts();
        Terminal terminal = terminal();
        if (!plan.weakenings().isEmpty()) {
            terminal.note(SourceEncryption.describeExposure(source, plan.cluster()));
        }
        if (change.dryRun) {
            terminal.warnOfWeakening(plan.cluster(), plan.weakenings());
        } else if (plan.writes() > 0) {
            String question =
                    "Write %s into cluster \"%s\""
                            .formatted(Text.count(plan.writes(), "key"), plan.cluster());
            var _ =
                    terminal.confirmSettings(
                            change,
                            confirm,
                            plan.cluster(),
                            plan.weakenings(),
                            () -> terminal.confirm(change, question));
        }
        var result = change.dryRun ? plan.unapplied() : service.apply(plan, caller());
        view.result(plan, result);
        return result.changedMeanwhile() > 0 ? ExitCode.WARNINGS : ExitCode.DONE;
    }
}

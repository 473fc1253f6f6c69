package dev.quorate.cli.restore;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.revert.RevertPlan;
import dev.quorate.app.revert.RevertRequest;
import dev.quorate.app.revert.RevertResult;
import dev.quorate.app.revert.RevertService;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyBytes;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.option.WindowOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.io.Shutdown;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.RevertCommands;
import dev.quorate.restore.revert.RevertWindow;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Implements `quorate revert`.
@Command(
        name = "revert",
        description = {
            "Take back the changes in a window of time or revisions, and keep all others",
            "Each selected key returns to its state before the window, for all clients. A key"
                    + " that was changed later is a conflict, and keys with a lease are left alone."
                    + " Exits with code 3 if another client changed a key during the revert."
        },
        footer = {
            "  quorate revert -c prod --prefix /app/ --since now-15m --until now",
            "  quorate revert -c prod --prefix /app/ --from-backup pre-upgrade --until now",
            "  quorate revert -c prod --deleted /app/ --revisions 5120-5121"
        })
public final class RevertCommand extends BaseCommand {
    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable KeyOptions keys;

    @Option(
            names = "--deleted",
            paramLabel = "PREFIX",
            converter = KeyBytes.Option.class,
            description =
                    "Select only the deletions below this prefix. Each key gets its last value.")
    private @Nullable KeyBytes deleted;

    @Option(
            names = "--exclude",
            paramLabel = "PREFIX",
            converter = KeyBytes.Option.class,
            description = "Leave out the keys with this prefix. Repeatable.")
    private List<KeyBytes> excluded = new ArrayList<>();

    @Option(names = "--values", description = "Also show the current and the reverted values.")
    private boolean values;

    @Option(
            names = "--operation",
            paramLabel = "ID",
            description =
                    "Take back an earlier revert, which printed this ID, instead of a window.")
    private @Nullable String operation;

    @Mixin private WindowOptions window;
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private RevertOptions revert;
    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ChangeSelection selection = selection();
        String cluster = option.required();
        RevertCommands commands = RevertCommands.of(cluster, selection);
        Optional<RestoreTarget.Revision> target = window.targetRevision(spec.commandLine());
        if (target.isPresent()) {
            try (BackupScope scope = openScope(cluster)) {
                throw service(scope).refuseTarget(commands, target.get());
            }
        }

        RevertWindow named = window(commands);
        List<String> access =
                Stream.of(
                                store.arguments(),
                                identity.arguments(),
                                trust.arguments(),
                                history.arguments())
                        .flatMap(List::stream)
                        .toList();
        try (BackupScope scope = openScope(cluster)) {
            RevertService service = service(scope);
            try (RevertPlan plan =
                    service.plan(
                            new RevertRequest(selection, named, revert.policy, values, access),
                            terminal())) {
                var view = new RevertView(terminal(), output.format, values);
                view.plan(plan, selection);
                checkConflicts(plan, view);
                RevertResult result =
                        revert.change.dryRun ? plan.unapplied(true) : apply(service, plan);
                view.result(plan, result);
                return result.changedMeanwhile() > 0 ? ExitCode.WARNINGS : ExitCode.DONE;
            }
        }
    }

    private RevertWindow window(RevertCommands commands) {
        if (operation == null) {
            return window.window(
                    services().clock().instant(), commands.revert(), spec.commandLine());
        }
        givenOptions()
                .refuse(
                        "cannot be used with --operation",
                        "--since",
                        "--from-backup",
                        "--until",
                        "--revisions",
                        "--to-time");
        return new RevertWindow.Operation(operation);
    }

    private ChangeSelection selection() {
        ChangeSelection selection;
        if (keys != null && deleted == null) {
            selection = ChangeSelection.of(keys.scope());
        } else if (keys == null && deleted != null) {
            selection = ChangeSelection.deleted(deleted.bytes());
        } else {
            throw usageError(
                    "select the keys with one of --prefix, --key and --deleted; --prefix '' selects"
                            + " all");
        }
        return selection.excluding(
                excluded.stream().map(prefix -> new KeyScope.Prefix(prefix.bytes())).toList());
    }

    private BackupScope openScope(String cluster) throws IOException {
        return trust.open(services().repositories(), cluster, store.choice(spec.commandLine()))
                .choosing(history.choice())
                .withIdentities(identity.identities());
    }

    private RevertService service(BackupScope scope) throws IOException {
        return services().reverts(services().openHistory(scope, terminal()));
    }

    /// A script needs every key of a plan with conflicts too.
    private void checkConflicts(RevertPlan plan, RevertView view)
            throws IOException, InterruptedException {
        try {
            plan.checkConflicts();
        } catch (OperatorException conflicts) {
            if (!output.format.document()) {
                throw conflicts;
            }
            view.document(plan, plan.unapplied(revert.change.dryRun));
            throw new AfterOutputException(conflicts);
        }
    }

    private RevertResult apply(RevertService service, RevertPlan plan)
            throws IOException, InterruptedException {
        if (plan.writes() > 0) {
            revert.confirm(
                    terminal(), plan.cluster(), Text.count(plan.writes(), "key"), plan.deletions());
        }
        try (var _ = Shutdown.onSignal(plan::interrupt)) {
            return service.apply(plan, caller(), terminal());
        }
    }
}

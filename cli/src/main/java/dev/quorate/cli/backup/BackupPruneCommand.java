package dev.quorate.cli.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.retention.PrunePlan;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.Pruner.Done;
import dev.quorate.backup.retention.RetentionPlan;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

@Command(
        name = "prune",
        description = {
            "Remove backups that newer ones make unnecessary, and segments of the archive from"
                    + " before the window. The plan comes first.",
            "The newest verified one of each lineage always stays, and only verified ones count."
        },
        footer = "  quorate backup prune -c dev --keep 7 --window 14d --dry-run")
public final class BackupPruneCommand extends BaseCommand {
    @Option(
            names = "--keep",
            paramLabel = "N",
            description =
                    "So many of the newest verified ones stay (default: the specification's).")
    private @Nullable Integer keep;

    @Option(
            names = "--window",
            paramLabel = "DURATION",
            description = "Younger ones stay, such as 14d (default: the specification's).",
            converter = DurationOption.class)
    private @Nullable Duration window;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "The cluster's name once more, where the window of its specification shrinks.")
    private @Nullable String confirm;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        if (keep != null && keep < 1) {
            throw usageError("--keep: at least 1");
        }
        try (var scope =
                BackupScope.required(app(), option.required(), store.address(spec.commandLine()))) {
            var cluster = scope.cluster().orElseThrow();
            scope.backups()
                    .refuseOthers(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            var command = "backup prune -c " + cluster.name();
            var retention = retention(scope);
            var plan = plan(retention, terminal);
            var view = view(plan, cluster);
            if (change.dryRun) {
                view.show(terminal, output, Optional.empty());
                return ExitCode.DONE;
            }
            if (plan.nothingToDo()) {
                view.show(terminal, output, Optional.of(Done.NOTHING));
                return ExitCode.DONE;
            }
            view.print(terminal, output.format);
            // Nobody's backup waits for an answer.
            ask(view, cluster.name(), terminal);
            var person = caller().user();
            try (var hold = cluster.lock(Role.BACKUP, command, person, change.lockTimeout());
                    var _ = terminal.task("removing what is no longer needed")) {
                var done = retention.carryOutShown(plan, hold::check);
                view.show(terminal, output, Optional.of(done));
                return ExitCode.DONE;
            }
        }
    }

    private static PrunePlan plan(Pruner retention, Terminal terminal) throws IOException {
        try (var _ = terminal.task("reading what the store has")) {
            return retention.plan();
        }
    }

    private PruneView view(PrunePlan plan, Cluster cluster) throws IOException {
        var now = app().clock().instant();
        return new PruneView(plan, plan.lostOf(promised(cluster), now));
    }

    /// By what the specification says, whatever the options do.
    public static RetentionPolicy promised(Cluster cluster) throws IOException {
        var settings = cluster.spec().backup().retention();
        return new RetentionPolicy(
                settings.keep(), settings.window(), settings.daily(), settings.weekly());
    }

    private Pruner retention(BackupScope scope) throws IOException {
        var cluster = scope.cluster().orElseThrow();
        var promised = promised(cluster);
        var policy =
                new RetentionPolicy(
                        keep == null ? promised.keep() : keep,
                        window == null ? promised.window() : window,
                        promised.daily(),
                        promised.weekly());
        return new Pruner(
                scope.backups(), scope.log(), cluster.pki().signer(), policy, app().clock());
    }

    private void ask(PruneView view, String cluster, Terminal terminal) throws IOException {
        var plan = view.plan();
        if (!view.lost().isEmpty()) {
            terminal.confirmByName(
                    change,
                    confirm,
                    cluster,
                    "This takes restore points away that the specification of %s promises."
                            .formatted(cluster));
            return;
        }
        refuseTooMuch(plan.backups(), terminal);
        terminal.confirm(
                change,
                "Remove %d backups, %d segments and %d objects without a manifest for good"
                        .formatted(
                                plan.backups().removed().size(),
                                plan.log().removed().size(),
                                plan.orphans().size()));
    }

    private void refuseTooMuch(RetentionPlan plan, Terminal terminal) {
        if (plan.removesMoreThanHalf() && !change.yes) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.PRUNES_MORE_THAN_HALF,
                    "%d of %d backups would be removed at once"
                            .formatted(plan.removed().size(), plan.verdicts().size()),
                    "Nothing was changed.",
                    "when that is meant: quorate %s --yes".formatted(terminal.typed()));
        }
    }
}

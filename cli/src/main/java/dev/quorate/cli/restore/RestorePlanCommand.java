package dev.quorate.cli.restore;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.restore.InspectionSkipped;
import dev.quorate.app.restore.RestoreSources;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.ContentSummary;
import dev.quorate.restore.rebuild.StagedInputs;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "plan",
        description = {
            "Show what a restore would take, what it would lose, and what a person should know"
                    + " before.",
            "Changes nothing. Exit code 8 when the target cannot be reached, with the nearest"
                    + " points that can."
        },
        footer = {
            "  quorate restore plan -c dev --latest --as dev2 --local 3",
            "  quorate restore plan -c dev --before-delete /config/users --to-file before.db"
        })
public final class RestorePlanCommand extends BaseCommand {
    @Option(
            names = "--inspect",
            description =
                    "Fetch it and look inside, whatever its size: keys, leases, and the keys that"
                            + " Kubernetes encrypted values with (done unasked up to 64 MiB).")
    private boolean inspect;

    @Mixin private RestoreOptions restore;
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        restore.check(spec.commandLine());
        var terminal = terminal();
        var clock = app().clock();
        var target = restore.target(clock.instant(), spec.commandLine());
        try (var scope =
                BackupScope.named(app(), option.name, store.address(spec.commandLine()))
                        .openedBy(identity.identities())) {
            scope.tellTrust(terminal);
            var sources = RestoreSources.of(scope, trust.of(scope), clock, terminal);
            return switch (sources.chooser().choose(target)) {
                case Resolution.Unreachable unreachable -> refuse(target, unreachable, terminal);
                case Resolution.Chosen(var choice) -> {
                    var plan = restore.plan(choice, sources.highestRevision(), spec.commandLine());
                    var members = 0;
                    if (restore.as != null) {
                        var cluster =
                                restore.specification(
                                        app(),
                                        scope.former(),
                                        plan,
                                        spec.commandLine(),
                                        terminal());
                        plan = RestoreOptions.servedBy(cluster, plan);
                        members = cluster.members();
                    }
                    var route = choice.route();
                    var unseen =
                            InspectionSkipped.of(
                                    scope.backups().openable(route.base().manifest()),
                                    route.storedBytes(),
                                    inspect);
                    var inside = Optional.<ContentSummary>empty();
                    if (unseen.isEmpty()) {
                        try (var progress = terminal.transfer();
                                var materials = fetch(choice, scope, sources, progress)) {
                            inside = Optional.of(ContentSummary.of(materials));
                            plan =
                                    new RestorePlan(
                                            sources.chooser().by(choice, materials.route()),
                                            plan.shape());
                        }
                    }
                    show(plan, members, scope, inside, unseen, terminal);
                    yield ExitCode.DONE;
                }
            };
        }
    }

    /// The command's own document comes before one of the error.
    private int refuse(
            RestoreTarget target, Resolution.Unreachable unreachable, Terminal terminal) {
        if (!output.format.document()) {
            throw unreachable.exception();
        }
        terminal.data(RestoreView.document(target, unreachable), output.format);
        var refusal = unreachable.exception();
        terminal.note("error: " + refusal.problem());
        terminal.note("       " + refusal.unchanged());
        terminal.note("next:  " + store.completed(refusal.remedy()));
        return refusal.failure().exitCode();
    }

    private static StagedInputs fetch(
            RestorePoint choice,
            BackupScope scope,
            RestoreSources sources,
            TransferListener listener)
            throws IOException, InterruptedException {
        var route = choice.route();
        scope.backups().requireOpenable(route.base().manifest());
        var scratch = sources.scratch();
        scratch.require(route.rawBytes());
        return StagedInputs.fetch(sources.archive(choice.target()), route, scratch, listener);
    }

    /// @param members of the new cluster; 0 for a file
    private void show(
            RestorePlan plan,
            int members,
            BackupScope scope,
            Optional<ContentSummary> inside,
            Optional<InspectionSkipped> unseen,
            Terminal terminal) {
        var estimate =
                RestoreRates.read(scope.home().root())
                        .estimate(plan.choice().route(), scope.address().toString(), members);
        if (output.format.document()) {
            terminal.data(RestoreView.document(plan, estimate, inside, restore), output.format);
            return;
        }
        var destination =
                restore.as == null
                        ? "file " + restore.toFile
                        : "new cluster %s: new id, new certificates".formatted(restore.as);
        var content = inside.map(RestoreView::text).or(() -> unseen.map(InspectionSkipped::text));
        RestoreView.lines(plan, estimate, content, destination, restore).stream()
                .map(store::completed)
                .forEach(terminal::data);
    }
}

package dev.quorate.cli;

import dev.quorate.backup.archive.TransferListener;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.choose.Choice;
import dev.quorate.restore.choose.Outcome;
import dev.quorate.restore.choose.RestoreTarget;
import dev.quorate.restore.rebuild.Insight;
import dev.quorate.restore.rebuild.Materials;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;

@Command(
        name = "plan",
        description = {
            "Show what a restore would take, what it would lose, and what a person should know"
                    + " before.",
            "Changes nothing. Exit code 8 when the target cannot be reached, with the nearest"
                    + " points that can."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate restore plan -c dev --latest --as dev2 --local 3",
            "  quorate restore plan -c dev --before-delete /config/users --to-file before.db"
        },
        mixinStandardHelpOptions = true)
final class RestorePlanCommand implements Callable<Integer> {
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
    @Spec private CommandSpec spec;

    private final Session session;

    RestorePlanCommand(Session session) {
        this.session = session;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        restore.check(spec.commandLine());
        var terminal = session.terminal(spec.commandLine());
        var clock = session.environment().clock();
        var target = restore.target(clock.instant(), spec.commandLine());
        try (var scope =
                BackupScope.named(session, option, store, spec.commandLine())
                        .openedBy(identity.identities())) {
            scope.tellTrust(terminal);
            var sources = RestoreSources.of(scope, trust.of(scope), clock, terminal);
            return switch (sources.chooser().choose(target)) {
                case Outcome.Unreachable unreachable -> refuse(target, unreachable, terminal);
                case Outcome.Chosen(var choice) -> {
                    var plan = restore.plan(choice, sources.highestRevision(), spec.commandLine());
                    var members = 0;
                    if (restore.as != null) {
                        var cluster =
                                restore.specification(
                                        session, scope.former(), plan, spec.commandLine());
                        plan = RestoreOptions.servedBy(cluster, plan);
                        members = cluster.members();
                    }
                    var route = choice.route();
                    var unseen =
                            Unseen.of(
                                    scope.backups().openable(route.base().manifest()),
                                    route.storedBytes(),
                                    inspect);
                    var inside = Optional.<Insight>empty();
                    if (unseen.isEmpty()) {
                        try (var progress = terminal.progress();
                                var materials = fetch(choice, scope, sources, progress)) {
                            inside = Optional.of(Insight.of(materials));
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
    private int refuse(RestoreTarget target, Outcome.Unreachable unreachable, Terminal terminal) {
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

    private static Materials fetch(
            Choice choice, BackupScope scope, RestoreSources sources, TransferListener listener)
            throws IOException, InterruptedException {
        var route = choice.route();
        scope.backups().requireOpenable(route.base().manifest());
        var scratch = sources.scratch();
        scratch.require(route.rawBytes());
        return Materials.fetch(sources.archive(choice.target()), route, scratch, listener);
    }

    /// @param members of the new cluster; 0 for a file
    private void show(
            RestorePlan plan,
            int members,
            BackupScope scope,
            Optional<Insight> inside,
            Optional<Unseen> unseen,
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
        var content = inside.map(RestoreView::text).or(() -> unseen.map(Unseen::text));
        RestoreView.lines(plan, estimate, content, destination, restore).stream()
                .map(store::completed)
                .forEach(terminal::data);
    }
}

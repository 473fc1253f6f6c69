package dev.quorate.cli.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.OperationLock;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.restore.RestoreResult;
import dev.quorate.app.restore.RestoreSources;
import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.restore.RestoreCheckpoint;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.RestoreReport;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RebuiltSnapshot;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

@Command(
        name = "run",
        description = {
            "Bring a moment back as a new cluster and prove it, or as a file.",
            "The source is not touched and need not be alive. Interrupted, the same command goes"
                    + " on."
        },
        footer = {
            "  quorate restore run -c dev --latest --as dev2 --local 3",
            "  quorate restore run -c dev --before-delete /config/users --as dev2 --local 3",
            "  quorate restore run -c dev --to-time 2026-01-02T03:04:05Z --to-file dev.db"
        })
public final class RestoreRunCommand extends BaseCommand {
    @Mixin private RestoreOptions restore;
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private ChangeOptions change;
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
            if (restore.toFile == null) {
                return asCluster(terminal, scope, sources, target);
            }
            var plan = plan(sources, target);
            scope.backups().requireOpenable(plan.choice().route().base().manifest());
            return toFile(terminal, scope, sources, plan, restore.toFile);
        }
    }

    /// Ports are chosen anew and written down in one go: what was free when the plan was shown may
    /// be another cluster's by now.
    private Cluster prepare(
            Optional<ClusterSpec> former, RestorePlan plan, Optional<Unfinished> begun)
            throws IOException, InterruptedException {
        try (var _ = app().stateDirectory().choosingPorts()) {
            return app().clusters()
                    .prepare(
                            specification(former, plan, begun),
                            Restorer.origin(plan),
                            Optional.ofNullable(restore.authorities));
        }
    }

    private ClusterSpec specification(
            Optional<ClusterSpec> former, RestorePlan plan, Optional<Unfinished> begun)
            throws IOException, InterruptedException {
        return begun.isPresent()
                ? begun.get().spec()
                : restore.specification(app(), former, plan, spec.commandLine(), terminal());
    }

    private RestorePlan plan(RestoreSources sources, RestoreTarget target)
            throws IOException, InterruptedException {
        return plan(sources, sources.chooser().choose(target).orThrow());
    }

    private RestorePlan plan(RestoreSources sources, RestorePoint choice) throws IOException {
        return restore.plan(choice, sources.highestRevision(), spec.commandLine());
    }

    private int asCluster(
            Terminal terminal, BackupScope scope, RestoreSources sources, RestoreTarget target)
            throws IOException, InterruptedException {
        if (restore.as != null) {
            OperationLock.awaitFree(app(), restore.as, change.lockTimeout(), terminal);
        }
        var unfinished = unfinished();
        if (restore.as != null) {
            app().clusters().requireNoneAlive(restore.as);
        }
        var decided = plan(sources, target, scope.backups().cluster(), unfinished);
        scope.backups().requireOpenable(decided.choice().route().base().manifest());
        var begun = unfinished.filter(Unfinished::begun);
        var former = scope.former();
        var specification = specification(former, decided, begun);
        var plan = RestoreOptions.servedBy(specification, decided);
        var members = specification.members();
        if (show(
                terminal,
                scope,
                plan,
                "new cluster %s: %d members, new id, new certificates"
                        .formatted(specification.name(), members),
                members)) {
            return ExitCode.DONE;
        }
        terminal.confirm(change, "Restore as " + specification.name());
        var binaries = app().binaries(specification.version(), terminal);
        try (var cluster = prepare(former, plan, begun);
                var _ = terminal.resumable();
                var progress = terminal.transfer()) {
            var report =
                    new Restorer(sources.archive(plan.choice().target()), plan, app().clock())
                            .run(
                                    cluster,
                                    binaries,
                                    terminal.typed(),
                                    caller().user(),
                                    change.timeout,
                                    terminal.steps(),
                                    progress);
            progress.close();
            if (begun.isEmpty()) {
                learn(scope, report.store().route(), members, report.phases());
            }
            print(terminal, report, cluster);
            new ClusterService(app()).noteBackupLocation(cluster, terminal);
        }
        return ExitCode.DONE;
    }

    /// A restore that was interrupted, with the specification that it began with.
    ///
    /// @param begun whether it took a step: before that, another specification does as well
    private record Unfinished(
            ClusterSpec spec, boolean begun, Optional<RestoreCheckpoint> decision) {}

    private Optional<Unfinished> unfinished() throws IOException {
        var name = restore.as == null ? "" : restore.as;
        var known =
                name.isEmpty()
                        ? Optional.<FileClusterState>empty()
                        : app().stateDirectory().cluster(name);
        if (known.isEmpty() || known.get().record().state() != State.BOOTSTRAPPING) {
            return Optional.empty();
        }
        try (var cluster = app().clusters().open(name)) {
            return Optional.of(
                    new Unfinished(
                            cluster.spec(),
                            cluster.begun(),
                            RestoreCheckpoint.read(cluster.state())));
        }
    }

    /// What was decided before an interruption stays so, although the archive has grown.
    private RestorePlan plan(
            RestoreSources sources,
            RestoreTarget target,
            String source,
            Optional<Unfinished> unfinished)
            throws IOException, InterruptedException {
        var decided =
                unfinished
                        .flatMap(Unfinished::decision)
                        .filter(decision ->
                                decision.binds()
                                        || (decision.from(source) && decision.asks(target)));
        if (decided.isEmpty()) {
            return plan(sources, target);
        }
        var decision = decided.get();
        if (!decision.binds()) {
            var lineage = new LineageId(decision.lineage());
            return plan(sources, sources.chooser().again(target, lineage, decision.revision()));
        }
        if (!decision.from(source) || !decision.asks(target)) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.OTHER_RESTORE_PENDING,
                    "%s is being made from %s, which was asked for as %s %s"
                            .formatted(
                                    unfinished.get().spec().name(),
                                    decision.origin(),
                                    decision.kind(),
                                    decision.requested()),
                    "Nothing was changed.",
                    "finish that first, or give it up: quorate cluster destroy "
                            + unfinished.get().spec().name());
        }
        var choice = sources.chooser().again(target, decision.base(), decision.revision());
        return new RestorePlan(
                choice,
                new RebuildOptions(
                        decision.bump(),
                        decision.historyKept(),
                        unfinished.get().spec().version()));
    }

    /// @return whether that was all that was asked for
    private boolean show(
            Terminal terminal,
            BackupScope scope,
            RestorePlan plan,
            String destination,
            int members) {
        var estimate =
                RestoreRates.read(scope.home().root())
                        .estimate(plan.choice().route(), scope.address().toString(), members);
        if (change.dryRun && output.format.document()) {
            terminal.data(
                    RestoreView.document(plan, estimate, Optional.empty(), restore), output.format);
            return true;
        }
        RestoreView.lines(plan, estimate, Optional.empty(), destination, restore).stream()
                .map(store::completed)
                .forEach(terminal::note);
        if (change.dryRun) {
            terminal.data("Nothing was changed.");
        }
        return change.dryRun;
    }

    private static void learn(BackupScope scope, RestoreChain route, int members, Phases took) {
        var home = scope.home().root();
        RestoreRates.read(home).learn(route, scope.address().toString(), members, took).write(home);
    }

    private void print(Terminal terminal, RestoreReport report, Cluster cluster) {
        if (output.format.document()) {
            terminal.data(RestoreResult.of(report), output.format);
            return;
        }
        var proof = report.proof();
        terminal.data(
                "%s: %d voters, cluster id %016x, %d keys at revision %d, hash %d on all members (%s)"
                        .formatted(
                                report.cluster(),
                                proof.voters(),
                                proof.clusterId(),
                                proof.keys(),
                                proof.revision(),
                                proof.hashKv(),
                                Text.seconds(report.phases().total())));
        if (!proof.asFile()) {
            terminal.note(
                    "warning: its history was compacted since it was restored: all members have the"
                        + " same data, and nothing proves any more that it is that of the backup");
        }
        tell(terminal, report.store());
        terminal.note(
                "next:  eval \"$(quorate cluster env -c %s)\"; etcdctl member list"
                        .formatted(cluster.name()));
    }

    private static void tell(Terminal terminal, RebuiltSnapshot store) {
        var rebuilt = store.rebuilt();
        terminal.note(
                "proof: revision %d of the source, hash %d before revisions were raised%s"
                        .formatted(
                                rebuilt.revision(),
                                Integer.toUnsignedLong(rebuilt.hashKv()),
                                store.mark()
                                        .map(mark ->
                                                "; member %s answered the same at revision %d"
                                                        .formatted(mark.member(), mark.revision()))
                                        .orElse("")));
        terminal.note("inside: " + RestoreView.text(store.insight()));
    }

    private int toFile(
            Terminal terminal,
            BackupScope scope,
            RestoreSources sources,
            RestorePlan plan,
            Path file)
            throws IOException, InterruptedException {
        var target = file.toAbsolutePath().normalize();
        if (Files.exists(target)) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.FILE_EXISTS,
                    "%s exists already".formatted(target),
                    "Nothing was changed.",
                    "name another file, or move that one away");
        }
        if (show(terminal, scope, plan, "file " + target, 0)) {
            return ExitCode.DONE;
        }
        try (var progress = terminal.transfer()) {
            var result = write(sources, plan, target, progress);
            progress.close();
            var phases =
                    new Phases(
                            result.fetch(),
                            result.rebuild(),
                            Duration.ZERO,
                            Duration.ZERO,
                            Duration.ZERO);
            learn(scope, result.store().route(), 0, phases);
            print(terminal, target, plan, result.store(), phases);
        }
        return ExitCode.DONE;
    }

    /// Beside the file that is wanted there is a directory for what is half done: what a run leaves
    /// there that was killed, the next one removes.
    private SnapshotRebuilder.Result write(
            RestoreSources sources, RestorePlan plan, Path target, TransferListener progress)
            throws IOException, InterruptedException {
        var parent = Objects.requireNonNull(target.getParent(), "a file lies in a directory");
        if (!Files.isDirectory(parent)) {
            throw new OperatorException(
                    Failure.BAD_INPUT,
                    ErrorCode.NO_DIRECTORY,
                    "there is no directory " + parent,
                    "Nothing was attempted.",
                    "make it: mkdir -p " + parent);
        }
        var directory = parent.resolve("." + target.getFileName() + ".restoring");
        var beside = ScratchDirectory.at(directory);
        try {
            var made = beside.file();
            var result =
                    new SnapshotRebuilder(
                                    sources.archive(plan.choice().target()), plan, app().clock())
                            .to(made, sources.scratch(), beside, progress);
            Files.move(made, target);
            return result;
        } finally {
            beside.removeWhenEmpty();
        }
    }

    private void print(
            Terminal terminal, Path file, RestorePlan plan, RebuiltSnapshot store, Phases phases) {
        if (output.format.document()) {
            terminal.data(
                    RestoreResult.of(file, plan.choice().lineage().text(), store, phases),
                    output.format);
            return;
        }
        var report = store.rebuilt().report();
        terminal.data(
                "%s: revision %d, %d keys (%s)"
                        .formatted(
                                file,
                                report.revision(),
                                report.keys(),
                                Text.seconds(phases.total())));
        tell(terminal, store);
        terminal.note(
                "next:  %s snapshot restore %s --data-dir DIR ..."
                        .formatted(
                                plan.shape().version().restoresWithEtcdutl()
                                        ? "etcdutl"
                                        : "ETCDCTL_API=3 etcdctl",
                                file));
    }
}

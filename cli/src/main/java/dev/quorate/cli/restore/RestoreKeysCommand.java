package dev.quorate.cli.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.restore.KeyRestoreEvent;
import dev.quorate.app.restore.RestoreSources;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.observe.Observer;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.KeyDiff;
import dev.quorate.restore.keys.KeyRestorer;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.StagedInputs;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

@Command(
        name = "keys",
        description = {
            "Show single keys as they were at a moment, write them to a file, or bring them back"
                    + " into a living cluster.",
            "Nothing else is touched there, and what somebody changes meanwhile is not overwritten."
                    + " Keys that hung on leases come back without."
        },
        footer = {
            "  quorate restore keys -c dev --prefix /registry/secrets/ --to-revision 5120",
            "  quorate restore keys -c dev --prefix /registry/pods/ --to-revision 5120 --into dev"
        })
public final class RestoreKeysCommand extends BaseCommand {
    private static final Duration CALL_DEADLINE = Duration.ofSeconds(30);

    @ArgGroup(exclusive = true, multiplicity = "1")
    private KeyOptions keys = new KeyOptions();

    @ArgGroup(exclusive = true, multiplicity = "1")
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Write them to a new file, a JSON document a line; mode 0600.")
    private @Nullable Path file;

    @Option(
            names = "--into",
            paramLabel = "CLUSTER",
            description = "Write them into this cluster, which may be the one they come from.")
    private @Nullable String into;

    @Option(
            names = "--on-conflict",
            paramLabel = "POLICY",
            description =
                    "When a key is there with another value: ${COMPLETION-CANDIDATES} (default:"
                            + " fail, which writes nothing).")
    private OnConflict policy = OnConflict.FAIL;

    @Option(names = "--values", description = "Show values too.")
    private boolean values;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (file != null && into != null) {
            throw usageError("--to-file and --into exclude each other");
        }
        var terminal = terminal();
        var clock = app().clock();
        target.check(spec.commandLine());
        var wanted = target.target(Optional.empty(), clock.instant(), spec.commandLine());
        try (var scope =
                        BackupScope.named(app(), option.name, store.address(spec.commandLine()))
                                .openedBy(identity.identities());
                var progress = terminal.transfer()) {
            scope.tellTrust(terminal);
            var sources = RestoreSources.of(scope, trust.of(scope), clock, terminal);
            var choice = sources.chooser().choose(wanted).orThrow();
            scope.backups().requireOpenable(choice.route().base().manifest());
            var scratch = sources.scratch();
            scratch.require(choice.route().rawBytes());
            try (var materials =
                    StagedInputs.fetch(
                            sources.archive(wanted), choice.route(), scratch, progress)) {
                var _ = RebuiltSnapshot.compare(materials);
                var kept = new BackupKeys(materials.rebuild(), keys.scope());
                progress.close();
                tell(terminal, choice);
                return into == null
                        ? new KeyPrinter(terminal, kept, values).print(file, output.format)
                        : bringBack(terminal, kept, into, from(scope, choice));
            }
        }
    }

    private void tell(Terminal terminal, RestorePoint choice) {
        choice.explanation().forEach(terminal::note);
        terminal.note(
                "as at revision %d of lineage %s%s"
                        .formatted(
                                choice.revision(),
                                choice.lineage(),
                                choice.moment()
                                        .map(at -> ", " + Text.exactTime(at.notAfter()))
                                        .orElse("")));
    }

    /// What was asked, and what it came to, for those who read the cluster's history.
    private KeyRestoreEvent from(BackupScope scope, RestorePoint choice) {
        return new KeyRestoreEvent(
                scope.name(),
                keys.scope(),
                choice.revision(),
                choice.lineage(),
                policy,
                ShellText.behind(store.arguments())
                        + ShellText.behind(identity.arguments())
                        + ShellText.behind(trust.arguments()),
                caller().user(),
                app().clock());
    }

    private int bringBack(Terminal terminal, BackupKeys kept, String name, KeyRestoreEvent note)
            throws IOException, InterruptedException {
        try (var cluster = app().clusters().open(name)) {
            AppContext.requireNotDestroyed(cluster);
            var endpoints = cluster.spec().hosts().stream().map(Observer::endpoint).toList();
            try (var live =
                    KeyValueClient.of(endpoints, Cluster.tls(cluster.pki()), CALL_DEADLINE)) {
                return bringBack(terminal, new KeyRestorer(kept, live), cluster, note);
            } catch (EtcdException unanswered) {
                throw refused(cluster.name(), unanswered, note.again(cluster.name()));
            }
        }
    }

    private int bringBack(
            Terminal terminal, KeyRestorer back, Cluster cluster, KeyRestoreEvent note)
            throws IOException, InterruptedException, EtcdException {
        var view = new KeyRestoreView(cluster.name(), policy, note.again(cluster.name()));
        KeyDiff survey = back.survey();
        view.plan(survey).forEach(terminal::note);
        if (policy == OnConflict.FAIL && !survey.different().isEmpty()) {
            throw view.conflict(survey);
        }
        if (change.dryRun || survey.writes(policy) == 0) {
            print(terminal, view, survey, KeyRestorer.Outcome.ofNothing(survey, policy));
            if (!change.dryRun) {
                note.closeKilled(cluster);
            }
            return ExitCode.DONE;
        }
        terminal.confirm(
                change, "Write %d keys into %s".formatted(survey.writes(policy), cluster.name()));
        var outcome = note.keep(cluster, survey, () -> back.write(survey, policy));
        print(terminal, view, survey, outcome);
        note.closeKilled(cluster);
        return outcome.changed() > 0 ? ExitCode.WARNINGS : ExitCode.DONE;
    }

    private void print(
            Terminal terminal, KeyRestoreView view, KeyDiff survey, KeyRestorer.Outcome outcome) {
        if (output.format.document()) {
            terminal.data(view.document(survey, outcome), output.format);
        } else {
            view.lines(outcome).forEach(terminal::data);
        }
    }

    private static OperatorException refused(
            String cluster, EtcdException unanswered, String again) {
        var unchanged = "Keys that were written stay; nothing else was touched.";
        if (unanswered.kind() == EtcdException.Kind.DENIED) {
            return AccessDenied.of(cluster, String.valueOf(unanswered.getMessage()), unchanged);
        }
        return new OperatorException(
                Failure.CLUSTER_UNREACHABLE,
                ErrorCode.ETCD_TIMEOUT,
                "cluster %s did not answer: %s".formatted(cluster, unanswered.getMessage()),
                unchanged,
                "go on; what is there already is left out: " + again,
                unanswered);
    }
}

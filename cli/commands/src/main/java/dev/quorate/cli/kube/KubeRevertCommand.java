package dev.quorate.cli.kube;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.kube.ObjectPresenter;
import dev.quorate.app.revert.KubeRevertPlan;
import dev.quorate.app.revert.KubeRevertRequest;
import dev.quorate.app.revert.KubeRevertResult;
import dev.quorate.app.revert.KubeRevertService;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DecoderOptions;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.option.WindowOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.restore.RevertOptions;
import dev.quorate.restore.kubernetes.Kubeconfig;
import dev.quorate.restore.kubernetes.revert.RevertStep;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.RevertCommands;
import dev.quorate.restore.revert.RevertWindow;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Implements `quorate kube revert`.
@Command(
        name = "revert",
        description = {
            "Take back the changes to Kubernetes objects in a window, field by field",
            "Changed fields return, deleted objects are created and created ones deleted, through"
                + " the API server. Later changes and the work of controllers stay. Exits with code"
                + " 3 if an object fails or is kept."
        },
        footer = {
            "  quorate kube revert -c prod -n shop -n pay --since now-20m --until now-15m --by"
                    + " deploy-pipeline",
            "  quorate kube revert -c prod -n shop --deleted --revisions 5120-5190"
        })
public final class KubeRevertCommand extends BaseCommand {
    @Mixin private ScopeOptions selection;
    @Mixin private WindowOptions window;
    @Mixin private RevertOptions revert;
    @Mixin private KubeconfigOptions server;

    @Option(names = "--show-secrets", description = "Show the data and annotations of Secrets.")
    private boolean showSecrets;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private DecoderOptions storage;
    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        KubeRevertRequest request = request();
        String cluster = option.required();
        RevertCommands commands = request.commands(cluster);
        Optional<RestoreTarget.Revision> target = window.targetRevision(spec.commandLine());
        if (target.isPresent()) {
            try (BackupScope scope = openScope(cluster)) {
                throw services()
                        .reverts(services().openHistory(scope, terminal()))
                        .refuseTarget(commands, target.get());
            }
        }
        RevertWindow named =
                window.window(services().clock().instant(), commands.revert(), spec.commandLine());
        try (BackupScope scope = openScope(cluster)) {
            Kubeconfig config = server.find(environment().variables(), "rbac.revertObjects");
            KubeRevertService service =
                    services()
                            .kubeReverts(
                                    services().openHistory(scope, terminal()),
                                    storage.decoder(scope));
            try (KubeRevertPlan plan = service.plan(request, named, config, terminal())) {
                return run(service, plan);
            }
        }
    }

    private KubeRevertRequest request() {
        List<String> reach =
                Stream.concat(server.arguments().stream(), storage.arguments().stream()).toList();
        List<String> access =
                Stream.of(
                                store.arguments(),
                                identity.arguments(),
                                trust.arguments(),
                                history.arguments())
                        .flatMap(List::stream)
                        .toList();
        return new KubeRevertRequest(
                selection.scope(this::unescaped, spec.commandLine()),
                revert.policy,
                new ObjectPresenter(showSecrets, false),
                reach,
                access);
    }

    private BackupScope openScope(String cluster) throws IOException {
        return trust.open(services().repositories(), cluster, store.choice(spec.commandLine()))
                .choosing(history.choice())
                .withIdentities(identity.identities());
    }

    private int run(KubeRevertService service, KubeRevertPlan plan)
            throws IOException, InterruptedException {
        var view = new KubeRevertView(terminal(), output.format);
        boolean dryRun = revert.change.dryRun;
        KubeRevertResult result = plan.result(dryRun);
        view.plan(result);
        checkConflicts(plan, result);
        if (!dryRun) {
            confirm(plan, result);
            result = service.apply(plan, caller(), terminal());
        }
        view.result(result);
        if (!output.format.document()) {
            terminal()
                    .next(
                            dryRun && plan.hasChanges()
                                    ? plan.command().then(result.next())
                                    : result.next());
        }
        return result.exact() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    /// A script needs every object of a plan with conflicts too.
    private void checkConflicts(KubeRevertPlan plan, KubeRevertResult planned) {
        try {
            plan.checkConflicts();
        } catch (OperatorException conflicts) {
            if (output.format.document()) {
                terminal().data(planned, output.format);
                throw new AfterOutputException(conflicts);
            }
            throw planned.unattributed().isEmpty()
                    ? conflicts
                    : conflicts.withRemedy(conflicts.remedy().or(plan.includingUnknown()));
        }
    }

    private void confirm(KubeRevertPlan plan, KubeRevertResult planned) throws IOException {
        if (!plan.hasChanges()) {
            return;
        }
        if (plan.sameCluster()) {
            revert.confirm(
                    terminal(),
                    plan.cluster(),
                    Text.count(planned.writes(), "object"),
                    planned.count(RevertStep.Action.DELETE));
        } else {
            revert.confirmByName(
                    terminal(),
                    plan.cluster(),
                    "warning: %s may be another cluster: the UID of namespace kube-system is unknown"
                            .formatted(planned.server()));
        }
    }
}

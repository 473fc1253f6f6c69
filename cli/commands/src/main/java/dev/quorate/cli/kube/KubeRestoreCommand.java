package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.restore.KubeRestoreService;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.DecoderOptions;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;
import dev.quorate.restore.kubernetes.ObjectOutcome;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.ObjectSelection;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Implements `quorate kube restore`.
@Command(
        name = "restore",
        description = {
            "Re-create a deleted namespace or object through the API server",
            "Without a target, uses the last revision before the deletion began. Existing objects"
                + " are not changed, so the command is safe to run again. --dry-run also validates"
                + " the objects on the server. Exits with code 3 if an object cannot be read, is"
                + " rejected, or differs from the backup."
        },
        footer = {
            "  quorate kube restore -c prod --namespace shop --kubeconfig admin.conf",
            "  quorate kube restore -c prod --namespace shop --kubeconfig admin.conf --dry-run",
            "  quorate kube restore -c prod secret/db -n shop --identity recovery.txt",
            "  quorate kube restore -c prod --namespace shop --to-time now-1h"
        })
public final class KubeRestoreCommand extends BaseCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "KIND/NAME",
            description =
                    "The object to restore, with the objects that it owns. Without it, the whole"
                            + " namespace.")
    private @Nullable String object;

    @Option(
            names = {"-n", "--namespace"},
            paramLabel = "NAMESPACE",
            description = "The namespace to restore, or that of the object.")
    private String namespace = "";

    @Mixin private KubeconfigOptions server;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Confirm a restore into another Kubernetes cluster, by its name in the"
                            + " kubeconfig.")
    private @Nullable String confirm;

    @ArgGroup(exclusive = true)
    private @Nullable TargetOptions target;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private DecoderOptions storage;
    @Mixin private ConfirmOptions change;
    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var selection = selection();
        var wanted =
                Optional.ofNullable(target)
                        .map(given ->
                                given.target(
                                        Optional.empty(),
                                        services().clock().instant(),
                                        spec.commandLine()));
        var terminal = terminal();
        try (var scope =
                trust.open(
                                services().repositories(),
                                option.required(),
                                store.choice(spec.commandLine()))
                        .choosing(history.choice())
                        .withIdentities(identity.identities())) {
            ObjectDecoder decoder = storage.decoder(scope);
            var config = server.find(environment().variables(), "rbac.restoreObjects");
            var service =
                    services()
                            .kubeRestores(
                                    services().openHistory(scope, terminal),
                                    scope.cluster(),
                                    decoder);
            try (var plan =
                    wanted.isPresent()
                            ? service.plan(selection, wanted.get(), config, terminal)
                            : service.planUndeletion(selection, config, terminal)) {

                var planned = change.dryRun ? service.validate(plan) : plan.result();
                printPlan(planned);
                var mismatch =
                        plan.mismatch()
                                .map(reason ->
                                        Text.printable(
                                                "warning: \"%s\" may be another cluster: %s"
                                                        .formatted(config.cluster(), reason)));
                var result = planned;
                if (change.dryRun || !plan.restorer().hasChanges()) {
                    mismatch.ifPresent(terminal::note);
                } else {
                    if (mismatch.isPresent() || confirm != null) {
                        terminal.confirmByName(
                                change, confirm, config.cluster(), mismatch.orElse(""));
                    } else {
                        terminal.confirm(
                                change,
                                planned.count(Action.CREATE) == 0
                                        ? "Add the missing owner references"
                                        : "Create "
                                                + Text.count(
                                                        planned.count(Action.CREATE), "object"));
                    }
                    result = service.apply(plan, options(), caller(), terminal);
                    var shown = warnings(planned.items());
                    warnings(result.items()).stream()
                            .filter(warning -> !shown.contains(warning))
                            .forEach(terminal::note);
                }
                if (!change.dryRun) {
                    service.closeKilled(plan, options());
                }
                terminal.print(result, output.format, this::printSummary);
                plan.restorer().remedies().forEach(terminal::next);
                return result.exact() ? ExitCode.DONE : ExitCode.WARNINGS;
            }
        }
    }

    private ObjectSelection selection() {
        if (object == null && !namespace.isEmpty()) {
            return ObjectSelection.ofNamespace(unescaped(namespace));
        }
        if (object == null || !object.matches("[^/,]+/[^/]+")) {
            throw usageError(
                    "specify --namespace NAMESPACE or KIND/NAME, such as deployment/web -n shop");
        }
        var parts = object.split("/", 2);
        return new ObjectSelection(unescaped(parts[0]), unescaped(namespace), unescaped(parts[1]));
    }

    private List<String> options() {
        return Stream.of(
                        server.recordedArguments(environment().variables()),
                        store.arguments(),
                        identity.arguments(),
                        trust.arguments(),
                        history.arguments(),
                        storage.arguments())
                .flatMap(List::stream)
                .toList();
    }

    private void printPlan(KubeRestoreService.Result plan) {
        terminal()
                .note("Restoring from revision %d to %s".formatted(plan.revision(), plan.server()));
        var table = new Table("ACTION", "NAMESPACE", "OBJECT", "DETAIL");
        for (var item : plan.items()) {
            var action =
                    switch (item.action()) {
                        case CREATE, CREATED -> "create";
                        case VALIDATED -> "create (validated)";
                        case EXISTS, SKIPPED -> "skip";
                        case FAILED -> "fail";
                    };
            table.row(
                    action,
                    item.namespace(),
                    item.object(),
                    item.action() == Action.EXISTS ? "already exists" : item.detail());
        }
        table.lines().forEach(terminal()::note);
        warnings(plan.items()).forEach(terminal()::note);
    }

    private static List<String> warnings(List<ObjectOutcome> items) {
        return items.stream()
                .flatMap(item ->
                        item.warnings().stream()
                                .map(warning ->
                                        Text.printable(
                                                "warning: %s: %s"
                                                        .formatted(item.object(), warning))))
                .toList();
    }

    private void printSummary(KubeRestoreService.Result result) {
        var done =
                change.dryRun
                        ? "Nothing was changed. Would create %s (%d validated on the server)"
                                .formatted(
                                        Text.count(
                                                result.count(Action.CREATE)
                                                        + result.count(Action.VALIDATED),
                                                "object"),
                                        result.count(Action.VALIDATED))
                        : "Created " + Text.count(result.count(Action.CREATED), "object");
        terminal().data(done + "; " + result.others());
        List<String> different =
                result.items().stream()
                        .filter(ObjectOutcome::differs)
                        .map(ObjectOutcome::object)
                        .toList();
        if (!different.isEmpty()) {
            terminal()
                    .data(Text.printable("Not as in the backup: " + String.join(", ", different)));
        }
        result.items().stream()
                .filter(item -> item.action() == Action.FAILED)
                .forEach(item ->
                        terminal()
                                .data(
                                        Text.printable(
                                                "Cannot restore %s: %s"
                                                        .formatted(item.object(), item.detail()))));
    }
}

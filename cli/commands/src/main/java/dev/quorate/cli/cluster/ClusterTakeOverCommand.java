package dev.quorate.cli.cluster;

import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.app.takeover.TakeoverPlan;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.EndorsementView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.LeakOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;

/// Implements `quorate cluster take-over`.
@Command(
        name = "take-over",
        description = {
            "Make this machine the manager of a cluster, with its existing state",
            "The hosts and the backup store then refuse changes from any other manager. Needs no"
                    + " majority and no store; what is unreachable is claimed when it returns.",
            "An outdated state takes the newer spec from the store. If other settings are newer,"
                    + " the command needs --override newer-settings, and replaces CAs that were"
                    + " retired."
        },
        footer = {
            "  quorate cluster take-over -c prod",
            "  quorate cluster take-over -c prod --dry-run",
            "  quorate cluster take-over -c prod --confirm prod"
        })
@OverrideOptions.Checks(SafetyCheck.NEWER_SETTINGS)
public final class ClusterTakeOverCommand extends ChangeCommand {
    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Confirm by repeating the cluster's name.")
    private @Nullable String confirm;

    @Mixin private ClusterArgument option;
    @Mixin private OverrideOptions override;
    @Mixin private LeakOption leak;

    private record Result(boolean dryRun, TakeoverPlan takeover, List<String> warnings) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        var request =
                new ManagerTakeover.Request(
                        override.reasonFor(SafetyCheck.NEWER_SETTINGS, spec.commandLine()),
                        leak.since(spec.commandLine(), services().clock().instant()));
        Terminal terminal = terminal();
        ManagerTakeover service = services().takeover();
        try (Cluster cluster = clusters().open(option.required())) {
            TakeoverPlan plan = service.plan(cluster, request, terminal);
            printPlan(terminal, plan);
            if (change.dryRun) {
                terminal.warnOfWeakening(cluster.name(), plan.weakenings());
                terminal.print(
                        new Result(true, plan, List.of()),
                        output.format,
                        _ -> terminal.data("Nothing was changed."));
                return ExitCode.DONE;
            }
            SettingsConfirmation confirmed =
                    terminal.confirmWeakening(
                            cluster.name(),
                            plan.weakenings(),
                            () ->
                                    terminal.confirmByName(
                                            change, confirm, cluster.name(), consequence(plan)));
            List<String> warnings =
                    service.apply(
                            cluster,
                            plan,
                            terminal.arguments(),
                            change.timeouts(),
                            caller().confirming(confirmed),
                            terminal);
            warnings.forEach(warning -> terminal.warning(Text.printable(warning)));
            terminal.print(
                    new Result(false, plan, warnings),
                    output.format,
                    _ -> terminal.data(subject(cluster) + " is now managed from this machine"));
            terminal.next(
                    afterNewCas(plan, warnings).then(Subcommand.CLUSTER_STATUS.on(cluster.name())));
            return warnings.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    /// Shows a takeover before anything is uploaded. The recipients to confirm are shown whole.
    public static void printPlan(Terminal terminal, TakeoverPlan plan) {
        terminal.note("Cluster    " + plan.cluster());
        terminal.note("Backups    " + encryption(plan.recipients(), "NOT encrypted"));
        terminal.note("Escrow     " + encryption(plan.escrowRecipients(), "none"));
        plan.changes()
                .forEach(change ->
                        terminal.note(
                                "Spec       "
                                        + Text.withShortKeys(
                                                new SpecDiff.Change(
                                                                change.field(),
                                                                change.before(),
                                                                change.after(),
                                                                false)
                                                        .toString())));
        plan.excluded().ifPresent(excluded -> excluded.lines().forEach(terminal::note));
        printWarnings(terminal, plan);
    }

    /// Shows what the operator must check before confirming a takeover.
    static void printWarnings(Terminal terminal, TakeoverPlan plan) {
        if (plan.inputs().outdated() && !plan.changes().isEmpty()) {
            terminal.remark(
                    "if no operator has made these changes, the signing key has leaked; cancel, and"
                            + " add --leaked-since TIME");
        }
        plan.notCompared()
                .forEach(source -> terminal.warning("not compared with " + Text.printable(source)));
        plan.abandoned()
                .ifPresent(newer -> terminal.warning("this abandons newer settings: " + newer));
        if (plan.newCas() && plan.inputs().spec() instanceof ManagedSpec managed) {
            terminal.warning(
                    "the cluster gets new CAs, and all members restart with etcd %s; clients fail until they have new certificates"
                            .formatted(managed.version()));
            terminal.warning(
                    "the new CAs are self-signed; to use a company's CA, rotate them afterward: "
                            + Subcommand.CERTS_ROTATE_CA_START
                                    .on(plan.cluster())
                                    .with("--ca-dir", "DIR")
                                    .text());
        }
        if (plan.newSigningKey()) {
            terminal.warning(
                    "the cluster gets a new signing key, which does not cover what another key has"
                            + " signed, or what the old key has signed since it was replaced or has"
                            + " leaked");
        }
        if (plan.inputs().leakedSince().isPresent()) {
            EndorsementView.warnOfKits(terminal, plan.escrowRecipients());
        }
        if (plan.newSigningKey() && plan.inputs().leakedSince().isEmpty()) {
            terminal.warning(
                    "the new key endorses the backups from before the old key was replaced; if the"
                            + " old key has leaked, cancel, and add --leaked-since TIME");
        }
    }

    private static String encryption(List<String> recipients, String without) {
        return recipients.isEmpty() ? without : "encrypted for " + String.join(", ", recipients);
    }

    public static String consequence(TakeoverPlan plan) {
        return "No other manager will be able to change cluster \"%s\".".formatted(plan.cluster());
    }

    /// Returns what the clients need if the CAs were replaced.
    public static Remedy afterNewCas(TakeoverPlan plan, List<String> warnings) {
        if (!plan.newCas()) {
            return Remedy.NONE;
        }
        Remedy issue =
                Subcommand.CERTS_ISSUE
                        .on(plan.cluster())
                        .with("NAME", "--to-dir", "DIR")
                        .comment("for every client");
        if (warnings.isEmpty()) {
            return issue;
        }
        return issue.then(
                Subcommand.CERTS_ROTATE_CA_FINISH
                        .on(plan.cluster())
                        .comment("if a member lacks the new CAs, once its host is back"));
    }
}

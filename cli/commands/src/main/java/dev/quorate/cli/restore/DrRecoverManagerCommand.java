package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.notify.Alerting;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.app.takeover.TakeoverPlan;
import dev.quorate.cli.cluster.ClusterStatusCommand;
import dev.quorate.cli.cluster.ClusterTakeOverCommand;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.LeakOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.state.directory.ManagerState;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// Implements `quorate dr recover-manager`.
@Command(
        name = "recover-manager",
        description = {
            "Recover Quorate's state on a new machine from the escrow",
            "Needs the --recovery-kit. Without one, it needs --store, the --identity of an escrow"
                + " recipient, and the signing key's fingerprint in --trust. Checks the escrow's"
                + " signature, writes the spec, the CAs and the keys, claims the hosts and the"
                + " store, and shows the status. Any other manager can then no longer change the"
                + " cluster. Existing state is replaced only if it is outdated.",
            "An escrow that is older than the hosts or the backups needs --override"
                    + " newer-settings.",
            "Exits with 0 even if the cluster is down, and with 3 if one of several trusted"
                    + " clusters has an unusable escrow."
        },
        footer = {
            "  quorate dr recover-manager --recovery-kit prod.kit",
            "  quorate dr recover-manager --store s3://etcd-backups --identity recovery.txt"
                    + " --trust SHA256:..."
        })
@OverrideOptions.Checks(SafetyCheck.NEWER_SETTINGS)
public final class DrRecoverManagerCommand extends BaseCommand {
    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "NAME",
            description = "Cluster name (default: every cluster whose signer matches a --trust).")
    private @Nullable String name;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm --override, or settings that weaken protection.")
    private @Nullable String confirm;

    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private OutputOptions output;
    @Mixin private ChangeOptions change;
    @Mixin private OverrideOptions override;
    @Mixin private LeakOption leak;

    private record Result(
            boolean dryRun,
            List<ManagerRecovery.Recovered> clusters,
            List<ManagerRecovery.Skipped> skipped,
            Alerting alerting) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        var address = store.address(spec.commandLine());
        if (address.isEmpty() || identity.arguments().isEmpty() || trust.fingerprints().isEmpty()) {
            throw usageError(
                    "either --recovery-kit, or --store, --identity and --trust are required");
        }
        var terminal = terminal();
        var service =
                services()
                        .managerRecovery(
                                address.get(), identity.identities(), trust.fingerprints());
        var request =
                new ManagerTakeover.Request(
                        override.reasonFor(SafetyCheck.NEWER_SETTINGS, spec.commandLine()),
                        leak.since(spec.commandLine(), services().clock().instant()));
        var plan = service.plan(name, request);
        for (var skipped : plan.skipped()) {
            terminal.note(
                    "Skipped cluster \"%s\": %s".formatted(skipped.name(), skipped.problem()));
            terminal.next(skipped.remedy());
        }
        for (var candidate : plan.clusters()) {
            ClusterTakeOverCommand.printPlan(terminal, candidate.takeover());
            candidate
                    .missingSshKeys()
                    .forEach(warning -> terminal.warning(Text.printable(warning)));
        }
        var confirmed = new LinkedHashMap<ManagerRecovery.Candidate, SettingsConfirmation>();
        for (var candidate : plan.clusters()) {
            confirmed.put(candidate, confirm(candidate.takeover()));
        }
        var recovered = new ArrayList<ManagerRecovery.Recovered>();
        for (var each : confirmed.entrySet()) {
            ManagerRecovery.Candidate candidate = each.getKey();
            recovered.add(
                    change.dryRun
                            ? service.dryRun(candidate)
                            : service.apply(
                                    candidate,
                                    terminal.arguments(),
                                    change.timeouts(),
                                    caller().confirming(each.getValue()),
                                    terminal));
        }
        Alerting alerting = Alerting.ofRecovery(clusters().stateRoot());
        terminal.print(
                new Result(change.dryRun, recovered, plan.skipped(), alerting),
                output.format,
                _ -> recovered.forEach(this::print));
        alerting.warn(terminal);
        if (!change.dryRun) {
            reviewKit();
            suggestDaemon();
        }
        var failed = plan.skipped().stream().anyMatch(ManagerRecovery.Skipped::failed);
        return failed ? ExitCode.WARNINGS : ExitCode.DONE;
    }

    /// Records the kit, and reports if a new signing key or another store has outdated it.
    private void reviewKit() throws IOException {
        ManagerState state = clusters().managerState();
        if (givenKit().isPresent()) {
            services().kitReader().recordIfUnknown(givenKit().get());
        }
        RecoveryKits.reportOutdated(state, terminal());
    }

    private void suggestDaemon() throws IOException {
        boolean suggested = services().daemonIdentities().warnOfDrills(terminal());
        if (!suggested && !services().daemonStatus().status(terminal()).running()) {
            terminal().next(Remedy.startDaemon());
        }
    }

    private SettingsConfirmation confirm(TakeoverPlan takeover) throws IOException {
        Terminal terminal = terminal();
        String cluster = takeover.cluster();
        if (change.dryRun) {
            terminal.warnOfWeakening(cluster, takeover.weakenings());
            return SettingsConfirmation.NONE;
        }

        if (takeover.abandoned().isPresent()) {
            String consequence = ClusterTakeOverCommand.consequence(takeover);
            return terminal.confirmWeakening(
                    cluster,
                    takeover.weakenings(),
                    () -> terminal.confirmByName(change, confirm, cluster, consequence));
        }
        String question = "Take over cluster \"%s\" from any other manager".formatted(cluster);
        return terminal.confirmSettings(
                change,
                confirm,
                cluster,
                takeover.weakenings(),
                () -> terminal.confirm(change, question));
    }

    /// Returns false, so that the escrow is not updated again. The service updates the escrow
    /// itself, before it reads the status.
    @Override
    protected boolean changesState() {
        return false;
    }

    @Override
    protected boolean replacesState() {
        return true;
    }

    @Override
    protected boolean needsNewestBackups() {
        return true;
    }

    private void print(ManagerRecovery.Recovered cluster) {
        var terminal = terminal();
        terminal.data(
                "%s cluster \"%s\" from the escrow of %s"
                        .formatted(
                                change.dryRun ? "Would recover" : "Recovered",
                                cluster.name(),
                                Text.time(cluster.escrowWrittenAt())));
        if (!cluster.changes().isEmpty()) {
            terminal.data("The spec differs from the escrow, to match the cluster and its store:");
        }
        for (var change : cluster.changes()) {
            terminal.data(
                    "  "
                            + new SpecDiff.Change(
                                    change.field(), change.before(), change.after(), false));
        }
        cluster.warnings().forEach(warning -> terminal.warning(Text.printable(warning)));
        if (!change.dryRun) {
            terminal.next(
                    ClusterTakeOverCommand.afterNewCas(cluster.takeover(), cluster.warnings()));
        }
        cluster.status()
                .ifPresent(status -> {
                    terminal.data("");
                    ClusterStatusCommand.print(terminal, environment(), status, output.format);
                });
        terminal.data("");
    }
}

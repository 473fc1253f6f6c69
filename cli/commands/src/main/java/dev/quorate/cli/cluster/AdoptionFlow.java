package dev.quorate.cli.cluster;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.adoption.AdoptedSpecService;
import dev.quorate.app.adoption.AdoptionOutcome;
import dev.quorate.app.adoption.AdoptionPlanner;
import dev.quorate.app.adoption.Baseline;
import dev.quorate.app.adoption.RepairOptIn;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.app.wiring.Services;
import dev.quorate.cli.command.EndorsementView;
import dev.quorate.cli.command.FirstBackupView;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The prompts and output of the commands that adopt an adopted cluster or change its spec.
record AdoptionFlow(
        Services services,
        Terminal terminal,
        ChangeOptions change,
        Format format,
        Caller caller,
        KitUpdate kit) {

    /// Checks the cluster and the store and, unless this is a dry run, adopts the cluster.
    ///
    /// @param confirm the value of `--confirm`, or null
    /// @param otherwise confirms an adoption that weakens nothing
    int adopt(
            Baseline baseline,
            AdoptedSpec spec,
            Map<Path, String> secrets,
            @Nullable String confirm,
            Terminal.Prompt otherwise)
            throws IOException, InterruptedException {
        kit.check(spec, terminal);
        var plan = services.adoptionPlanner().plan(baseline, spec, secrets, terminal);
        var found = plan.summary();
        terminal.note(
                "Cluster    etcd %s, %s, %s, revision %d"
                        .formatted(
                                found.version(),
                                Text.count(found.members(), "member"),
                                Text.size(found.dbSize()),
                                found.revision()));
        terminal.note("Backups    " + found.store() + (found.encrypted() ? ", encrypted" : ""));
        kit.announce(baseline.recipients(), terminal);
        plan.recovery().ifPresent(this::printTakeover);
        if (plan.endorsement().isPresent() || plan.recovery().isPresent()) {
            // These keys may come from the store, so the operator must see them whole.
            spec.backup().recipients().forEach(key -> terminal.note("Recipient  " + key));
        }
        if (spec.replacement().automatic()) {
            terminal.note("Repair     automatic, for lost or corrupt data");
        }
        plan.endorsement()
                .ifPresent(objects ->
                        EndorsementView.print(
                                terminal, objects, baseline.trust().leakedSince(), spec));
        printChanges(plan);
        plan.recovery()
                .ifPresent(recovery ->
                        ClusterTakeOverCommand.printWarnings(terminal, recovery.takeover()));
        found.warnings().forEach(terminal::wrappedWarning);
        if (change.dryRun) {
            terminal.warnOfWeakening(spec.name(), plan.weakenings());
            specs().previewStores(plan.spec(), terminal);
            terminal.print(
                    found,
                    format,
                    _ ->
                            terminal.data(
                                    "Would %s cluster \"%s\". Nothing was changed."
                                            .formatted(
                                                    plan.updates() ? "update" : "adopt",
                                                    spec.name())));
            return ExitCode.DONE;
        }
        SettingsConfirmation confirmed = confirm(plan, confirm, otherwise);
        var adopted =
                services.adoption()
                        .apply(
                                plan,
                                kit,
                                change.timeouts(),
                                caller.confirming(confirmed),
                                terminal);
        var view = new FirstBackupView(services, terminal, spec.name(), adopted.first(), kit);
        terminal.print(adopted, format, _ -> view.print("adopted"));
        kit.report(terminal);
        if (plan.endorsement().isPresent() && !kit.isGiven() && !spec.backup().escrow().isEmpty()) {
            // This state has no record of the earlier manager's kit.
            terminal.warning("a recovery kit with the earlier fingerprint is now outdated");
            terminal.next(RecoveryKits.refresh(spec.name()));
        }
        return view.finish();
    }

    private SettingsConfirmation confirm(
            AdoptionPlanner.Plan plan, @Nullable String given, Terminal.Prompt otherwise)
            throws IOException {
        String name = plan.spec().name();
        var consequences = new ArrayList<String>();
        plan.recovery()
                .ifPresent(recovery ->
                        consequences.add(ClusterTakeOverCommand.consequence(recovery.takeover())));
        if (plan.abandonsCluster()) {
            consequences.add("To back up both clusters, adopt the new one under another name.");
        }
        if (consequences.isEmpty()) {
            return terminal.confirmSettings(change, given, name, plan.weakenings(), otherwise);
        }
        return terminal.confirmWeakening(
                name,
                plan.weakenings(),
                () -> terminal.confirmByName(change, given, name, String.join("\n", consequences)));
    }

    private void printTakeover(ManagerRecovery.Candidate recovery) {
        terminal.note(
                "Takeover   from any other manager, with the signing key in the escrow of "
                        + Text.time(recovery.escrow().signed().writtenAt()));
        terminal.note(
                "Escrow     encrypted for "
                        + String.join(", ", recovery.takeover().escrowRecipients()));
    }

    private void printChanges(AdoptionPlanner.Plan plan) throws IOException {
        PlanView.printChanges(terminal, plan.summary().changes());
        Optional<ClusterSpec> stored = plan.baseline().stored();
        if (stored.isPresent()) {
            PlanView.noteStoreChange(
                    terminal,
                    plan.spec().name(),
                    services.clusters().managerState().storeOf(stored.get()),
                    services.clusters().managerState().storeOf(plan.spec()));
        }
    }

    private AdoptedSpecService specs() {
        return services.adoptedSpecs();
    }

    /// Checks a changed spec and, unless this is a dry run, stores it.
    int apply(
            AdoptedCluster cluster,
            @Nullable Path file,
            List<String> escrow,
            NoEncryptionOption noEncryption,
            @Nullable String confirm)
            throws IOException, InterruptedException {
        boolean onlyChangesKeys =
                file == null && (!escrow.isEmpty() || kit.isGiven() || noEncryption.isGiven());
        AdoptedSpec base =
                onlyChangesKeys ? cluster.spec() : specs().planChange(cluster, file, terminal);
        AdoptedSpec desired = kit.protect(noEncryption.applyTo(base, file).withEscrow(escrow));
        specs().requireSafeStores(cluster.spec(), desired, terminal);
        kit.check(desired, terminal);
        var changes = SpecDiff.between(cluster.spec(), desired);
        List<SpecDiff.Change> weakenings = specs().weakenings(cluster, desired);
        boolean unchanged = changes.isEmpty() && weakenings.isEmpty();
        PlanView.printChanges(terminal, cluster, cluster.spec(), desired);
        var subject = "spec of cluster \"%s\"".formatted(cluster.name());
        if (unchanged || change.dryRun) {
            if (!change.dryRun) {
                var _ = kit.around(desired, terminal, () -> desired);
            }
            terminal.warnOfWeakening(cluster.name(), weakenings);
            specs().previewStores(cluster.spec(), desired, terminal);
            terminal.print(
                    new AdoptionOutcome(cluster.name(), false, changes),
                    format,
                    _ ->
                            terminal.data(
                                    unchanged
                                            ? "The %s is up to date".formatted(subject)
                                            : "Would update the %s. Nothing was changed."
                                                    .formatted(subject)));
        } else {
            SettingsConfirmation confirmed =
                    terminal.confirmSettings(
                            change,
                            confirm,
                            cluster.name(),
                            weakenings,
                            () -> terminal.confirm(change, "Apply"));
            terminal.print(
                    kit.around(
                            desired,
                            terminal,
                            () ->
                                    specs().change(
                                                    cluster,
                                                    desired,
                                                    change.lockTimeout(),
                                                    caller.confirming(confirmed),
                                                    terminal)),
                    format,
                    _ -> terminal.data("Updated the " + subject));
        }
        kit.report(terminal);
        kit.reportNewRecipients(base, terminal);
        return change.dryRun && !unchanged ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
    }

    /// Checks the nodes and, unless this is a dry run, turns on automatic repair.
    int turnOnRepair(AdoptedCluster cluster) throws IOException, InterruptedException {
        AdoptionOutcome planned = specs().planRepair(cluster, terminal);
        if (change.dryRun) {
            terminal.print(
                    planned,
                    format,
                    _ ->
                            terminal.data(
                                    "Would claim the nodes and turn on automatic repair. Nothing"
                                            + " was changed."));
            return ExitCode.DONE;
        }
        terminal.confirm(
                change,
                "Let the daemon replace the members of \"%s\" whose data is lost or corrupt"
                        .formatted(cluster.name()));
        terminal.print(
                specs().turnOnRepair(cluster, change.lockTimeout(), caller),
                format,
                _ -> terminal.data(RepairOptIn.result(cluster.name())));
        terminal.next(Subcommand.CLUSTER_STATUS.on(cluster.name()));
        return ExitCode.DONE;
    }
}

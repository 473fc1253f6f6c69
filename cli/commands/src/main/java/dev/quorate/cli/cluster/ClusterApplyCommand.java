package dev.quorate.cli.cluster;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.KitWriterOption;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.EscrowOption;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Implements `quorate cluster apply`.
@Command(
        name = "apply",
        description = {
            "Reconcile a cluster with its spec",
            "Starts stopped members, replaces members that lost their data, and scales to the"
                    + " spec's member count. Use it to bring a cluster up after a power failure.",
            "Changed etcd flags are applied by restarting one member at a time. A member that does"
                    + " not come back is rolled back.",
            "--dry-run shows the changed fields and the steps. For an adopted cluster, -f changes"
                    + " the backup and connection settings."
        },
        footer = {
            "  quorate cluster apply -c prod",
            "  quorate cluster apply -f prod.yaml",
            "  quorate cluster apply -f prod.yaml --dry-run --exit-code",
            "  quorate cluster apply -c prod --recovery-kit prod.kit"
        })
@OverrideOptions.Checks({SafetyCheck.PREFLIGHT, SafetyCheck.LOST_KIT})
public final class ClusterApplyCommand extends ChangeCommand {

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description =
                    "Changed spec to store and apply, or - for the standard input (default: the"
                            + " stored spec). It supplies the cluster name.")
    private @Nullable Path file;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Cluster name, to confirm a spec that weakens protection.")
    private @Nullable String confirm;

    @Option(
            names = "--exit-code",
            description = "With --dry-run, exit with 16 if anything would change.")
    private boolean exitCodeForChanges;

    @Mixin private ClusterArgument option;
    @Mixin private OverrideOptions override;
    @Mixin private EscrowOption escrow;
    @Mixin private KitWriterOption kitOption;

    @Mixin private NoEncryptionOption noEncryption;

    private KitUpdate kit = KitUpdate.NONE;

    @Override
    public Optional<String> defaultCluster() throws IOException {
        return file == null ? super.defaultCluster() : Optional.of(SpecLoader.nameIn(file));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (exitCodeForChanges && !change.dryRun) {
            throw usageError("--exit-code needs --dry-run");
        }
        override.validate(spec.commandLine());
        noEncryption.validate();

        var escrowKeys = escrow.recipients(spec.commandLine());
        try (var cluster = clusters().open(option.required())) {
            kit = kitOption.forCluster(this, cluster.name());
            kit.announce(cluster.recipients(), terminal());
            boolean addsKeys = !kit.protect(cluster.spec()).equals(cluster.spec());
            int exitCode =
                    switch (cluster) {
                        case ManagedCluster managed -> reconcile(managed, escrowKeys);
                        case AdoptedCluster adopted ->
                                new AdoptionFlow(
                                                services(),
                                                terminal(),
                                                change,
                                                output.format,
                                                caller(),
                                                kit)
                                        .apply(adopted, file, escrowKeys, noEncryption, confirm);
                    };
            if (addsKeys && !change.dryRun) {
                terminal()
                        .next(
                                Subcommand.BACKUP_NOW
                                        .on(cluster.name())
                                        .comment("the first backup that the kit opens"));
            }
            return exitCode == ExitCode.WOULD_CHANGE && !exitCodeForChanges
                    ? ExitCode.DONE
                    : exitCode;
        }
    }

    private int reconcile(ManagedCluster cluster, List<String> escrowKeys)
            throws IOException, InterruptedException {
        var service = services().clusterChanges();
        if (file == null && !change.dryRun && kit.protect(cluster.spec()).equals(cluster.spec())) {
            // A kit must be updatable while the cluster cannot be reconciled.
            kit.complete();
            kit.report(terminal());
            kit = KitUpdate.NONE;
        }
        awaitReady(cluster);
        var plan =
                service.planApply(
                        cluster,
                        file,
                        given ->
                                kit.protect(
                                        noEncryption.applyTo(given, file).withEscrow(escrowKeys)),
                        terminal());
        kit.check(plan.desired(), terminal());
        if (change.dryRun) {
            services().changes().tryNewStores(plan, /* dryRun= */ true, terminal());
            terminal().warnOfWeakening(cluster.name(), weakenings(plan));
        }
        int code;
        try {
            code =
                    execute(
                            override.applyTo(plan),
                            prompt("Apply"),
                            subject(cluster) + " reconciled");
        } catch (OperatorException failed) {
            // Old members are stopped first, even if the cluster cannot be repaired.
            if (failed.failure() != Failure.INTERRUPTED
                    && (plan.isRefused() || !failed.changedNothing())) {
                var _ = examineOldData(cluster);
            }
            throw failed;
        }
        kit.report(terminal());
        kit.reportNewRecipients(plan.current(), terminal());
        boolean settled = examineOldData(cluster);
        boolean complete = reissueCertificates(cluster, plan.desired().extraNames());
        var drift = service.flagDrift(plan);
        printDrift(terminal(), cluster.name(), drift);
        var hookFailed = EndpointsHook.failure(cluster.spec(), cluster.state()).isPresent();
        if (change.dryRun) {
            return wouldChange(cluster, plan) ? ExitCode.WOULD_CHANGE : code;
        }
        return drift.isEmpty() && complete && !hookFailed && settled ? code : ExitCode.WARNINGS;
    }

    private boolean wouldChange(ManagedCluster cluster, ChangePlan plan) throws IOException {
        return !plan.isNoOp()
                || !weakenings(plan).isEmpty()
                || services().certificates().namesDiffer(cluster, plan.desired().extraNames());
    }

    @Override
    protected ChangeResult apply(ChangePlan plan, SettingsConfirmation confirmed)
            throws IOException, InterruptedException {
        return kit.around(plan.desired(), terminal(), () -> super.apply(plan, confirmed));
    }

    @Override
    protected SettingsConfirmation confirm(ChangePlan plan, Terminal.Prompt prompt)
            throws IOException {
        List<SpecDiff.Change> weakenings = weakenings(plan);
        if (plan.isNoOp() && weakenings.isEmpty()) {
            return SettingsConfirmation.NONE;
        }
        return terminal()
                .confirmSettings(change, confirm, plan.cluster().name(), weakenings, prompt);
    }

    /// Returns the weakenings that this run asks the operator to confirm. A repair must not depend
    /// on confirming an earlier weakening. Only a changed spec, or a run with nothing else to do,
    /// asks about that.
    private List<SpecDiff.Change> weakenings(ChangePlan plan) throws IOException {
        return file != null || noEncryption.isGiven() || plan.isNoOp()
                ? plan.weakenings()
                : List.of();
    }

    /// Saves the writes of members that have outlived a restore, and returns whether nothing is
    /// left to do about them.
    private boolean examineOldData(ManagedCluster cluster)
            throws IOException, InterruptedException {
        if (change.dryRun) {
            return true;
        }
        Terminal terminal = terminal();
        ReturnedCopies returned =
                services().splitBrains(terminal).examine(cluster, caller(), terminal);
        returned.describeOpen().forEach(terminal::warning);
        if (returned.describeOpen().isEmpty()) {
            return true;
        }
        terminal.next(
                Subcommand.CLUSTER_STATUS.on(cluster.name()).comment("shows how to continue"));
        return false;
    }

    /// Reissues the certificates after a change to `tls.extraNames`, and returns whether every
    /// member serves them.
    private boolean reissueCertificates(ManagedCluster cluster, List<String> extraNames)
            throws IOException, InterruptedException {
        var service = services().certificates();
        var terminal = terminal();
        if (!service.namesDiffer(cluster, extraNames)) {
            return true;
        }
        if (change.dryRun) {
            terminal.remark("certificates would be reissued to match tls.extraNames");
            return true;
        }
        var planned =
                service.plan(
                        cluster,
                        new CertificateService.RenewalRequest(
                                null, false, change.lockTimeout(), change.timeout),
                        terminal);
        planned.skippedHosts().forEach(terminal::warning);
        var verified =
                planned.steps().isEmpty()
                        || service.apply(cluster, planned, caller(), terminal).verified();
        var complete = verified && planned.skippedHosts().isEmpty();
        if (!complete) {
            terminal.next(
                    Subcommand.CERTS_RENEW
                            .on(cluster.name())
                            .comment("when every host is back; the daemon also does this"));
        }
        return complete;
    }

    @Override
    protected @Nullable Path specFile() {
        return file;
    }

    private static void printDrift(
            Terminal terminal, String cluster, List<ClusterService.FlagDrift> drift) {
        for (var each : drift) {
            var text =
                    "%s needs a restart to apply changed flags: %s"
                            .formatted(each.member(), String.join("; ", each.differences()));
            terminal.wrappedWarning(text);
        }
        if (!drift.isEmpty()) {
            terminal.next(Subcommand.MEMBER_RESTART.on(cluster));
        }
    }

    @Override
    protected boolean storesSpec() {
        return true;
    }
}

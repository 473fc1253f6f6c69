package dev.quorate.cli.restore;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.kit.KitRecord;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreResult;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Implements `quorate restore run`.
@Command(
        name = "run",
        description = {
            "Restore in place, into a new cluster or into a snapshot file",
            "The source cluster does not need to be running, and only --in-place changes it. A"
                + " restored cluster is verified against the backup. If the restore is interrupted,"
                + " run the same command again to resume."
        },
        footer = {
            "  quorate restore run -c prod --latest --as prod-new -f prod-new.yaml",
            "  quorate restore run -c prod --to-time now-15m --in-place --confirm prod",
            "  quorate restore run -c new --latest --in-place --from-cluster old --recovery-kit"
                    + " old.kit",
            "  quorate restore run --from-file snapshot.db --to-file restored.db"
        })
@OverrideOptions.Checks({
    SafetyCheck.UNREACHABLE_HOSTS,
    SafetyCheck.SILENT_MEMBERS,
    SafetyCheck.V2_KEYS,
    SafetyCheck.AUTH_OFF,
    SafetyCheck.RETIRED_KEYS,
    SafetyCheck.DIFFERENT_DATA,
    SafetyCheck.PREFLIGHT
})
public final class RestoreRunCommand extends TargetCommand {

    @Mixin private InPlaceFlow flow;

    @Override
    public Integer call() throws IOException, InterruptedException {
        rejectOptionsOfOtherDestinations();
        if (inPlace) {
            return planInPlace(
                    flow,
                    (planner, plan, _) ->
                            flow.execute(
                                    services().inPlace().runFor(planner), plan, false, terminal()));
        }
        return restoreElsewhere(flow.store, flow.change, flow.output);
    }

    private int restoreElsewhere(StoreOptions store, ChangeOptions change, OutputOptions output)
            throws IOException, InterruptedException {
        var request = restore.request(services().clock().instant(), true, spec.commandLine());
        var terminal = terminal();
        try (var source =
                restore.open(
                        services(),
                        flow.option,
                        store.address(spec.commandLine()),
                        flow.identity,
                        flow.trust,
                        flow.history,
                        terminal)) {
            var service = source.service();
            var plan = service.plan(request, change.lockTimeout(), terminal);

            if (!change.dryRun || !output.format.document()) {
                RestoreView.plan(plan, terminal.verbose()).forEach(terminal::note);
            }
            List<SpecDiff.Change> weakenings = service.weakenings(plan);
            if (change.dryRun) {
                plan.spec()
                        .ifPresent(
                                restored -> terminal.warnOfWeakening(restored.name(), weakenings));
                terminal.print(
                        plan.preview(), output.format, _ -> terminal.data("Nothing was changed."));
                return ExitCode.DONE;
            }
            SettingsConfirmation confirmed = SettingsConfirmation.NONE;
            if (request.destination() instanceof RestoreRequest.NewCluster cluster) {
                confirmed =
                        terminal.confirmSettings(
                                change,
                                flow.confirm(),
                                cluster.name(),
                                weakenings,
                                () ->
                                        terminal.confirm(
                                                change,
                                                "Restore into new cluster \"%s\""
                                                        .formatted(cluster.name())));
            }
            // A restore under the same name retires the source's state.
            Optional<KitRecord> sourceKit = Optional.empty();
            if (request.destination() instanceof RestoreRequest.NewCluster) {
                sourceKit =
                        services()
                                .kitReader()
                                .recordOf(
                                        plan.restore().base().cluster(),
                                        givenKit().stream().toList());
            }
            var result =
                    services()
                            .restoreRun()
                            .apply(
                                    plan,
                                    terminal.arguments(),
                                    change.timeout,
                                    caller().confirming(confirmed),
                                    terminal);
            if (sourceKit.isPresent()) {
                services().kitReader().passOn(sourceKit.get(), result.cluster().orElseThrow());
            }
            RestorePlan restored = plan.restore();
            boolean continuesRepository =
                    result.cluster().equals(Optional.of(restored.base().cluster()));
            if (continuesRepository) {
                terminal.note(
                        "Cluster \"%s\" serves clients; a backup follows"
                                .formatted(result.cluster().get()));
                Duration before = services().commandTime();
                backUp(result.cluster().get(), terminal);
                result = result.withBackup(services().commandTime().minus(before));
            }
            terminal.print(
                    result, output.format, done -> print(terminal, done, restored.version()));
            return ExitCode.DONE;
        }
    }

    /// Backs up the restored cluster, and only warns of a failure. Until a cluster that continues a
    /// repository has a backup, `--latest` means the end of its predecessor.
    private void backUp(String name, Terminal terminal) throws IOException, InterruptedException {
        try (var scope = services().repositories().openForWriting(name, StoreChoice.CONFIGURED)) {
            var _ = services().backups(scope).create(caller(), Duration.ofMinutes(1), terminal);
        } catch (OperatorException failed) {
            terminal.warning("the restored cluster has no backup yet: " + failed.problem());
            terminal.next(Subcommand.BACKUP_NOW.on(name));
        }
    }

    private static void print(Terminal terminal, RestoreResult result, EtcdVersion version) {
        terminal.data(
                "Restored revision %d %s in %s"
                        .formatted(
                                result.verification().revision(),
                                result.cluster()
                                        .map(name ->
                                                "into cluster \"%s\" (%s)"
                                                        .formatted(
                                                                name,
                                                                Text.count(
                                                                        result.members(),
                                                                        "member")))
                                        .orElseGet(() -> "to " + result.file().orElseThrow()),
                                Text.duration(result.seconds().total())));
        RestoreView.details(result).forEach(terminal::note);
        result.cluster()
                .ifPresent(name ->
                        terminal.next(
                                Remedy.shell(
                                        "eval \"$(quorate cluster env -c %s)\"; etcdctl member list"
                                                .formatted(name))));
        result.file()
                .ifPresent(file ->
                        terminal.next(
                                Remedy.shell(
                                        "%s snapshot restore %s --data-dir DIR"
                                                .formatted(
                                                        version.etcdctlRestores()
                                                                ? "ETCDCTL_API=3 etcdctl"
                                                                : "etcdutl",
                                                        ShellText.quoted(file)))));
        RestoreView.warnOfAssumedLeases(
                result.contents().assumedLeases(), result.cluster(), terminal);
    }

    @Override
    protected boolean storesSpec() {
        return !inPlace;
    }
}

package dev.quorate.cli.restore;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.drill.DrillResult;
import dev.quorate.app.drill.KitCheck;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.ReadinessView;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Implements `quorate dr drill`.
@Command(
        name = "drill",
        description = {
            "Test a restore in a scratch cluster and measure the recovery time",
            "Restores the latest point, or the given target, into a temporary cluster on this"
                    + " machine, compares every key with the backup, and removes the cluster. The"
                    + " source cluster is not changed. The result is saved in the backup store and"
                    + " improves restore estimates. Exits with code 13 if the drill fails.",
            "Also decodes every Kubernetes object, and exits with code 3 if that fails. With the"
                + " escrow's --identity, the drill fails unless the saved keys decrypt the objects"
                + " that are encrypted at rest.",
            "Then runs the preflight of an in-place restore, and exits with code 3 if a"
                    + " prerequisite is missing. An installation that only backs up needs none.",
            "With --recovery-kit, first checks that the kit alone finds, trusts and opens the"
                + " newest backup and the escrow, and exits with code 3 if it cannot open an older"
                + " backup. That needs no state. Without one, the result is not saved, and there is"
                + " no preflight."
        },
        footer = {
            "  quorate dr drill -c prod",
            "  quorate dr drill --recovery-kit prod.kit",
            "  quorate dr drill -c prod --to-time now-1h --members 3"
        })
public final class DrDrillCommand extends BaseCommand {
    private static final Set<Integer> MEMBERS = Set.of(1, 3, 5, 7);

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable TargetOptions target;

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "Size of the scratch cluster: 1, 3, 5 or 7 (default: 1).")
    private int members = 1;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "Time allowed for the members to start (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private IdentityOption identity;
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    private record Result(
            @JsonUnwrapped DrillResult drill,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<KitCheck.Result> recoveryKit) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!MEMBERS.contains(members)) {
            throw usageError("--members must be 1, 3, 5 or 7");
        }
        var wanted =
                target == null
                        ? new RestoreTarget.Newest()
                        : target.target(
                                Optional.empty(), services().clock().instant(), spec.commandLine());
        var terminal = terminal();
        String name = option.required();
        Optional<KitCheck.Result> kit = checkKit();
        try (var scope =
                trust.open(services().repositories(), name, store.choice(spec.commandLine()))
                        .withIdentities(identity.identities())
                        .choosing(history.choice())) {
            var service = services().drills(scope);
            var plan = service.plan(wanted, terminal);
            var point = plan.restore().point();
            terminal.note(
                    "Restoring revision %d from backup %s into a scratch cluster (%s)"
                            .formatted(
                                    point.revision(),
                                    point.chain().base().id(),
                                    Text.count(members, "member")));
            Duration planning = services().commandTime();
            var drill = service.run(plan, members, timeout, caller(), terminal);
            terminal.print(
                    new Result(DrillResult.of(drill), kit),
                    output.format,
                    result -> DrillView.lines(result.drill()).forEach(terminal::data));
            // The result is printed first, because the backup store may have become unreachable.
            try {
                service.record(plan, drill);
            } catch (OperatorException | IOException failed) {
                throw new AfterOutputException(failed);
            }
            if (scope.cluster().isEmpty()) {
                terminal()
                        .note(
                                "This drill is not recorded, because this machine does not manage"
                                        + " the cluster.");
            }
            var unreadable = drill.kubernetes().isPresent() && advise(drill, scope);
            if (!drill.passed()) {
                return Failure.MISMATCH.exitCode();
            }
            int code = ExitCode.DONE;
            if (scope.cluster().isPresent()) {
                code = checkInPlace(scope.cluster().get(), plan.restore());
            }
            terminal.note(
                    DrillView.totalTime(DrillResult.of(drill), planning, services().commandTime()));
            boolean kitIncomplete = kit.isPresent() && !kit.get().complete();
            return unreadable || kitIncomplete ? ExitCode.WARNINGS : code;
        }
    }

    @Override
    protected boolean needsNewestBackups() {
        return true;
    }

    /// Checks and reports the recovery kit, if one was given.
    private Optional<KitCheck.Result> checkKit() throws IOException {
        if (givenKit().isEmpty()) {
            return Optional.empty();
        }
        RecoveryKit kit = givenKit().get();
        StoreAddress address =
                store.addressOr(services().kitReader().store(kit), spec.commandLine());
        KitCheck.Result result = services().kitCheck().check(kit, address, terminal());
        if (!output.format.document()) {
            DrillView.lines(result).forEach(terminal()::data);
        }
        result.warnings().forEach(terminal()::warning);
        return Optional.of(result);
    }

    /// Suggests what to do about Kubernetes objects, and returns whether any is undecodable.
    private boolean advise(DrillRecord drill, BackupScope scope) throws IOException {
        var found = drill.kubernetes().orElseThrow();
        List<String> options =
                Stream.concat(
                                Stream.of(
                                        "--to-revision",
                                        (scope.hasSeveralLineages() ? drill.lineage() + "@" : "")
                                                + drill.revision()),
                                Stream.of(
                                                store.arguments(),
                                                trust.arguments(),
                                                history.arguments(),
                                                identity.arguments())
                                        .flatMap(List::stream))
                        .toList();
        if (found.unchecked() > 0 && !found.files().isEmpty()) {
            terminal()
                    .next(
                            Subcommand.DR_DRILL
                                    .on(scope.name())
                                    .withAll(options)
                                    .with("--identity", "ESCROW_IDENTITY")
                                    .comment("the identity of the escrow"));
        }
        if (found.undecryptable() > 0) {
            terminal()
                    .next(
                            Subcommand.BACKUP_NOW
                                    .on(scope.name())
                                    .comment("saves the keys that the nodes have now"));
        }
        if (found.undecryptable() + found.undecodable() > 0) {
            terminal()
                    .next(
                            Subcommand.KUBE_LIST
                                    .on(scope.name())
                                    .withAll(options)
                                    .comment("names the unreadable objects"));
        }
        return found.undecodable() > 0;
    }

    private int checkInPlace(Cluster cluster, RestorePlan drilled) throws InterruptedException {
        Optional<RestoreReadiness> result;
        try {
            result = services().readiness().checkFully(cluster, drilled, terminal());
        } catch (OperatorException | IOException failed) {
            throw new AfterOutputException(failed);
        }
        Remedy repair = ReadinessView.print(result, terminal());
        repair.ifAny().ifPresent(terminal()::next);
        boolean refused = result.filter(found -> found.configured() && !found.ready()).isPresent();
        return refused ? ExitCode.WARNINGS : ExitCode.DONE;
    }
}

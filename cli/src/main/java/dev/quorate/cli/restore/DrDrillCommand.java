package dev.quorate.cli.restore;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.restore.DrillService;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.drill.DrillRunner;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

@Command(
        name = "drill",
        description = {
            "Restore for practice: into a scratch cluster on this machine, with etcd's own tool;"
                    + " serve, read every key back, compare, measure, and remove it all.",
            "The cluster itself is not touched. What was found and how long it took is kept in the"
                    + " store, and estimates of restores follow it."
        },
        footer = {
            "  quorate dr drill -c dev",
            "  quorate dr drill -c dev --to-time now-1h --members 3"
        })
public final class DrDrillCommand extends BaseCommand {
    private static final Set<Integer> MEMBERS = Set.of(1, 3, 5, 7);

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable TargetOptions target;

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "Members of the scratch cluster: 1, 3, 5 or 7 (default: 1).")
    private int members = 1;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "How long its members may take to start (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!MEMBERS.contains(members)) {
            throw usageError("--members is 1, 3, 5 or 7");
        }
        var terminal = terminal();
        var clock = app().clock();
        var wanted = wanted(clock.instant());
        try (var scope =
                        BackupScope.required(
                                        app(), option.required(), store.address(spec.commandLine()))
                                .openedBy(identity.identities());
                var progress = terminal.transfer()) {
            DrillService rehearsal;
            try (var _ = terminal.task("looking at the store and the cluster")) {
                rehearsal = DrillService.of(scope, wanted, clock);
            }
            var choice = rehearsal.plan().choice();
            terminal.note(
                    "drill: %s, revision %d from backup %s, into %d %s of etcd %s"
                            .formatted(
                                    scope.name(),
                                    choice.revision(),
                                    choice.route().base().id(),
                                    members,
                                    members == 1 ? "member" : "members",
                                    rehearsal.version()));
            var drill =
                    rehearsal.hold(
                            setting(rehearsal.version(), terminal),
                            new DrillRunner.Listeners(
                                    terminal.steps(),
                                    progress,
                                    damage -> progress.note(damage.remedy())));
            progress.close();
            var view = new DrillView(drill);
            if (output.format.document()) {
                terminal.data(view.document(), output.format);
            } else {
                view.lines().forEach(terminal::data);
            }
            // Told before: the store may be away by now.
            try {
                rehearsal.keep(drill);
            } catch (OperatorException | IOException unkept) {
                throw new AfterOutputException(unkept);
            }
            return drill.passed() ? ExitCode.DONE : Failure.MISMATCH.exitCode();
        }
    }

    private RestoreTarget wanted(Instant now) {
        if (target == null) {
            return new RestoreTarget.Latest();
        }
        target.check(spec.commandLine());
        return target.target(Optional.empty(), now, spec.commandLine());
    }

    private DrillRunner.Setting setting(EtcdVersion version, Terminal terminal)
            throws IOException, InterruptedException {
        var environment = environment();
        return new DrillRunner.Setting(
                members,
                app().binaries(version, terminal),
                app().ports(),
                caller().user(),
                BuildVersion.read(),
                timeout,
                environment.clock());
    }
}

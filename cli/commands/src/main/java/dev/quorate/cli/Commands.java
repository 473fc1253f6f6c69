package dev.quorate.cli;

import dev.quorate.cli.admin.DaemonCommand;
import dev.quorate.cli.admin.DaemonInstallCommand;
import dev.quorate.cli.admin.DaemonNotifyTestCommand;
import dev.quorate.cli.admin.DaemonRunCommand;
import dev.quorate.cli.admin.DaemonStatusCommand;
import dev.quorate.cli.admin.DoctorCommand;
import dev.quorate.cli.admin.EtcdCommand;
import dev.quorate.cli.admin.EtcdInstallCommand;
import dev.quorate.cli.admin.EtcdListCommand;
import dev.quorate.cli.admin.EtcdctlCommand;
import dev.quorate.cli.admin.StateCommand;
import dev.quorate.cli.admin.StateMigrateCommand;
import dev.quorate.cli.admin.UiCommand;
import dev.quorate.cli.backup.BackupAcceptLossCommand;
import dev.quorate.cli.backup.BackupChooseBranchCommand;
import dev.quorate.cli.backup.BackupCommand;
import dev.quorate.cli.backup.BackupCopyCommand;
import dev.quorate.cli.backup.BackupExportCommand;
import dev.quorate.cli.backup.BackupExportFilesCommand;
import dev.quorate.cli.backup.BackupHoldCommand;
import dev.quorate.cli.backup.BackupImportCommand;
import dev.quorate.cli.backup.BackupListCommand;
import dev.quorate.cli.backup.BackupLogCommand;
import dev.quorate.cli.backup.BackupNowCommand;
import dev.quorate.cli.backup.BackupPruneCommand;
import dev.quorate.cli.backup.BackupReleaseCommand;
import dev.quorate.cli.backup.BackupReportCommand;
import dev.quorate.cli.backup.BackupShowCommand;
import dev.quorate.cli.backup.BackupStatusCommand;
import dev.quorate.cli.backup.BackupVerifyCommand;
import dev.quorate.cli.certs.CertsCommand;
import dev.quorate.cli.certs.CertsIssueCommand;
import dev.quorate.cli.certs.CertsRenewCommand;
import dev.quorate.cli.certs.CertsRotateSigningKeyCommand;
import dev.quorate.cli.certs.CertsSigningKeyCommand;
import dev.quorate.cli.certs.CertsStatusCommand;
import dev.quorate.cli.certs.RotateCaCommand;
import dev.quorate.cli.cluster.ClusterAdoptCommand;
import dev.quorate.cli.cluster.ClusterApplyCommand;
import dev.quorate.cli.cluster.ClusterCommand;
import dev.quorate.cli.cluster.ClusterCreateCommand;
import dev.quorate.cli.cluster.ClusterDestroyCommand;
import dev.quorate.cli.cluster.ClusterEndpointsCommand;
import dev.quorate.cli.cluster.ClusterEnvCommand;
import dev.quorate.cli.cluster.ClusterForgetCommand;
import dev.quorate.cli.cluster.ClusterHistoryCommand;
import dev.quorate.cli.cluster.ClusterListCommand;
import dev.quorate.cli.cluster.ClusterPauseCommand;
import dev.quorate.cli.cluster.ClusterResumeCommand;
import dev.quorate.cli.cluster.ClusterScaleCommand;
import dev.quorate.cli.cluster.ClusterSpecCommand;
import dev.quorate.cli.cluster.ClusterStatusCommand;
import dev.quorate.cli.cluster.ClusterTakeOverCommand;
import dev.quorate.cli.cluster.ClusterValidateCommand;
import dev.quorate.cli.cluster.LeaderCommand;
import dev.quorate.cli.cluster.LeaderMoveCommand;
import dev.quorate.cli.cluster.OpsCommand;
import dev.quorate.cli.cluster.OpsListCommand;
import dev.quorate.cli.cluster.OpsResumeCommand;
import dev.quorate.cli.cluster.OpsShowCommand;
import dev.quorate.cli.cluster.StatusCommand;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.CommandGroup;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.KitInput;
import dev.quorate.cli.demo.DemoCommand;
import dev.quorate.cli.host.HostCommand;
import dev.quorate.cli.host.HostTrustCommand;
import dev.quorate.cli.kube.KubeCommand;
import dev.quorate.cli.kube.KubeDeletedCommand;
import dev.quorate.cli.kube.KubeDiffCommand;
import dev.quorate.cli.kube.KubeGetCommand;
import dev.quorate.cli.kube.KubeHistoryCommand;
import dev.quorate.cli.kube.KubeListCommand;
import dev.quorate.cli.kube.KubeRestoreCommand;
import dev.quorate.cli.kube.KubeRevertCommand;
import dev.quorate.cli.maintenance.ClusterDefragCommand;
import dev.quorate.cli.maintenance.ClusterLoadTestCommand;
import dev.quorate.cli.maintenance.ClusterTopCommand;
import dev.quorate.cli.maintenance.ClusterUpgradeCommand;
import dev.quorate.cli.member.MemberAddCommand;
import dev.quorate.cli.member.MemberCommand;
import dev.quorate.cli.member.MemberListCommand;
import dev.quorate.cli.member.MemberLogsCommand;
import dev.quorate.cli.member.MemberMaintenanceCommand;
import dev.quorate.cli.member.MemberPromoteCommand;
import dev.quorate.cli.member.MemberRemoveCommand;
import dev.quorate.cli.member.MemberReplaceCommand;
import dev.quorate.cli.member.MemberRestartCommand;
import dev.quorate.cli.member.MemberStartCommand;
import dev.quorate.cli.member.MemberStopCommand;
import dev.quorate.cli.member.QuarantineCommand;
import dev.quorate.cli.member.QuarantineListCommand;
import dev.quorate.cli.member.QuarantinePurgeCommand;
import dev.quorate.cli.option.HelpOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.restore.DrCommand;
import dev.quorate.cli.restore.DrDrillCommand;
import dev.quorate.cli.restore.DrRecoverManagerCommand;
import dev.quorate.cli.restore.DrRecoverQuorumCommand;
import dev.quorate.cli.restore.DrRescueCommand;
import dev.quorate.cli.restore.DrRunbookCommand;
import dev.quorate.cli.restore.DrStatusCommand;
import dev.quorate.cli.restore.RestoreCommand;
import dev.quorate.cli.restore.RestoreKeysCommand;
import dev.quorate.cli.restore.RestorePlanCommand;
import dev.quorate.cli.restore.RestoreRunCommand;
import dev.quorate.cli.restore.RestoreUndoCommand;
import dev.quorate.cli.restore.RevertCommand;
import dev.quorate.cli.schedule.ScheduleCommand;
import dev.quorate.cli.schedule.ScheduleListCommand;
import dev.quorate.cli.schedule.SchedulePauseCommand;
import dev.quorate.cli.schedule.ScheduleResumeCommand;
import dev.quorate.cli.schedule.ScheduleRunCommand;
import dev.quorate.cli.snapshot.SnapshotCommand;
import dev.quorate.cli.snapshot.SnapshotShowCommand;
import dev.quorate.cli.snapshot.SnapshotVerifyCommand;

import picocli.CommandLine;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Builds the command tree.
final class Commands {
    /// The completion script covers every command, so it needs the full tree.
    private static final String COMPLETION = "completion";

    private static final Set<String> VERSION = Set.of("-V", "--version");

    private static final Noun ROOT =
            new Noun(
                    "quorate",
                    QuorateCommand::new,
                    new Verb("status", StatusCommand::new),
                    cluster(),
                    member(),
                    new Noun("host", HostCommand::new, new Verb("trust", HostTrustCommand::new)),
                    backup(),
                    restore(),
                    new Verb("revert", RevertCommand::new),
                    snapshot(),
                    kube(),
                    dr(),
                    certs(),
                    daemon(),
                    new Noun(
                            "state",
                            StateCommand::new,
                            new Verb("migrate", StateMigrateCommand::new)),
                    new Verb("ui", UiCommand::new),
                    etcd(),
                    new Verb("etcdctl", EtcdctlCommand::new),
                    ops(),
                    new Verb("demo", () -> new DemoCommand(Main::commandLine)),
                    new Verb("doctor", DoctorCommand::new),
                    new Verb(COMPLETION, CompletionCommand::new),
                    new Verb("version", VersionCommand::new));

    private Commands() {}

    /// A command or a group of commands, selected by one word of the command line.
    private sealed interface Node {
        String word();
    }

    private record Verb(String word, Supplier<BaseCommand> command) implements Node {}

    private record Noun(String word, Supplier<Object> command, List<Node> children)
            implements Node {
        Noun(String word, Supplier<Object> command, Node... children) {
            this(word, command, List.of(children));
        }
    }

    /// Builds the full tree.
    static CommandLine tree(Environment environment) {
        return build(ROOT, environment, List.of());
    }

    /// Builds only the part of the tree that the arguments select. Building every command takes
    /// longer than starting the JVM.
    static CommandLine treeFor(Environment environment, String... arguments) {
        if (arguments.length == 1 && VERSION.contains(arguments[0])) {
            return new CommandLine(new QuorateCommand());
        }
        if (arguments.length > 0 && arguments[0].equals(COMPLETION)) {
            return tree(environment);
        }
        return build(ROOT, environment, List.of(arguments));
    }

    /// Builds a subtree. If the next word matches no child, builds all children, because help and
    /// suggestions need them.
    private static CommandLine build(Node node, Environment environment, List<String> words) {
        return switch (node) {
            case Verb verb ->
                    KitInput.addTo(new CommandLine(verb.command().get().in(environment)))
                            .addMixin("help", new HelpOption())
                            .setDefaultValueProvider(
                                    IdentityOption.defaults(environment.variables()));
            case Noun noun -> {
                var line = new CommandLine(noun.command().get());
                if (line.getCommand() instanceof CommandGroup) {
                    line.addMixin("help", new HelpOption());
                }
                var named =
                        noun.children().stream()
                                .filter(child ->
                                        words.stream().limit(1).anyMatch(child.word()::equals))
                                .toList();
                var rest = words.isEmpty() ? words : words.subList(1, words.size());
                for (var child : named.isEmpty() ? noun.children() : named) {
                    line.addSubcommand(child.word(), build(child, environment, rest));
                }
                yield line;
            }
        };
    }

    private static Noun cluster() {
        return new Noun(
                "cluster",
                ClusterCommand::new,
                new Verb("create", ClusterCreateCommand::new),
                new Verb("adopt", ClusterAdoptCommand::new),
                new Verb("forget", ClusterForgetCommand::new),
                new Verb("take-over", ClusterTakeOverCommand::new),
                new Verb("list", ClusterListCommand::new),
                new Verb("status", ClusterStatusCommand::new),
                new Verb("env", ClusterEnvCommand::new),
                new Verb("spec", ClusterSpecCommand::new),
                new Verb("endpoints", ClusterEndpointsCommand::new),
                new Verb("validate", ClusterValidateCommand::new),
                new Verb("apply", ClusterApplyCommand::new),
                new Verb("scale", ClusterScaleCommand::new),
                new Verb("top", ClusterTopCommand::new),
                new Verb("defrag", ClusterDefragCommand::new),
                new Verb("loadtest", ClusterLoadTestCommand::new),
                new Verb("upgrade", ClusterUpgradeCommand::new),
                new Verb("history", ClusterHistoryCommand::new),
                new Verb("pause", ClusterPauseCommand::new),
                new Verb("resume", ClusterResumeCommand::new),
                new Noun("leader", LeaderCommand::new, new Verb("move", LeaderMoveCommand::new)),
                new Verb("destroy", ClusterDestroyCommand::new));
    }

    private static Noun restore() {
        return new Noun(
                "restore",
                RestoreCommand::new,
                new Verb("plan", RestorePlanCommand::new),
                new Verb("run", RestoreRunCommand::new),
                new Verb("undo", RestoreUndoCommand::new),
                new Verb("keys", RestoreKeysCommand::new));
    }

    private static Noun snapshot() {
        return new Noun(
                "snapshot",
                SnapshotCommand::new,
                new Verb("verify", SnapshotVerifyCommand::new),
                new Verb("show", SnapshotShowCommand::new));
    }

    private static Noun kube() {
        return new Noun(
                "kube",
                KubeCommand::new,
                new Verb("list", KubeListCommand::new),
                new Verb("get", KubeGetCommand::new),
                new Verb("history", KubeHistoryCommand::new),
                new Verb("diff", KubeDiffCommand::new),
                new Verb("deleted", KubeDeletedCommand::new),
                new Verb("revert", KubeRevertCommand::new),
                new Verb("restore", KubeRestoreCommand::new));
    }

    private static Noun dr() {
        return new Noun(
                "dr",
                DrCommand::new,
                new Verb("recover-quorum", DrRecoverQuorumCommand::new),
                new Verb("recover-manager", DrRecoverManagerCommand::new),
                new Verb("rescue", DrRescueCommand::new),
                new Verb("drill", DrDrillCommand::new),
                new Verb("status", DrStatusCommand::new),
                new Verb("runbook", DrRunbookCommand::new));
    }

    private static Noun member() {
        return new Noun(
                "member",
                MemberCommand::new,
                new Verb("list", MemberListCommand::new),
                new Verb("add", MemberAddCommand::new),
                new Verb("remove", MemberRemoveCommand::new),
                new Verb("replace", MemberReplaceCommand::new),
                new Verb("promote", MemberPromoteCommand::new),
                new Verb("start", MemberStartCommand::new),
                new Verb("stop", MemberStopCommand::new),
                new Verb("restart", MemberRestartCommand::new),
                new Verb("maintenance", MemberMaintenanceCommand::new),
                new Verb("logs", MemberLogsCommand::new),
                new Noun(
                        "quarantine",
                        QuarantineCommand::new,
                        new Verb("list", QuarantineListCommand::new),
                        new Verb("purge", QuarantinePurgeCommand::new)));
    }

    private static Noun backup() {
        return new Noun(
                "backup",
                BackupCommand::new,
                new Verb("now", BackupNowCommand::new),
                new Verb("list", BackupListCommand::new),
                new Verb("show", BackupShowCommand::new),
                new Verb("verify", BackupVerifyCommand::new),
                new Verb("copy", BackupCopyCommand::new),
                new Verb("export", BackupExportCommand::new),
                new Verb("export-files", BackupExportFilesCommand::new),
                new Verb("import", BackupImportCommand::new),
                new Verb("prune", BackupPruneCommand::new),
                new Verb("hold", BackupHoldCommand::new),
                new Verb("release", BackupReleaseCommand::new),
                new Verb("choose-branch", BackupChooseBranchCommand::new),
                new Verb("accept-loss", BackupAcceptLossCommand::new),
                new Verb("status", BackupStatusCommand::new),
                new Verb("log", BackupLogCommand::new),
                new Verb("report", BackupReportCommand::new),
                new Noun(
                        "schedule",
                        ScheduleCommand::new,
                        new Verb("list", ScheduleListCommand::new),
                        new Verb("pause", SchedulePauseCommand::new),
                        new Verb("resume", ScheduleResumeCommand::new),
                        new Verb("run", ScheduleRunCommand::new)));
    }

    private static Noun certs() {
        return new Noun(
                "certs",
                CertsCommand::new,
                new Verb("status", CertsStatusCommand::new),
                new Verb("renew", CertsRenewCommand::new),
                new Verb("issue", CertsIssueCommand::new),
                new Verb("rotate-signing-key", CertsRotateSigningKeyCommand::new),
                new Verb("signing-key", CertsSigningKeyCommand::new),
                new Noun(
                        "rotate-ca",
                        RotateCaCommand::new,
                        new Verb("start", RotateCaCommand.Start::new),
                        new Verb("finish", RotateCaCommand.Finish::new),
                        new Verb("rollback", RotateCaCommand.Rollback::new)));
    }

    private static Noun ops() {
        return new Noun(
                "ops",
                OpsCommand::new,
                new Verb("list", OpsListCommand::new),
                new Verb("show", OpsShowCommand::new),
                new Verb("resume", OpsResumeCommand::new));
    }

    private static Noun daemon() {
        return new Noun(
                "daemon",
                DaemonCommand::new,
                new Verb("install", DaemonInstallCommand::new),
                new Verb("run", DaemonRunCommand::new),
                new Verb("status", DaemonStatusCommand::new),
                new Verb("notify-test", DaemonNotifyTestCommand::new));
    }

    private static Noun etcd() {
        return new Noun(
                "etcd",
                EtcdCommand::new,
                new Verb("list", EtcdListCommand::new),
                new Verb("install", EtcdInstallCommand::new));
    }
}

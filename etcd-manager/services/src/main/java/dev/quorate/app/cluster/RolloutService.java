package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent.Rollout;
import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdFlag;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.state.Journal.Operation;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Plans and applies changes of the etcd version and of etcd flags, which restart one member at a
/// time.
///
/// A new version is stored in the spec first, so that status can tell that an upgrade is
/// unfinished. New flags are stored last, so that the daemon never starts a member with untested
/// flags.
public final class RolloutService {
    /// Fewer voters cannot keep quorum while one restarts.
    private static final int VOTERS_MIN = 3;

    private final EtcdInstaller installer;
    private final ChangeService changes;

    public RolloutService(EtcdInstaller installer, ChangeService changes) {
        this.installer = installer;
        this.changes = changes;
    }

    /// Plans an upgrade or a downgrade, or the rest of one.
    ///
    /// @param overrideReason present to accept an outage; see [SafetyCheck#QUORUM_MARGIN]
    public ChangePlan planUpgrade(
            ManagedCluster cluster,
            EtcdVersion target,
            Optional<String> overrideReason,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var spec = cluster.spec();
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var versions = versions(cluster, view);
        // The last member may still fail after all have been started with the target.
        var from = versions.stream().filter(version -> !version.equals(target)).findFirst();
        var previous =
                from.isPresent()
                        ? from.get()
                        : unfinished(cluster)
                                .filter(last -> last.to().version().equals(target))
                                .map(last -> last.from().version())
                                .orElse(target);
        var intent =
                new Rollout(
                        new MemberSettings(previous, spec.etcd()),
                        new MemberSettings(target, spec.etcd()),
                        true,
                        overrideReason.isPresent());
        var command =
                "cluster upgrade %s -c %s%s"
                        .formatted(
                                target,
                                cluster.name(),
                                overrideReason
                                        .map(reason ->
                                                " --override %s --reason %s"
                                                        .formatted(
                                                                SafetyCheck.QUORUM_MARGIN,
                                                                ShellText.quoted(reason)))
                                        .orElse(""));
        var refusal =
                versions.contains(target)
                        ? Optional.<Refuse>empty()
                        : mixed(cluster, versions, "change to etcd " + target)
                                .or(() -> UpgradePath.check(spec, previous, target));
        if (refusal.isEmpty()) {
            refusal = removedFlags(installer, spec, target, progress);
        }

        if (refusal.isPresent()) {
            return refused(cluster, intent, spec, command, refusal.get());
        }
        var plan = changes.plan(cluster, intent, spec.withVersion(target), command);
        // Starting a member first skips the checks and the backup, which only an interrupted
        // upgrade has already done.
        var resumes =
                unfinished(cluster)
                        .filter(last ->
                                last.upgrade()
                                        && (last.to().version().equals(target)
                                                || last.from().version().equals(target)))
                        .isPresent();
        if (!resumes
                && plan.preview().steps().stream().findFirst().map(Proceed::step).orElse(null)
                        instanceof PlanStep.StartMember start) {
            return refused(
                    cluster,
                    intent,
                    spec,
                    command,
                    new Refuse(
                            ErrorCode.VOTERS_DOWN,
                            "cannot change the etcd version while %s is down"
                                    .formatted(start.member()),
                            Subcommand.MEMBER_START
                                    .on(cluster.name())
                                    .with(start.member())
                                    .then(Remedy.rerun(command))));
        }
        return plan;
    }

    /// Returns the versions that the members run or, if they are down, were last started with.
    private static TreeSet<EtcdVersion> versions(ManagedCluster cluster, ClusterView view)
            throws IOException {
        var started = cluster.memberVersions();
        var versions = new TreeSet<EtcdVersion>();
        for (var member : view.members()) {
            member.host()
                    .flatMap(HostView::version)
                    .or(() -> Optional.ofNullable(started.byMember().get(member.member().name())))
                    .ifPresent(versions::add);
        }
        return versions.isEmpty()
                ? new TreeSet<>(List.of(started.highest(cluster.spec())))
                : versions;
    }

    private static Optional<Rollout> unfinished(ManagedCluster cluster) throws IOException {
        return cluster.state().journal().operations().reversed().stream()
                .filter(operation -> operation.planned() && operation.intent() instanceof Rollout)
                .findFirst()
                .filter(operation -> !operation.succeeded())
                .map(Operation::intent)
                .map(Rollout.class::cast);
    }

    private static Optional<Refuse> mixed(
            ManagedCluster cluster, TreeSet<EtcdVersion> versions, String action) {
        return versions.size() == 1
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.UNFINISHED,
                                "cannot %s while some members run etcd %s and others %s"
                                        .formatted(action, versions.first(), versions.last()),
                                UpgradePath.command(cluster.name(), versions.last())
                                        .or(
                                                UpgradePath.command(
                                                                cluster.name(), versions.first())
                                                        .comment(
                                                                "move all members to the older"
                                                                        + " version"))));
    }

    /// Refuses flags that the target version does not have. This needs the target's binaries, so a
    /// version that does not exist fails here.
    public static Optional<Refuse> removedFlags(
            EtcdInstaller installer,
            ManagedSpec spec,
            EtcdVersion target,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var known = new FlagNames(target, installer.flags(target, progress));
        var removed =
                spec.etcd().flags().keySet().stream()
                        .sorted()
                        .map(EtcdFlag::new)
                        .filter(flag -> !known.has(flag))
                        .toList();
        return removed.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.UPGRADE_UNSUPPORTED,
                                "etcd %s does not support flags in the spec:%s"
                                        .formatted(
                                                target,
                                                removed.stream()
                                                        .map(flag ->
                                                                "\n  %s: %s"
                                                                        .formatted(
                                                                                flag.name(),
                                                                                known.remedyFor(
                                                                                        flag)))
                                                        .collect(Collectors.joining())),
                                Subcommand.CLUSTER_APPLY
                                        .on(spec.name())
                                        .with("-f", "FILE")
                                        .comment("after changing spec.etcd.flags in FILE")
                                        .then(UpgradePath.command(spec.name(), target))));
    }

    static List<HostView> memberHosts(ClusterView view) {
        return view.voters().stream()
                .flatMap(voter -> voter.host().stream())
                .filter(HostView::reachable)
                .toList();
    }

    private static ChangePlan refused(
            ManagedCluster cluster,
            Rollout intent,
            ManagedSpec current,
            String command,
            Refuse refusal) {
        return new ChangePlan(
                new ChangePlan.Managed(cluster, current, current),
                intent,
                command,
                new PlanPreview(List.of(), refusal),
                Optional.empty());
    }

    /// Puts a rollout of the flags before the steps of `cluster apply`, if members run with other
    /// flags.
    ///
    /// Without changed flags in a file, repairing the cluster comes first. Without quorum, the new
    /// flags may be the repair.
    ChangePlan withFlags(ChangePlan apply, ChangePlan.Managed target, String command)
            throws IOException, InterruptedException {
        ManagedCluster cluster = target.cluster();
        ManagedSpec current = target.current();
        ManagedSpec desired = target.desired();
        var changed = !desired.etcd().equals(current.etcd());
        if (apply.preview().steps().isEmpty() && apply.preview().end() instanceof Refuse) {
            return apply;
        }
        var view = cluster.observe(desired, Cluster.PROBE_TIMEOUT);
        var drifted =
                memberHosts(view).stream().filter(host -> !host.flagDrift().isEmpty()).findFirst();
        if (drifted.isEmpty() || view.voters().size() < VOTERS_MIN || !view.quorum().held()) {
            return apply;
        }
        var versions = versions(cluster, view);
        if (!changed
                && (versions.size() > 1
                        || !view.members().stream().allMatch(MemberView::healthy))) {
            return apply;
        }
        var previous =
                changed
                        ? current.etcd()
                        : lastStarted(cluster, drifted.get()).orElse(desired.etcd());
        var intent =
                new Rollout(
                        new MemberSettings(versions.first(), previous),
                        new MemberSettings(versions.first(), desired.etcd()),
                        false,
                        false);
        var mixed = mixed(cluster, versions, "change etcd flags");
        if (mixed.isPresent()) {
            return refused(cluster, intent, current, command, mixed.get());
        }
        var plan = changes.plan(cluster, intent, desired, command);
        if (plan.preview().end() instanceof Refuse) {
            return plan;
        }
        // The rollout starts the member whose turn was interrupted.
        var rest =
                apply.preview().steps().stream()
                        .dropWhile(next -> next.step() instanceof PlanStep.StartMember);
        var preview =
                new PlanPreview(
                        Stream.concat(plan.preview().steps().stream(), rest).toList(),
                        apply.preview().end());
        return new ChangePlan(target, intent, command, preview, plan.unfinishedDestroy());
    }

    /// Finds the flags that a member was started with, which the stored spec lacks if it was edited
    /// in place.
    private static Optional<EtcdSettings> lastStarted(ManagedCluster cluster, HostView host)
            throws IOException {
        var member = host.dataOwner().map(DataOwner::member).orElse("");
        return cluster.state().journal().operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .filter(entry ->
                        entry.step().orElse(null) instanceof PlanStep.StartMember start
                                && start.member().equals(member))
                .flatMap(entry -> StepExecutor.startedWith(entry.evidence()).stream())
                .reduce((_, later) -> later);
    }
}

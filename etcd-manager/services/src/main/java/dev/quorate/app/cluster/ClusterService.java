package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Plans changes to a whole cluster and answers questions about it. [ChangeService] applies the
/// plans.
public final class ClusterService {

    /// Short, because flags are read from the process's command line and need no response from the
    /// member.
    private static final Duration FLAG_PROBE_TIMEOUT = Duration.ofMillis(500);

    private final SpecLoader specs;
    private final EtcdInstaller installer;
    private final Machine machine;
    private final ChangeService changes;
    private final RolloutService rollouts;
    private final LocalHostAllocator localHosts;

    public ClusterService(
            SpecLoader specs,
            EtcdInstaller installer,
            Machine machine,
            ChangeService changes,
            RolloutService rollouts,
            LocalHostAllocator localHosts) {
        this.specs = specs;
        this.installer = installer;
        this.machine = machine;
        this.changes = changes;
        this.rollouts = rollouts;
        this.localHosts = localHosts;
    }

    /// A member that runs with flags that differ from the spec.
    public record FlagDrift(String member, List<String> differences) {}

    /// Plans reconciling the cluster with a spec.
    ///
    /// @param file a changed spec; null for the stored one
    /// @param additions adds the settings of the command line, such as recipients
    public ChangePlan planApply(
            ManagedCluster cluster,
            @Nullable Path file,
            UnaryOperator<ManagedSpec> additions,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var desired = file == null ? cluster.spec() : specs.readChange(file, cluster, progress);
        var command = "cluster apply -c " + cluster.name();
        var target = new ChangePlan.Managed(cluster, cluster.spec(), additions.apply(desired));
        if (SpecDiff.policiesDiffer(cluster.spec(), target.desired())) {
            new SettingsGate(cluster.state()).requirePermitted(target.desired());
        }
        var plan = changes.plan(target, new Intent.Reconcile(), command);
        var doubtful =
                plan.preview().steps().stream()
                                .anyMatch(next -> next.step() instanceof PlanStep.RemoveMember)
                        || (plan.preview().end() instanceof Refuse refuse
                                && refuse.code() == ErrorCode.QUORUM_UNCONFIRMED);
        if (file == null && doubtful) {
            ClusterView view = cluster.observe(Cluster.PROBE_TIMEOUT);
            Optional<Refuse> outdated = OutdatedSpec.of(cluster, view);
            if (outdated.isEmpty()) {
                outdated = OutdatedSpec.beforeStart(cluster, view, plan.preview());
            }
            if (outdated.isPresent()) {
                return new ChangePlan(
                        new ChangePlan.Managed(cluster, desired, desired),
                        plan.intent(),
                        command,
                        new PlanPreview(List.of(), outdated.get()),
                        plan.unfinishedDestroy());
            }
        }
        return rollouts.withFlags(
                plan,
                target,
                file == null ? command : command + " -f " + ShellText.quoted(file.toString()));
    }

    /// Plans changing the number of voters. A local cluster gets more hosts if it needs them.
    public ChangePlan planScale(ManagedCluster cluster, int voters)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var desired = localHosts.withRoomFor(cluster.spec(), view, voters).withMembers(voters);
        return changes.plan(
                cluster,
                new Intent.Reconcile(),
                desired,
                "cluster scale %d -c %s".formatted(voters, cluster.name()));
    }

    /// Plans a leadership transfer.
    ///
    /// @param member the name or ID of the new leader; null to let the planner choose
    public ChangePlan planLeaderMove(Cluster cluster, @Nullable String member)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var leader =
                view.leader()
                        .orElseThrow(() ->
                                ErrorCode.NO_LEADER.error(
                                        "cannot transfer leadership: the healthy voters report no"
                                                + " common leader",
                                        Subcommand.CLUSTER_STATUS.on(cluster.name())));
        var target =
                Optional.ofNullable(member)
                        .map(name -> MemberHosts.member(view, name, cluster.name()).member().id());
        var command =
                "cluster leader move %s-c %s"
                        .formatted(member == null ? "" : member + " ", cluster.name());
        return changes.plan(cluster, new Intent.MoveLeader(leader.member().id(), target), command);
    }

    /// Plans stopping all members and quarantining their data. Unreachable servers without a member
    /// are skipped.
    ///
    /// @param overrideReason present to skip all unreachable hosts; see
    ///   [SafetyCheck#UNREACHABLE_HOSTS]
    public ChangePlan planDestroy(Cluster cluster, Optional<String> overrideReason)
            throws IOException, InterruptedException {
        var skipped = List.<String>of();
        if (overrideReason.isPresent()
                || !cluster.spec().hosts().stream().allMatch(HostSpec::local)) {
            var view = cluster.observe(Cluster.PROBE_TIMEOUT);
            skipped =
                    view.hosts().stream()
                            .filter(at ->
                                    !at.reachable()
                                            && (overrideReason.isPresent()
                                                    || !MemberHosts.mayHaveMember(view, at)))
                            .map(HostView::name)
                            .toList();
        }
        var command =
                "cluster destroy "
                        + cluster.name()
                        + overrideReason
                                .map(reason ->
                                        " --override %s --reason %s"
                                                .formatted(
                                                        SafetyCheck.UNREACHABLE_HOSTS,
                                                        ShellText.quoted(reason)))
                                .orElse("");
        return changes.plan(cluster, new Intent.Destroy(skipped), command);
    }

    /// Returns the members that run with other flags than the plan's spec sets, unless the plan
    /// restarts them.
    public List<FlagDrift> flagDrift(ChangePlan plan) throws IOException, InterruptedException {
        if (plan.intent() instanceof Intent.Rollout
                || !(plan.target() instanceof ChangePlan.Managed target)) {
            return List.of();
        }
        return target.cluster().observe(target.desired(), FLAG_PROBE_TIMEOUT).hosts().stream()
                .filter(host -> !host.diagnostics().drift().isEmpty())
                .map(host ->
                        new FlagDrift(
                                host.dataOwner().map(DataOwner::member).orElse(host.spec().name()),
                                host.diagnostics().drift()))
                .toList();
    }

    /// Returns the environment variables that connect etcdctl to the cluster.
    public Map<String, String> etcdctlVariables(Cluster cluster)
            throws IOException, InterruptedException {
        var credentials = cluster.credentials();
        var variables = new LinkedHashMap<String, String>();
        String scheme = credentials.tls() ? "https://" : "http://";
        Stream<String> urls =
                switch (cluster) {
                    case ManagedCluster managed ->
                            MemberHosts.serving(managed).stream().map(HostSpec::clientUrl);
                    case AdoptedCluster adopted ->
                            adopted.endpoints().stream().map(endpoint -> scheme + endpoint);
                };
        variables.put("ETCDCTL_ENDPOINTS", urls.collect(Collectors.joining(",")));
        credentials.caFile().ifPresent(file -> variables.put("ETCDCTL_CACERT", file.toString()));
        credentials
                .client()
                .ifPresent(client -> {
                    variables.put("ETCDCTL_CERT", client.certFile().toString());
                    variables.put("ETCDCTL_KEY", client.keyFile().toString());
                });
        // etcdctl prompts for the password.
        credentials.login().ifPresent(login -> variables.put("ETCDCTL_USER", login.user()));
        return variables;
    }

    /// Returns the binaries of the cluster's etcd version, and installs them if needed.
    public EtcdBinaries binaries(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        return switch (cluster) {
            case ManagedCluster managed -> installer.binaries(managed.spec().version(), progress);
            case AdoptedCluster adopted -> reportedBinaries(adopted, progress);
        };
    }

    private EtcdBinaries reportedBinaries(AdoptedCluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        var reported =
                cluster.knownMembers().members().stream()
                        .flatMap(member -> member.version().flatMap(EtcdVersion::reported).stream())
                        .findFirst();

        var wanted = reported.map(EtcdVersion::runnable).orElse(EtcdVersion.DEFAULT);
        // Any patch release will do. A copy from a member will not, because etcdctl runs with
        // the user's access to the keys.
        var installed = EtcdReleases.on(machine).findMinor(wanted);
        if (installed.isPresent()) {
            return installed.get();
        }
        return installer.binaries(wanted, progress);
    }

    /// Returns the directory of the etcdctl that matches the cluster's version, and installs it if
    /// needed.
    public Path etcdctlDirectory(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException {
        var parent = binaries(cluster, progress).etcdctl().getParent();
        return parent == null ? Path.of(".") : parent;
    }
}

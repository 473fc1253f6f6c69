package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal.Operation;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Plans changes to individual members and reads their logs. [ChangeService] applies the plans.
///
/// A `member` parameter is a member's name or ID. Where no quorum is needed, it may also be a host
/// name.
public final class MemberService {

    /// A spec with more members is invalid.
    private static final int VOTERS_MAX = 7;

    private final LocalHostAllocator localHosts;
    private final ChangeService changes;

    public MemberService(LocalHostAllocator localHosts, ChangeService changes) {
        this.localHosts = localHosts;
        this.changes = changes;
    }

    /// An action on the processes of members.
    public enum ProcessAction {
        START,
        STOP,
        RESTART
    }

    /// Plans starting, stopping or restarting members.
    ///
    /// @param members in the order in which to act; empty for all
    /// @param overrideReason present to override the [SafetyCheck#QUORUM_MARGIN] check
    public ChangePlan plan(
            Cluster cluster,
            ProcessAction action,
            List<String> members,
            Optional<String> overrideReason)
            throws IOException, InterruptedException {
        var hosts = hosts(cluster, members);
        Intent intent =
                switch (action) {
                    case START -> new Intent.Start(hosts);
                    case STOP -> new Intent.Stop(hosts, overrideReason.isPresent());
                    case RESTART -> new Intent.Restart(hosts, overrideReason.isPresent());
                };
        var command =
                "member %s %s-c %s%s"
                        .formatted(
                                action.name().toLowerCase(Locale.ROOT),
                                members.stream()
                                        .map(member -> member + " ")
                                        .collect(Collectors.joining()),
                                cluster.name(),
                                overrideReason
                                        .map(reason ->
                                                " --override %s --reason '%s'"
                                                        .formatted(
                                                                SafetyCheck.QUORUM_MARGIN, reason))
                                        .orElse(""));
        return changes.plan(cluster, intent, command);
    }

    private static List<String> hosts(Cluster cluster, List<String> members)
            throws IOException, InterruptedException {
        if (members.isEmpty()) {
            return switch (cluster) {
                case ManagedCluster managed ->
                        MemberHosts.occupied(managed).stream().map(HostSpec::name).toList();
                case AdoptedCluster adopted -> AdoptedMemberRequests.observe(adopted).allHosts();
            };
        }
        var view = cluster.observeWithHosts(Cluster.PROBE_TIMEOUT);
        return members.stream()
                .map(member -> MemberHosts.host(view, member, cluster).spec().name())
                .toList();
    }

    /// Plans adding one voter, or finishing an addition that was interrupted.
    ///
    /// @param host null for a free host or a new local one
    public ChangePlan planAdd(Cluster cluster, @Nullable String host, ProgressListener progress)
            throws IOException, InterruptedException {
        var command =
                "member add %s-c %s".formatted(host == null ? "" : host + " ", cluster.name());
        return switch (cluster) {
            case ManagedCluster managed -> addManaged(managed, host, command, progress);
            case AdoptedCluster adopted -> {
                var requests = AdoptedMemberRequests.observe(adopted);
                yield requests.requireJoin(
                        changes.plan(adopted, requests.add(Optional.ofNullable(host)), command));
            }
        };
    }

    private ChangePlan addManaged(
            ManagedCluster cluster,
            @Nullable String host,
            String command,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var interrupted = interruptedAdd(cluster, command);
        if (interrupted.filter(Operation::succeeded).isPresent()) {
            progress.remark(
                    "the daemon finished the interrupted `member add`; run the command again"
                            + " to add another member");
        }
        var desired = interrupted.isPresent() ? cluster.spec() : withOneMoreVoter(cluster, host);
        return changes.plan(
                cluster, new Intent.Reconcile(Optional.ofNullable(host)), desired, command);
    }

    /// Finds an earlier run of the same command whose end the user has not seen. The spec, and
    /// perhaps the cluster, already counts its voter, so a second one must not be added.
    private static Optional<Operation> interruptedAdd(ManagedCluster cluster, String command)
            throws IOException {
        var members = cluster.spec().members();
        return cluster.state().journal().operations().reversed().stream()
                .filter(Operation::planned)
                .filter(operation -> !(operation.intent() instanceof Intent.Repair))
                .findFirst()
                .filter(last -> last.intent() instanceof Intent.Reconcile)
                .filter(last -> last.command().equals(command))
                .filter(last -> last.members().orElse(members) == members)
                .filter(last -> !last.closed() || last.endedBy().equals(ClusterReconciler.USER));
    }

    private ManagedSpec withOneMoreVoter(ManagedCluster cluster, @Nullable String host)
            throws IOException, InterruptedException {
        var spec = cluster.spec();
        if (host != null) {
            MemberHosts.requireInSpec(cluster, host);
        }
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var voters = MemberHosts.voters(view, cluster.name());
        if (voters >= VOTERS_MAX) {
            throw ErrorCode.TOO_MANY_VOTERS.error(
                    "cannot add a member: cluster \"%s\" has %d voters and the maximum is %d"
                            .formatted(cluster.name(), voters, VOTERS_MAX),
                    Subcommand.MEMBER_LIST.on(cluster.name()));
        }
        if (host != null) {
            MemberHosts.requireVacant(view, host, cluster.name());
        }
        // A cluster that is short of members, as after a quorum recovery, keeps its desired size.
        var wanted = Math.max(voters + 1, spec.members());
        return localHosts.withRoomFor(spec, view, wanted).withMembers(wanted);
    }

    /// Plans promoting a learner to a voter.
    public ChangePlan planPromote(Cluster cluster, String member)
            throws IOException, InterruptedException {
        var learner =
                MemberHosts.member(cluster.observe(Cluster.PROBE_TIMEOUT), member, cluster.name());
        return changes.plan(
                cluster,
                new Intent.Promote(learner.member().id()),
                "member promote %s -c %s".formatted(member, cluster.name()));
    }

    /// Plans removing a member. An interrupted removal of the same member resumes, even if the
    /// member has already left the member list.
    ///
    /// @param overrideReason present to remove a member of an adopted cluster that cannot be
    ///   stopped
    public ChangePlan planRemove(Cluster cluster, String member, Optional<String> overrideReason)
            throws IOException, InterruptedException {
        var command = "member remove %s -c %s".formatted(member, cluster.name());
        return switch (cluster) {
            case ManagedCluster managed -> removeManaged(managed, member, command);
            case AdoptedCluster adopted -> removeAdopted(adopted, member, overrideReason, command);
        };
    }

    private ChangePlan removeAdopted(
            AdoptedCluster cluster, String member, Optional<String> overrideReason, String command)
            throws IOException, InterruptedException {
        String override =
                overrideReason
                        .map(reason ->
                                " --override %s --reason %s"
                                        .formatted(
                                                SafetyCheck.UNREACHABLE_HOSTS,
                                                ShellText.quoted(reason)))
                        .orElse("");
        return changes.plan(
                cluster,
                AdoptedMemberRequests.observe(cluster).remove(member, overrideReason),
                command + override);
    }

    private ChangePlan removeManaged(ManagedCluster cluster, String member, String command)
            throws IOException, InterruptedException {
        if (openIntent(cluster) instanceof Intent.Remove interrupted
                && cluster.state().journal().names(interrupted.target()).contains(member)) {
            // The smaller spec was stored before that removal started.
            return changes.plan(cluster, interrupted, command);
        }
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var target = MemberHosts.member(view, member, cluster.name()).member();
        var intent = new Intent.Remove(target.id());
        if (target.learner()) {
            return changes.plan(cluster, intent, command);
        }
        // The spec's count includes a member that is being replaced and currently has no vote.
        var members = Math.max(MemberHosts.voters(view, cluster.name()), cluster.spec().members());
        return changes.plan(
                cluster, intent, cluster.spec().withMembers(Math.max(1, members - 1)), command);
    }

    /// Plans replacing a member. An interrupted replacement of the same member resumes, even if the
    /// member has already left the member list.
    ///
    /// @param host for the new member; null for the old member's host or a free one
    /// @param overridden the plan applies the checks of a pod, and the caller that of the preflight
    public ChangePlan planReplace(
            Cluster cluster,
            String member,
            @Nullable String host,
            Set<SafetyCheck> overridden,
            String reason)
            throws IOException, InterruptedException {
        var onto = Optional.ofNullable(host);
        List<SafetyCheck> overrides =
                overridden.stream()
                        .filter(check -> check != SafetyCheck.PREFLIGHT)
                        .sorted()
                        .toList();
        if (!overrides.isEmpty() && !cluster.spec().isStatefulSet()) {
            throw ErrorCode.USAGE.error(
                    "--override %s applies only to the pods of a StatefulSet"
                            .formatted(overrides.getFirst()),
                    Subcommand.MEMBER_REPLACE.on(cluster.name()).with(member));
        }
        String command =
                replaceCommand(cluster, member, onto)
                        + overrides.stream()
                                .map(check ->
                                        " --override %s --reason %s"
                                                .formatted(check, ShellText.quoted(reason)))
                                .collect(Collectors.joining());
        return switch (cluster) {
            case ManagedCluster managed -> replaceManaged(managed, member, host, command);
            case AdoptedCluster adopted -> {
                var requests = AdoptedMemberRequests.observe(adopted);
                yield requests.requireJoin(
                        changes.plan(
                                adopted,
                                overriding(requests.replace(member, onto), overrides),
                                command));
            }
        };
    }

    /// Adds overrides to a request, which may be that of an interrupted command.
    private static Intent overriding(Intent request, List<SafetyCheck> overrides) {
        if (overrides.isEmpty()) {
            return request;
        }
        MemberId target =
                request instanceof Intent.Replace replace ? replace.target() : MemberId.NONE;
        return new Intent.Replace(target, request.joiningHost(), Optional.of(overrides));
    }

    private ChangePlan replaceManaged(
            ManagedCluster cluster, String member, @Nullable String host, String command)
            throws IOException, InterruptedException {
        Optional<String> onto = Optional.ofNullable(host);
        if (openIntent(cluster) instanceof Intent.Replace interrupted
                && cluster.state().journal().names(interrupted.target()).contains(member)) {
            if (host != null && !interrupted.onto().equals(onto)) {
                throw ErrorCode.UNFINISHED.error(
                        "cannot replace %s on host %s: an unfinished replacement was started without that host"
                                .formatted(member, host),
                        Remedy.rerun(replaceCommand(cluster, member, interrupted.onto()))
                                .comment("finish it first"));
            }
            return changes.plan(cluster, interrupted, command);
        }
        if (host != null) {
            MemberHosts.requireInSpec(cluster, host);
        }
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var previous = lastReplacement(cluster, member);
        if (previous.isPresent()
                && view.membership().isPresent()
                && view.member(previous.get().target()).isEmpty()) {
            return changes.plan(cluster, previous.get(), command);
        }
        var old = MemberHosts.member(view, member, cluster.name());
        if (host != null && old.host().filter(at -> at.spec().name().equals(host)).isEmpty()) {
            MemberHosts.requireVacant(view, host, cluster.name());
        }
        // A healthy member keeps its host until its replacement is a voter, and a host with a
        // failed disk cannot be reused.
        var needsSpare =
                host == null && (old.healthy() || old.host().filter(HostView::reusable).isEmpty());
        var desired = needsSpare ? localHosts.withSpare(cluster.spec(), view) : cluster.spec();
        return changes.plan(cluster, new Intent.Replace(old.member().id(), onto), desired, command);
    }

    private static String replaceCommand(Cluster cluster, String member, Optional<String> host) {
        return "member replace %s %s-c %s"
                .formatted(
                        member,
                        host.map(name -> "--with " + name + " ").orElse(""),
                        cluster.name());
    }

    private static @Nullable Intent openIntent(Cluster cluster) throws IOException {
        return cluster.state().journal().open().map(Operation::intent).orElse(null);
    }

    /// Returns the latest planned operation if it replaced this member, so that repeating a command
    /// that was killed after its last step finds nothing to do. Certificate renewals are not
    /// planned operations and are skipped.
    private static Optional<Intent.Replace> lastReplacement(Cluster cluster, String member)
            throws IOException {
        var last =
                cluster.state().journal().operations().reversed().stream()
                        .filter(Operation::planned)
                        .findFirst()
                        .map(Operation::intent);
        return last.orElse(null) instanceof Intent.Replace replace
                        && cluster.state().journal().names(replace.target()).contains(member)
                ? Optional.of(replace)
                : Optional.empty();
    }

    /// Returns the last lines of a member's etcd log.
    public List<String> logs(Cluster cluster, String member, int lines)
            throws IOException, InterruptedException {
        ClusterView view =
                switch (cluster) {
                    case ManagedCluster _ -> cluster.observeWithHosts(Cluster.STATUS_TIMEOUT);
                    case AdoptedCluster adopted ->
                            adopted.withNodesOnly(adopted.observe(Cluster.STATUS_TIMEOUT));
                };
        var host = MemberHosts.host(view, member, cluster).spec();
        return cluster.log(host, Math.max(1, lines));
    }
}

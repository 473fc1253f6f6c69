package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.plan.model.RestoreSuggestion;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Explains why no quorum is observed. Without quorum, Quorate only starts intact members.
///
/// Quorum counts as lost only if too few members can be alive. Frozen members and network
/// partitions, including one that isolates Quorate, look similar but lose no data.
record QuorumLossDiagnosis(PlanContext context) {
    Decision diagnose() {
        var voterHosts = voterHosts();
        var need = voterHosts.size() / 2 + 1;
        var running =
                voterHosts.stream()
                        .filter(host -> host.filter(HostView::running).isPresent())
                        .count();
        var alive = voterHosts.stream().filter(QuorumLossDiagnosis::mayBeAlive).count();
        if (running >= need) {
            Optional<Rejection> rejection = Rejection.byMajority(context.view());
            if (context.endsWait(rejection)) {
                return rejection.orElseThrow().refusal(context.spec());
            }
            return context.waitOut(
                    "waiting for quorum (%s running)".formatted(Text.count(running, "member")),
                    unconfirmed());
        }
        return alive >= need ? unconfirmed() : lost();
    }

    private Remedy recoverQuorum() {
        var spec = context.spec();
        return RestoreSuggestion.rendererFor(spec)
                .render(Subcommand.DR_RECOVER_QUORUM.on(spec.name()));
    }

    /// Returns the host of each voter. Without a member list, uses the hosts that have a member
    /// record or are unreachable, because the spec may list more members than exist.
    private List<Optional<HostView>> voterHosts() {
        var voters = context.view().voters();
        return voters.isEmpty()
                ? context.view().hosts().stream()
                        .filter(host ->
                                !host.reachable()
                                        || host.dataOwner().map(DataOwner::ours).orElse(false))
                        .map(Optional::of)
                        .toList()
                : voters.stream().map(MemberView::host).toList();
    }

    private static boolean mayBeAlive(Optional<HostView> carrier) {
        return carrier.map(host -> host.running() || !host.reachable()).orElse(true);
    }

    /// Explains that quorum cannot be confirmed although enough members may be alive.
    private Refuse unconfirmed() {
        var name = context.spec().name();
        var silent =
                context.view().hosts().stream()
                        .filter(host -> mayBeAlive(Optional.of(host)))
                        .filter(host ->
                                host.answered().filter(status -> status.linearizable()).isEmpty())
                        .map(QuorumLossDiagnosis::named)
                        .toList();
        // A host that answers is not lost.
        var logins =
                context.view().hosts().stream()
                        .filter(host -> host.answered().isEmpty())
                        .flatMap(host -> host.sshRemedy().stream())
                        .collect(Remedy.inOrder());
        return new Refuse(
                ErrorCode.QUORUM_UNCONFIRMED,
                "cannot confirm quorum: members on %s may be running but do not serve linearizable reads; no action is taken, because the cause may be a network partition or a frozen process"
                        .formatted(String.join(", ", silent)),
                logins.isEmpty() ? inspectSilentMembers(name) : logins);
    }

    private Remedy inspectSilentMembers(String cluster) {
        if (context.view().hosts().stream()
                .allMatch(host -> host.reachable() || host.spec().local())) {
            return Subcommand.CLUSTER_STATUS
                    .on(cluster)
                    .then(Subcommand.MEMBER_LOGS.on(cluster).with("MEMBER"));
        }
        return Subcommand.DOCTOR
                .on(cluster)
                .comment("checks SSH and the network")
                .then(recoverQuorum().comment("only if the hosts are lost; power them off first"));
    }

    private static String named(HostView host) {
        var name = host.name();
        return host.reachable() ? name : "%s (%s)".formatted(name, host.inspectionError());
    }

    /// Explains that too few members can be alive to form a quorum.
    private Refuse lost() {
        var spec = context.spec();
        var running = context.view().hosts().stream().filter(HostView::running).count();
        var gone =
                context.view().hosts().stream()
                        .filter(host -> host.dataOwner().map(DataOwner::ours).orElse(false))
                        .filter(host -> host.data() != Data.PRESENT)
                        .map(host -> host.dataOwner().map(DataOwner::member).orElse(""))
                        .toList();
        var others =
                context.view().hosts().stream()
                        .filter(host -> host.dataOwner().filter(DataOwner::isForeign).isPresent())
                        .map(host ->
                                "; host %s contains %s"
                                        .formatted(
                                                host.name(),
                                                host.dataOwner().map(DataOwner::owner).orElse("")))
                        .collect(Collectors.joining());
        return new Refuse(
                ErrorCode.QUORUM_LOST,
                "quorum lost: %2$d/%1$d members running%3$s%4$s"
                        .formatted(
                                context.desiredVoters(),
                                running,
                                gone.isEmpty()
                                        ? ""
                                        : "; the data of %s is missing"
                                                .formatted(String.join(", ", gone)),
                                others),
                Remedy.check(
                                "check whether the missing data still exists, as on an unmounted"
                                        + " volume, and put it back")
                        .then(recoverQuorum().comment("if it is gone; shows the loss and asks"))
                        .or(
                                RestoreSuggestion.latest(spec)
                                        .comment(
                                                "restore into a new cluster, if this one must stay"
                                                        + " untouched")));
    }
}

package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Rejection;

import java.util.Optional;
import java.util.stream.Collectors;

/// Explains why no quorum is observed. Without quorum, Quorate only starts intact members.
record QuorumLossDiagnosis(PlanContext context) {
    Decision diagnose() {
        var voterHosts = context.advice().voterHosts();
        var running =
                voterHosts.stream()
                        .filter(host -> host.filter(HostView::running).isPresent())
                        .count();
        if (2 * running > voterHosts.size()) {
            Optional<Rejection> rejection = Rejection.byMajority(context.view());
            if (context.endsWait(rejection)) {
                return rejection.orElseThrow().refusal(context.spec());
            }
            return context.waitOut(
                    "waiting for quorum (%s running)".formatted(Text.count(running, "member")),
                    unconfirmed());
        }
        return context.advice().quorumMayExist() ? unconfirmed() : lost();
    }

    /// Explains that quorum cannot be confirmed although enough members may be alive.
    private Refuse unconfirmed() {

        var silent =
                context.view().hosts().stream()
                        .filter(OutageAdvice::mayBeAlive)
                        .filter(host ->
                                host.answered().filter(status -> status.linearizable()).isEmpty())
                        .map(QuorumLossDiagnosis::named)
                        .toList();
        if (context.view().endpointProblem().contains(EtcdException.OVERLOADED)) {
            return new Refuse(
                    ErrorCode.QUORUM_UNCONFIRMED,
                    "cannot confirm quorum, because %s: the probes of the members on %s timed out; no action is taken"
                            .formatted(EtcdException.OVERLOADED, String.join(", ", silent)),
                    Remedy.shell("top").comment("find the load on this machine"));
        }
        return new Refuse(
                ErrorCode.QUORUM_UNCONFIRMED,
                "cannot confirm quorum: members on %s may be running but do not serve linearizable reads; no action is taken, because the cause may be a network partition or a frozen process"
                        .formatted(String.join(", ", silent)),
                context.advice().withoutQuorum());
    }

    private static String named(HostView host) {
        var name = host.name();
        return host.reachable() ? name : "%s (%s)".formatted(name, host.inspectionError());
    }

    /// Explains that too few members can be alive to form a quorum.
    private Refuse lost() {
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
                context.advice().withoutQuorum());
    }
}

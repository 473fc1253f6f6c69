package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// What is said while no quorum is seen. Then nothing is done but to start what is intact.
///
/// Lost is a quorum only where too few members can be alive. A manager that is cut off, or members
/// that are frozen or cut off from each other, look alike from here, and have lost nothing.
record QuorumLossDiagnosis(PlanContext situation) {
    Decision missing() {
        var carriers = carriers();
        var need = carriers.size() / 2 + 1;
        var running =
                carriers.stream().filter(at -> at.filter(HostView::running).isPresent()).count();
        var alive = carriers.stream().filter(QuorumLossDiagnosis::mayBeAlive).count();
        if (running >= need) {
            return situation.waitFor(
                    "%d members run and have no quorum yet".formatted(running),
                    PlanContext.PATIENCE,
                    unseen());
        }
        return alive >= need ? unseen() : lost();
    }

    /// Where each voter lives. While nobody tells the member list, the records of the hosts tell
    /// how many there are, the specification may want more, and a host that is out of reach may
    /// carry one.
    private List<Optional<HostView>> carriers() {
        var voters = situation.view().voters();
        return voters.isEmpty()
                ? situation.view().hosts().stream()
                        .filter(at ->
                                !at.reachable() || at.identity().map(DataOwner::ours).orElse(false))
                        .map(Optional::of)
                        .toList()
                : voters.stream().map(MemberView::host).toList();
    }

    private static boolean mayBeAlive(Optional<HostView> carrier) {
        return carrier.map(at -> at.running() || !at.reachable()).orElse(true);
    }

    /// Why nothing is done while members may only not be heard.
    private Refuse unseen() {
        var name = situation.spec().name();
        var silent =
                situation.view().hosts().stream()
                        .filter(at -> mayBeAlive(Optional.of(at)))
                        .filter(at -> at.answered().filter(said -> said.linearizable()).isEmpty())
                        .map(QuorumLossDiagnosis::named)
                        .toList();
        return new Refuse(
                ErrorCode.QUORUM_UNCONFIRMED,
                "no quorum is seen from here: what is on %s may be alive and does not serve us; a cut"
                                .formatted(String.join(", ", silent))
                        + " network or a frozen process is no loss, so nothing is done",
                ("see who answers: quorate cluster status -c %1$s; and what a member says:"
                                + " quorate member logs MEMBER -c %1$s")
                        .formatted(name));
    }

    private static String named(HostView at) {
        var name = at.host().name();
        return at.reachable() ? name : "%s (%s)".formatted(name, at.whyUnseen());
    }

    /// Why a cluster without quorum cannot be helped from here.
    private Refuse lost() {
        var spec = situation.spec();
        var running = situation.view().hosts().stream().filter(HostView::running).count();
        var gone =
                situation.view().hosts().stream()
                        .filter(at -> at.identity().map(DataOwner::ours).orElse(false))
                        .filter(at -> at.data() != Data.PRESENT)
                        .map(at -> at.identity().map(DataOwner::member).orElse(""))
                        .toList();
        var others =
                situation.view().hosts().stream()
                        .filter(at -> at.identity().filter(DataOwner::ofOthers).isPresent())
                        .map(at ->
                                "; on host %s is %s"
                                        .formatted(
                                                at.host().name(),
                                                at.identity().map(DataOwner::owner).orElse("")))
                        .collect(Collectors.joining());
        return new Refuse(
                ErrorCode.QUORUM_LOST,
                "no quorum: of %d wanted voters %d run%s%s"
                        .formatted(
                                spec.members(),
                                running,
                                gone.isEmpty()
                                        ? ""
                                        : ", and the data of %s is gone"
                                                .formatted(String.join(", ", gone)),
                                others),
                "bring back the hosts of the missing members with their data; if that is"
                        + " impossible,"
                        + " restore: quorate restore plan -c %s --latest --as NAME --local %d"
                                .formatted(spec.name(), spec.membersAnew()));
    }
}

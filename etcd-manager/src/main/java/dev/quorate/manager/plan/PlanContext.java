package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The arguments of one decision, and the questions that every rule asks of them.
record PlanContext(
        ClusterSpec spec,
        ClusterView view,
        ClusterHistory history,
        OpenOperation operation,
        Instant now) {
    /// A member that exits so often within one operation is not started again: it would exit again.
    private static final int STARTS_MAX = 3;

    /// How long a started member, or an election, may take. An election takes seconds; reading a
    /// large log at start takes most of it.
    static final Duration PATIENCE = Duration.ofSeconds(60);

    /// What a learner's transfer may be as slow as, in bytes a second.
    private static final long TRANSFER_FLOOR = 5_000_000;

    QuorumGuard gate() {
        return new QuorumGuard(spec.name(), view);
    }

    /// Waiting, until too long has passed since the last step.
    Decision waitFor(String what, Duration patience, Refuse otherwise) {
        var deadline = operation.lastEffectAt().plus(patience);
        return now.isBefore(deadline) ? new Wait(what, deadline) : otherwise.afterWaiting();
    }

    /// How long a learner may take to catch up: its data has to cross the network.
    Duration transferPatience() {
        return PATIENCE.plus(transferTime());
    }

    /// What the database takes to get to a new member, at the least.
    Duration transferTime() {
        var bytes =
                view.hosts().stream()
                        .flatMap(seen -> seen.answered().stream())
                        .mapToLong(said -> said.dbSize())
                        .max()
                        .orElse(0);
        return Duration.ofSeconds(bytes / TRANSFER_FLOOR);
    }

    /// A member of ours whose data is intact and whose process is not running.
    boolean startable(HostView at) {
        return at.reachable()
                && !at.running()
                && at.data() == Data.PRESENT
                && at.identity().filter(who -> !who.ofOthers()).isPresent()
                && !at.trouble().map(HostView.Trouble::corrupt).orElse(false)
                && belongs(at)
                && !livesElsewhere(at);
    }

    /// Whether the member that is not running here lives elsewhere: somebody has copied the
    /// directory with its record, or moved the member, and two processes of one member may vote
    /// twice.
    boolean livesElsewhere(HostView at) {
        var id = at.identity().flatMap(DataOwner::id);
        return id.isPresent()
                && (view.hosts().stream().anyMatch(other -> runsAs(id.get(), other))
                        || view.member(id.get()).filter(seen -> hasLeft(seen, at)).isPresent());
    }

    /// One that was started a moment ago answers nobody yet.
    private static boolean runsAs(MemberId id, HostView at) {
        return at.answered().filter(said -> said.member().equals(id)).isPresent()
                || (at.running()
                        && at.identity().flatMap(DataOwner::id).filter(id::equals).isPresent());
    }

    /// What cannot be read in its new place may be its data.
    private static boolean hasLeft(MemberView member, HostView at) {
        if (member.host().isEmpty()) {
            return at.identity().filter(who -> who.stage() == Stage.JOINED).isPresent()
                    && hasServedElsewhere(member, at);
        }
        var home = member.host().get();
        return !home.host().equals(at.host())
                && home.identity()
                        .flatMap(DataOwner::id)
                        .map(member.member().id()::equals)
                        .orElse(!home.bare());
    }

    /// A member tells its client URLs at each start. Its peer URL alone says nothing: somebody may
    /// have written that otherwise, and have it started again in its place.
    private static boolean hasServedElsewhere(MemberView member, HostView at) {
        var told = member.member().clientUrls();
        return !told.isEmpty() && !told.contains(at.host().clientUrl());
    }

    /// Whom to start next: one that ends each time keeps nobody else from being started. Neither
    /// does one where nothing can be written: it comes last, and those that serve by then tell
    /// whether it has been replaced.
    ///
    /// @param awaited whether those that run may serve in a moment
    Optional<HostView> leastStarted(Stream<HostView> hosts, boolean awaited) {
        return hosts.filter(this::startable)
                .filter(at -> at.clearable() || !awaited)
                .min(
                        Comparator.comparing((HostView at) -> !at.clearable())
                                .thenComparing(at ->
                                        operation.starts().getOrDefault(at.host().name(), 0)));
    }

    /// Whether the record of a host names a member that the cluster still has. Without a confirmed
    /// list nothing speaks against it.
    boolean belongs(HostView at) {
        var identity = at.identity();
        var list = view.membership().filter(seen -> seen.confirmed());
        if (identity.isEmpty() || list.isEmpty()) {
            return identity.isPresent();
        }
        return list.get().members().stream()
                .anyMatch(member ->
                        identity.get()
                                .id()
                                .map(member.id()::equals)
                                .orElse(
                                        member.name().equals(identity.get().member())
                                                || member.peerUrls()
                                                        .contains(at.host().peerUrl())));
    }

    /// The start of a member on its own data, or the refusal to start it over and over.
    Decision resume(HostView at, String reason) {
        var step = new StartMember(at.host().name(), memberOf(at), new StartMode.Resume());
        return crashLoop(at)
                .<Decision>map(refuse -> refuse)
                .orElseGet(() -> gate().pass(step, reason));
    }

    /// Whether the member on this host has been started and has ended too often.
    Optional<Refuse> crashLoop(HostView at) {
        var starts = operation.starts().getOrDefault(at.host().name(), 0);
        if (starts < STARTS_MAX) {
            return Optional.empty();
        }
        var member = memberOf(at);
        return Optional.of(
                new Refuse(
                        ErrorCode.CRASH_LOOP,
                        "%s on %s was started %d times and ended each time%s"
                                .formatted(
                                        member,
                                        at.host().name(),
                                        starts,
                                        at.trouble().map(why -> ": " + why.text()).orElse("")),
                        "read its log: quorate member logs %s -c %s"
                                .formatted(member, spec.name())));
    }

    /// @param doubt what is not known for that
    Refuse unseen(HostView at, String doubt) {
        return new Refuse(
                ErrorCode.HOST_UNREACHABLE,
                "host %s cannot be inspected, so %s: %s"
                        .formatted(at.host().name(), doubt, at.whyUnseen()),
                letItBeRead(at) + ", and run the same command again");
    }

    /// How a person has a member back whose address was changed though it has not moved.
    String ifItBelongsOn(HostView at) {
        return "if it belongs on host %s: quorate etcdctl -c %s -- member update %s --peer-urls=%s"
                .formatted(
                        at.host().name(),
                        spec.name(),
                        at.identity().flatMap(DataOwner::id).map(MemberId::toString).orElse("ID"),
                        at.host().peerUrl());
    }

    /// How a person makes a host known again that could not be inspected.
    String letItBeRead(HostView at) {
        return ("see to it that this user can read and write %s and the files beside it; then:"
                        + " quorate cluster status -c %s")
                .formatted(at.host().dataDir(), spec.name());
    }

    static String memberOf(HostView at) {
        return at.identity().map(DataOwner::member).orElse(at.host().name());
    }

    /// A host for one more member: free, in the zone with the fewest voters, then in the order of
    /// the specification.
    Optional<HostView> vacantHost() {
        return view.hosts().stream()
                .filter(this::free)
                .min(Comparator.comparingLong(at -> votersIn(at.host().zone())));
    }

    /// Whether a new member may be placed there: etcd refuses the peer URL of one that it has, also
    /// when nothing is left of that.
    boolean free(HostView at) {
        return at.vacant() && memberAt(at).isEmpty();
    }

    /// What a member that is gone has left on a disk that is dead or read-only. It cannot be set
    /// aside until that is mended, and keeps nobody from anything elsewhere.
    boolean abandoned(HostView at) {
        return !at.clearable()
                && !at.running()
                && view.membership().isPresent()
                && memberAt(at).isEmpty();
    }

    Optional<MemberView> memberAt(HostView at) {
        return view.members().stream()
                .filter(seen -> seen.member().peerUrls().contains(at.host().peerUrl()))
                .findFirst();
    }

    private long votersIn(String zone) {
        if (zone.isEmpty()) {
            return 0;
        }
        return view.voters().stream()
                .flatMap(seen -> seen.host().stream())
                .filter(at -> at.host().zone().equals(zone))
                .count();
    }

    /// A name that no member of this cluster has ever had.
    String nextName() {
        var prefix = spec.name() + "-";
        var seen =
                Stream.concat(
                        view.members().stream().map(member -> member.member().name()),
                        view.hosts().stream()
                                .flatMap(at -> at.identity().stream())
                                .map(DataOwner::member));
        var highest =
                seen.filter(name -> name.startsWith(prefix))
                        .map(name -> name.substring(prefix.length()))
                        .filter(suffix -> suffix.matches("[0-9]{1,9}"))
                        .mapToInt(Integer::parseInt)
                        .max()
                        .orElse(0);
        return prefix + (Math.max(highest, history.namesUsed()) + 1);
    }

    /// A healthy voter to lead instead of `leader`, the one that is furthest.
    Optional<MemberView> successorOf(MemberView leader) {
        return view.voters().stream()
                .filter(MemberView::healthy)
                .filter(seen -> !seen.member().id().equals(leader.member().id()))
                .max(
                        Comparator.comparingLong(seen ->
                                seen.answered().map(said -> said.appliedIndex()).orElse(0L)));
    }

    boolean leads(MemberView seen) {
        return view.leader()
                .map(leader -> leader.member().id().equals(seen.member().id()))
                .orElse(false);
    }

    /// Moves the leadership away from a member that is about to go, if it leads and another can.
    ///
    /// @param reason why it goes
    Optional<Decision> yieldLeadership(MemberView leaving, String reason) {
        if (!leads(leaving)) {
            return Optional.empty();
        }
        return successorOf(leaving)
                .map(next ->
                        gate().pass(
                                        new PlanStep.MoveLeader(
                                                leaving.member().id(),
                                                next.member().id(),
                                                next.member().label()),
                                        "%s; %s leads, and an orderly hand-over costs no election"
                                                .formatted(reason, leaving.member().label())));
    }

    /// The unhealthy voters by name, for messages.
    List<String> unhealthyVoters() {
        return view.voters().stream()
                .filter(seen -> !seen.healthy())
                .map(seen -> seen.member().label() + " (" + seen.state() + ")")
                .toList();
    }
}

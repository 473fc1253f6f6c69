package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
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
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The inputs of one decision, with the queries and messages that the planners share.
record PlanContext(
        ClusterSpec spec,
        ClusterView view,
        ClusterHistory history,
        OpenOperation operation,
        Instant now) {
    /// The number of starts within one operation after which a member counts as crash-looping.
    static final int STARTS_MAX = 3;

    /// The timeout for a member to start or an election to finish. An election takes seconds; most
    /// of the time is for reading a large log at startup.
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /// How long after a step a [Rejection] is tolerated. It may come from another process on the
    /// member's port, which the member then reports when it exits.
    private static final Duration REJECTION_GRACE = Duration.ofSeconds(3);

    /// The sentence that precedes a command with `--override quorum-margin`.
    static final Remedy OUTAGE =
            Remedy.check("check that clients can tolerate an outage, then run:");

    /// The slowest expected transfer rate to a learner, in bytes per second.
    private static final long TRANSFER_FLOOR = 5_000_000;

    /// Returns the number of voters that the cluster should have. For an adopted cluster, the owner
    /// has decided that.
    int desiredVoters() {
        return spec.desiredMembers()
                .orElse(view.voters().isEmpty() ? view.hosts().size() : view.voters().size());
    }

    /// Refuses at once before the first step. Later, the obstacle gets time to pass, because the
    /// cluster is already weakened.
    Decision refuseOrWait(Refuse obstacle) {
        return operation.done().isEmpty()
                ? obstacle
                : waitOut("waiting: " + obstacle.problem(), obstacle);
    }

    OutageAdvice advice() {
        return new OutageAdvice(spec, view);
    }

    Remedy corruptionRemedy() {
        return advice().forCorruption(history.evidence().comparison());
    }

    QuorumGuard guard() {
        return new QuorumGuard(spec.name(), view);
    }

    /// Waits until the timeout has elapsed since the last step, then refuses.
    Decision waitFor(String what, Duration timeout, Refuse otherwise) {
        var deadline = operation.lastEffectAt().plus(timeout);
        return now.isBefore(deadline) ? new Wait(what, deadline) : otherwise.afterTimeout();
    }

    /// Waits for an obstacle to pass, then refuses. The timeout counts from the last observation
    /// without an obstacle, because an election can also happen late in a long transfer.
    Decision waitOut(String what, Refuse obstacle) {
        Instant deadline = operation.unobstructedAt().plus(TIMEOUT);
        return now.isBefore(deadline)
                ? new Wait(what, deadline, Wait.Kind.OBSTACLE)
                : obstacle.afterTimeout();
    }

    /// Like [#waitFor], for members that are starting. A rejection by one of them ends the wait.
    Decision waitForStart(
            String what, Duration timeout, Optional<Rejection> rejection, Refuse otherwise) {
        if (endsWait(rejection)) {
            return rejection.orElseThrow().refusal(spec);
        }
        return waitFor(what, timeout, otherwise);
    }

    boolean endsWait(Optional<Rejection> rejection) {
        return rejection.isPresent()
                && !now.isBefore(operation.lastEffectAt().plus(REJECTION_GRACE));
    }

    Optional<Rejection> rejectionOn(List<HostView> hosts) {
        return hosts.stream().flatMap(host -> Rejection.by(host, view).stream()).findFirst();
    }

    Optional<Rejection> rejectionByVoter() {
        return view.voters().stream()
                .flatMap(voter -> Rejection.by(voter, view).stream())
                .findFirst()
                .or(() -> Rejection.byMajority(view));
    }

    /// Returns how long a member may take to start. etcd first indexes its whole database, which
    /// takes 5s for a GiB of 2 KiB values, and several times as long for small values.
    Duration startTimeout() {
        long bytes = view.hosts().stream().mapToLong(HostView::dataBytes).max().orElse(0);
        long gibibytes = bytes >> 30;
        return TIMEOUT.multipliedBy(1 + gibibytes);
    }

    /// Returns how long a learner may take to catch up, including the data transfer.
    Duration transferTimeout() {
        return TIMEOUT.plus(transferTime());
    }

    /// Returns the time to transfer the database at the slowest expected rate.
    Duration transferTime() {
        var bytes =
                view.hosts().stream()
                        .flatMap(seen -> seen.answered().stream())
                        .mapToLong(status -> status.dbSize())
                        .max()
                        .orElse(0);
        return Duration.ofSeconds(bytes / TRANSFER_FLOOR);
    }

    /// Returns whether the host has a stopped member of this cluster with intact data.
    boolean startable(HostView host) {
        return host.reachable()
                && !host.running()
                && host.data() == Data.PRESENT
                && host.dataOwner().filter(record -> !record.isForeign()).isPresent()
                && !host.exitCause().map(HostView.ExitCause::corrupt).orElse(false)
                && belongs(host)
                && !livesElsewhere(host);
    }

    /// Returns whether this host's stopped member also exists on another host, because its
    /// directory was copied or the member was moved. Two processes with one member ID could vote
    /// twice.
    boolean livesElsewhere(HostView host) {
        var id = host.dataOwner().flatMap(DataOwner::id);
        return id.isPresent()
                && (view.hosts().stream().anyMatch(other -> runsAs(id.get(), other))
                        || view.member(id.get()).filter(seen -> hasMoved(seen, host)).isPresent());
    }

    /// Checks the member record too, because a process that has just started does not respond yet.
    private static boolean runsAs(MemberId id, HostView host) {
        return host.answered().filter(status -> status.member().equals(id)).isPresent()
                || (host.running()
                        && host.dataOwner().flatMap(DataOwner::id).filter(id::equals).isPresent());
    }

    /// Returns whether the member has moved to another host. Unreadable contents on that host may
    /// be its data.
    private static boolean hasMoved(MemberView member, HostView host) {
        if (member.host().isEmpty()) {
            return host.dataOwner().filter(record -> record.stage() == Stage.JOINED).isPresent()
                    && hasServedElsewhere(member, host);
        }
        var current = member.host().get();
        return !current.spec().equals(host.spec())
                && current.dataOwner()
                        .flatMap(DataOwner::id)
                        .map(member.member().id()::equals)
                        .orElse(!current.isEmpty());
    }

    /// Compares the client URLs, which a member publishes at every start. A different peer URL is
    /// not enough, because an operator may have changed it without moving the member.
    private static boolean hasServedElsewhere(MemberView member, HostView host) {
        var clientUrls = member.member().clientUrls();
        return !clientUrls.isEmpty() && !clientUrls.contains(host.spec().clientUrl());
    }

    /// Selects the next member to start: the one with the fewest attempts, so that a crash loop
    /// does not block the others. A member on a read-only disk comes last, when the running members
    /// can confirm that it has not been replaced.
    ///
    /// @param awaited whether the running members may become healthy soon
    Optional<HostView> nextToStart(Stream<HostView> hosts, boolean awaited) {
        return hosts.filter(this::startable)
                .filter(host -> host.clearable() || !awaited)
                .min(
                        Comparator.comparing((HostView host) -> !host.clearable())
                                .thenComparing(
                                        host -> operation.starts().getOrDefault(host.name(), 0)));
    }

    /// Returns whether the host's member record names a current member. Without a confirmed member
    /// list, it is assumed to.
    boolean belongs(HostView host) {
        if (host.node().isPresent() && !view.speaksFor(view.hosts().size())) {
            return !host.requireNode().contents().obsolete();
        }
        var dataOwner = host.dataOwner();
        var list = view.membership().filter(seen -> seen.confirmed());
        if (dataOwner.isEmpty() || list.isEmpty()) {
            return dataOwner.isPresent();
        }
        return list.get().members().stream()
                .anyMatch(member ->
                        dataOwner
                                .get()
                                .id()
                                .map(member.id()::equals)
                                .orElse(
                                        member.name().equals(dataOwner.get().member())
                                                || member.peerUrls().contains(host.peerUrl())));
    }

    /// Starts a member from its existing data, unless it is crash-looping.
    Decision resume(HostView host, String reason) {
        var step = new StartMember(host.name(), memberOf(host), new StartMode.Resume());
        return crashLoop(host)
                .<Decision>map(refuse -> refuse)
                .orElseGet(() -> guard().check(step, reason));
    }

    /// Returns a refusal if the host's member has exited too often during this operation.
    Optional<Refuse> crashLoop(HostView host) {
        var starts = operation.starts().getOrDefault(host.name(), 0);
        if (starts < STARTS_MAX) {
            return Optional.empty();
        }
        var member = memberOf(host);
        return Optional.of(
                new RestartPolicy(this)
                        .crashLoop(
                                member,
                                "%s on %s exited after each of %d starts%s"
                                        .formatted(
                                                member,
                                                host.name(),
                                                starts,
                                                host.exitCause()
                                                        .map(why -> ": " + why.text())
                                                        .orElse("")),
                                Subcommand.MEMBER_LOGS.on(spec.name()).with(member)));
    }

    /// Refuses to act on a host that cannot be inspected.
    ///
    /// @param consequence the consequence, with `%s` for the host name
    Refuse inspectionFailed(HostView host, String consequence) {
        return new Refuse(
                ErrorCode.HOST_UNREACHABLE,
                consequence.formatted(host.name()) + ": " + host.inspectionError(),
                inspectionRemedy(host).then(Remedy.check("run the same command again")));
    }

    /// Returns the remedy for a member whose peer URL was changed although it has not moved.
    Remedy peerUrlRemedy(HostView host) {
        return Subcommand.ETCDCTL
                .on(spec.name())
                .with(
                        "--",
                        "member",
                        "update",
                        host.dataOwner()
                                .flatMap(DataOwner::id)
                                .map(MemberId::toString)
                                .orElse("ID"),
                        "--peer-urls=" + host.peerUrl())
                .comment("if the member belongs on host " + host.name());
    }

    /// Returns the remedy for a host that cannot be inspected.
    Remedy inspectionRemedy(HostView host) {
        return !host.spec().local()
                ? Subcommand.DOCTOR.on(spec.name())
                : Remedy.check(
                                "make sure that this user can read and write %s and the files next to it"
                                        .formatted(host.spec().dataDir()))
                        .then(Subcommand.CLUSTER_STATUS.on(spec.name()));
    }

    static String memberOf(HostView host) {
        return host.dataOwner().map(DataOwner::member).orElse(host.name());
    }

    /// Selects a free host for a new member, preferring the zone with the fewest voters and then
    /// the order in the spec. A host on which members keep failing to join comes last.
    Optional<HostView> vacantHost() {
        return vacantHost("");
    }

    /// @param vacated the zone of a voter that the new member replaces, which then has one voter
    ///   fewer
    Optional<HostView> vacantHost(String vacated) {
        return view.hosts().stream()
                .filter(this::free)
                .min(
                        Comparator.comparing((HostView host) ->
                                        operation.joins().getOrDefault(host.name(), 0)
                                                >= MembershipPlanner.JOINS_MAX)
                                .thenComparingLong(host ->
                                        votersIn(host.spec().zone())
                                                - (!vacated.isEmpty()
                                                                && vacated.equals(
                                                                        host.spec().zone())
                                                        ? 1
                                                        : 0)));
    }

    /// Returns whether a new member can use the host. etcd rejects the peer URL of an existing
    /// member, even if that member's host is empty.
    boolean free(HostView host) {
        return host.vacant() && memberAt(host).isEmpty();
    }

    /// Returns whether the host has the remains of a removed member on a failed or read-only disk.
    /// They cannot be quarantined until the disk is repaired, and they do not block work on other
    /// hosts.
    boolean abandoned(HostView host) {
        return !host.clearable()
                && !host.running()
                && view.membership().isPresent()
                && memberAt(host).isEmpty();
    }

    /// Returns the hosts that have no member and cannot take one.
    private List<HostView> unusableSpares() {
        return view.hosts().stream()
                .filter(host ->
                        memberAt(host).isEmpty() && !host.vacant() && !host.spec().draining())
                .toList();
    }

    /// Says why no spare can take a member, for messages.
    String whyNoSpare() {
        List<HostView> spares = unusableSpares();
        if (spares.isEmpty()) {
            return "every host in the spec already has a member";
        }
        return spares.stream()
                .map(host -> "spare %s %s".formatted(host.name(), obstacleOn(host)))
                .collect(Collectors.joining("; "));
    }

    private static String obstacleOn(HostView spare) {
        if (!spare.reachable()) {
            return "cannot be inspected: " + spare.inspectionError();
        }
        if (spare.isEmpty()) {
            return "has another etcd at its client port";
        }
        return "is not empty";
    }

    /// Returns whether `member add` must choose a new directory, because no other fix is known.
    boolean needsLocalSpare() {
        return allLocal() && unusableSpares().stream().allMatch(host -> host.sshRemedy().isEmpty());
    }

    /// Returns the steps that make a spare usable, or else add one.
    Remedy spareRemedy() {
        Remedy add = Subcommand.CLUSTER_APPLY.on(spec.name()).with("-f", "FILE");
        Remedy repair =
                unusableSpares().stream()
                        .map(host ->
                                host.sshRemedy()
                                        .orElse(
                                                Subcommand.DOCTOR
                                                        .on(spec.name())
                                                        .comment("shows what the spare lacks")))
                        .collect(Remedy.inOrder());
        if (repair.isEmpty()) {
            return add.comment("after adding a host to FILE");
        }
        return repair.or(add.comment("if you add another host to FILE"));
    }

    Optional<MemberView> memberAt(HostView host) {
        return view.memberAt(host.peerUrl());
    }

    long votersIn(String zone) {
        if (zone.isEmpty()) {
            return 0;
        }
        return view.voters().stream()
                .flatMap(seen -> seen.host().stream())
                .filter(host -> host.spec().zone().equals(zone))
                .count();
    }

    /// Returns a member name that this cluster has never used.
    String nextName() {
        var prefix = spec.name() + "-";
        var seen =
                Stream.concat(
                        view.members().stream().map(member -> member.member().name()),
                        view.hosts().stream()
                                .flatMap(host -> host.dataOwner().stream())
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

    /// Selects the healthy voter with the highest applied index, other than `leader`. A voter whose
    /// data is in doubt is the last choice.
    Optional<MemberView> successorOf(MemberView leader) {
        List<MemberView> inDoubt = history.evidence().inDoubt(view);
        return view.voters().stream()
                .filter(MemberView::healthy)
                .filter(seen -> !seen.member().id().equals(leader.member().id()))
                .max(
                        Comparator.comparing((MemberView seen) -> !inDoubt.contains(seen))
                                .thenComparingLong(seen ->
                                        seen.answered()
                                                .map(status -> status.appliedIndex())
                                                .orElse(0L)));
    }

    boolean leads(MemberView seen) {
        return view.leader()
                .map(leader -> leader.member().id().equals(seen.member().id()))
                .orElse(false);
    }

    /// Transfers leadership away from a member that is about to be stopped or removed, if another
    /// voter can take over.
    ///
    /// @param reason the reason for stopping or removing the member
    Optional<Decision> yieldLeadership(MemberView leaving, String reason) {
        if (!leads(leaving)) {
            return Optional.empty();
        }
        return successorOf(leaving)
                .map(next ->
                        guard().check(
                                        new PlanStep.MoveLeader(
                                                leaving.member().id(),
                                                next.member().id(),
                                                next.member().label()),
                                        "%s; transferring leadership from %s first avoids an election"
                                                .formatted(reason, leaving.member().label())));
    }

    /// Lists the unhealthy voters with their states, for messages.
    List<String> unhealthyVoters() {
        return view.voters().stream()
                .filter(seen -> !seen.healthy())
                .map(seen ->
                        seen.member().label()
                                + " ("
                                + (seen.state() == MemberView.State.CRASHED
                                        ? "not running"
                                        : seen.state().name().toLowerCase(Locale.ROOT))
                                + ")")
                .toList();
    }

    /// Compares the actual and desired numbers of voters, for messages.
    String voterCounts() {
        return "the cluster has %s, desired %d"
                .formatted(Text.count(view.voters().size(), "voter"), desiredVoters());
    }

    /// Returns the result for a cluster whose voters are all healthy.
    Decision allHealthy() {
        return new Decision.Converged("%1$d/%1$d members healthy".formatted(view.voters().size()));
    }

    /// Counts the healthy voters, for a result.
    String healthyVoters() {
        return "%d/%d members healthy"
                .formatted(view.provenQuorum().healthy(), view.voters().size());
    }

    /// Returns whether every host is this machine, so that Quorate can add more hosts itself.
    boolean allLocal() {
        return spec.hosts().stream().allMatch(HostSpec::local);
    }
}

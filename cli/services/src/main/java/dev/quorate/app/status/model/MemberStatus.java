package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorText;
import dev.quorate.Problem;
import dev.quorate.app.ResultJson.NullIfEmpty;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult.Answered;

import tools.jackson.databind.annotation.JsonSerialize;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The status of one member. Values that only the member itself can report are empty if it did not
/// respond.
///
/// @param role `leader`, `follower` or `learner`; empty if no member returned the member list
/// @param problem the cause of an exit according to the member's log, or why its host or endpoint
///   could not be reached
/// @param lag the number of Raft entries by which the member trails the most advanced voter
public record MemberStatus(
        String name,
        @JsonSerialize(using = NullIfEmpty.class) String id,
        @JsonSerialize(using = NullIfEmpty.class) String host,
        Optional<String> role,
        State state,
        Optional<String> version,
        Optional<String> clientUrl,
        Optional<String> peerUrl,
        @JsonProperty("dbSizeBytes") Optional<Long> dbSize,
        @JsonProperty("dbSizeInUseBytes") Optional<Long> dbSizeInUse,
        @JsonUnwrapped Raft raft,
        List<String> alarms,
        Optional<Problem> problem,
        @JsonIgnore Optional<Long> lag,
        @JsonIgnore Optional<Duration> uptime) {
    /// The position of a member in the Raft log.
    public record Raft(
            Optional<Long> raftTerm, Optional<Long> raftIndex, Optional<Long> appliedIndex) {}

    /// The state shown to operators. It refines [MemberView.State] with `STOPPED`, `SLOW`,
    /// `PARTITIONED`, `LEADERLESS` and `UNREACHABLE`.
    public enum State {
        HEALTHY,
        LEARNING,
        SLOW,
        PARTITIONED,
        LEADERLESS,
        UNRESPONSIVE,
        UNREACHABLE,
        UNSTARTED,
        STOPPED,
        DOWN,
        CORRUPT,
        LOST,
        UNKNOWN
    }

    /// Returns all members, sorted by name. Without a member list, the member records on the hosts
    /// are used.
    ///
    /// @param stopped the members that an operator stopped
    public static List<MemberStatus> of(ClusterView view, Set<String> stopped) {
        var members =
                view.membership().isPresent()
                        ? view.members().stream()
                                .map(member ->
                                        of(view, Optional.of(member), member.host(), stopped))
                        : view.hosts().stream()
                                .filter(host -> host.dataOwner().isPresent())
                                .map(host ->
                                        of(view, Optional.empty(), Optional.of(host), stopped));
        return members.sorted(Comparator.comparing(MemberStatus::name)).toList();
    }

    private static MemberStatus of(
            ClusterView view,
            Optional<MemberView> member,
            Optional<HostView> host,
            Set<String> stopped) {
        var dataOwner = host.flatMap(HostView::dataOwner);
        var external = member.flatMap(MemberView::external);
        var response =
                host.flatMap(HostView::answered).or(() -> member.flatMap(MemberView::answered));
        // A learner has no name in the member list until it has caught up.
        var name =
                member.map(listed -> listed.member().name())
                        .filter(text -> !text.isEmpty())
                        .or(() -> dataOwner.map(DataOwner::member))
                        .orElse("");
        var id =
                member.map(listed -> listed.member().id())
                        .or(() -> dataOwner.flatMap(DataOwner::id));
        var observed = member.map(MemberView::state).orElseGet(() -> stateOf(host.orElseThrow()));
        if (view.adopted() && response.isEmpty() && stopped.contains(name)) {
            // Only the journal shows why this member is silent.
            observed = MemberView.State.CRASHED;
        }
        var silent =
                response.isEmpty()
                        && (observed == MemberView.State.UNRESPONSIVE
                                || host.filter(at -> !at.reachable()).isPresent());
        Optional<String> peerUrl = host.map(each -> each.spec().peerUrl());
        if (peerUrl.isEmpty() && view.hosts().isEmpty()) {
            peerUrl = member.flatMap(listed -> listed.member().peerUrls().stream().findFirst());
        }
        Optional<Problem> problem =
                host.flatMap(HostView::exitCause).map(HostView.ExitCause::text).map(Problem::new);
        if (problem.isEmpty() && silent) {
            problem = host.flatMap(HostView::probeError);
        }
        if (problem.isEmpty() && response.isEmpty()) {
            problem = external.map(EndpointView::problem).map(Problem::new);
        }
        return new MemberStatus(
                name,
                id.map(Object::toString).orElse(""),
                host.map(each -> each.spec().name()).orElse(""),
                member.map(listed -> role(listed, view)),
                silent
                        ? State.UNREACHABLE
                        : refine(observed, response, stopped.contains(name), view.quorum().held()),
                response.map(Answered::version),
                host.map(each -> each.spec().clientUrl())
                        .or(() -> external.map(at -> at.url().toString())),
                peerUrl,
                response.map(Answered::dbSize),
                response.map(Answered::dbSizeInUse),
                new Raft(
                        response.map(Answered::raftTerm),
                        response.map(Answered::raftIndex),
                        response.map(Answered::appliedIndex)),
                response.map(Answered::alarms).orElse(List.of()),
                problem.map(found -> new Problem(ErrorText.plain(found.text()))),
                response.map(answer -> Math.max(0, view.appliedIndexMax() - answer.appliedIndex())),
                host.flatMap(HostView::runningSince)
                        .map(start -> Duration.between(start, view.at())));
    }

    /// Returns whether the members that this machine cannot reach are enough for a quorum. From the
    /// minority's side, a partition looks like the loss of the majority.
    public static boolean quorumMayBeHidden(ClusterView view) {
        if (view.membership().isEmpty()) {
            return view.hosts().stream().anyMatch(host -> !host.reachable());
        }
        long unreachable =
                of(view, Set.of()).stream()
                        .filter(member -> member.state() == State.UNREACHABLE)
                        .count();
        return unreachable >= view.quorum().required();
    }

    private static String role(MemberView member, ClusterView view) {
        if (member.member().learner()) {
            return "learner";
        }
        return view.leader().filter(member::equals).isPresent() ? "leader" : "follower";
    }

    private static MemberView.State stateOf(HostView host) {
        if (!host.reachable()) {
            return MemberView.State.UNKNOWN;
        }
        if (host.running()) {
            return MemberView.State.UNRESPONSIVE;
        }
        if (host.data() == HostView.Data.PRESENT) {
            return MemberView.State.CRASHED;
        }
        var neverStarted =
                host.dataOwner()
                        .map(DataOwner::stage)
                        .filter(stage ->
                                stage == DataOwner.Stage.PERMITTED
                                        || stage == DataOwner.Stage.PLACED)
                        .isPresent();
        return neverStarted ? MemberView.State.UNSTARTED : MemberView.State.LOST;
    }

    private static State refine(
            MemberView.State state,
            Optional<Answered> response,
            boolean stopped,
            boolean hasQuorum) {
        return switch (state) {
            case HEALTHY -> State.HEALTHY;
            case LEARNING -> State.LEARNING;
            case UNRESPONSIVE ->
                    response.filter(Answered::serializable)
                            .map(answer -> servingLocalReads(answer, hasQuorum))
                            .orElse(State.UNRESPONSIVE);
            case UNSTARTED -> State.UNSTARTED;
            case CRASHED -> stopped ? State.STOPPED : State.DOWN;
            case CORRUPT -> State.CORRUPT;
            case LOST -> State.LOST;
            case UNKNOWN -> State.UNKNOWN;
        };
    }

    /// Classifies a member that serves only serializable reads. A partitioned member drops its
    /// leader within an election timeout. Without quorum the same symptom may mean that its peers
    /// are down.
    private static State servingLocalReads(Answered response, boolean hasQuorum) {
        if (response.leader().isPresent()) {
            return State.SLOW;
        }
        return hasQuorum ? State.PARTITIONED : State.LEADERLESS;
    }

    /// Returns this member with what its pod shows.
    ///
    /// @param evidence replaces the error of the probe
    public MemberStatus inPod(String pod, State shown, Optional<String> evidence) {
        return new MemberStatus(
                name,
                id,
                pod,
                role,
                shown,
                version,
                clientUrl,
                peerUrl,
                dbSize,
                dbSizeInUse,
                raft,
                alarms,
                evidence.map(ErrorText::plain).map(Problem::new).or(() -> problem),
                lag,
                uptime);
    }

    /// Returns the name, or the ID if the member has no name yet.
    public String label() {
        return Membership.label(name, id);
    }

    public boolean responded() {
        return version.isPresent();
    }

    /// Returns the role, unless it is a guess: a voter that does not respond may be the leader.
    public Optional<String> knownRole() {
        return role.filter(each -> responded() || each.equals("learner"));
    }

    /// Returns whether the member may be healthy, and only did not answer this machine in time.
    public boolean late() {
        return state == State.UNREACHABLE || state == State.SLOW;
    }

    public boolean mayBeHealthy() {
        return state == State.HEALTHY || late();
    }

    public boolean needsReplacement() {
        return state == State.LOST || state == State.CORRUPT;
    }

    /// Returns the state as a sentence, such as `prod-3 is down`.
    public String describe() {
        return label()
                + switch (state) {
                    case HEALTHY -> " is healthy";
                    case LEARNING -> " is still a learner";
                    case SLOW -> " is slow";
                    case PARTITIONED -> " is partitioned from the leader";
                    case LEADERLESS -> " has no leader";
                    case UNRESPONSIVE -> " cannot serve linearizable reads";
                    case UNREACHABLE -> " is unreachable";
                    case UNSTARTED -> " has not been started";
                    case STOPPED -> " was stopped by an operator";
                    case DOWN -> " is down";
                    case CORRUPT -> " has corrupt data";
                    case LOST -> " has lost its data";
                    case UNKNOWN -> " is in an unknown state";
                };
    }
}

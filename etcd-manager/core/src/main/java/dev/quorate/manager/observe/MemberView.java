package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;

import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// A member, its host, and the state derived from both.
///
/// @param host empty if no host in the spec has the member's peer URL
/// @param external for a member of an adopted cluster, the URL at which it responded or was
///   expected
public record MemberView(
        Member member, Optional<HostView> host, State state, Optional<EndpointView> external) {
    /// A learner counts as caught up if it lags by fewer entries than this. etcd allows promotion
    /// at 90% of the leader's index (`server/etcdserver/server.go`, isLearnerReady), which is far
    /// behind on a long log.
    static final long LAG_ENTRIES_MAX = 1_000;

    /// The states of a member, from best to worst.
    public enum State {
        /// The member serves linearizable reads.
        HEALTHY,
        /// A learner that responds.
        LEARNING,
        /// The member does not serve linearizable reads, although its process is running or its
        /// disk is unreadable.
        UNRESPONSIVE,
        /// The member is in the member list but has never started. Its host is prepared or empty.
        UNSTARTED,
        /// The data is present, but no process is running.
        CRASHED,
        /// The data is corrupt, so a restart cannot help.
        CORRUPT,
        /// The data is missing, so this ID must not run again.
        LOST,
        /// The host is unreachable, is not in the spec, or lacks the data volume.
        UNKNOWN
    }

    public MemberView(Member member, Optional<HostView> host) {
        this(member, host, state(member, host), Optional.empty());
    }

    private static State state(Member member, Optional<HostView> host) {
        if (host.isEmpty()) {
            return State.UNKNOWN;
        }
        var at = host.get();
        var answered = at.answered().filter(status -> status.member().equals(member.id()));
        if (!at.reachable()) {
            return answered.map(status -> answering(member, status))
                    .orElse(at.unreadable() ? State.UNRESPONSIVE : State.UNKNOWN);
        }
        // The member may have been started outside Quorate: next to its predecessor's record, from
        // another directory, or without a record.
        if (answered.isPresent() && (!at.running() || carriesUnexplainedData(at))) {
            return answering(member, answered.get());
        }
        if (carriesUnexplainedData(at)) {
            return State.UNKNOWN;
        }
        if (answered.isEmpty() && !carries(at, member)) {
            return withoutRecord(at, member);
        }
        if (dataIsGone(at)) {
            return at.diagnostics().otherVolume().isEmpty() ? State.LOST : State.UNKNOWN;
        }
        if (at.running()) {
            return answered.map(status -> answering(member, status)).orElse(State.UNRESPONSIVE);
        }
        if (at.exitCause().map(HostView.ExitCause::corrupt).orElse(false)) {
            return State.CORRUPT;
        }
        return at.data() == Data.PRESENT ? State.CRASHED : State.UNSTARTED;
    }

    /// Returns this member of an adopted cluster together with its node.
    MemberView onNode(HostView node) {
        return new MemberView(
                member,
                Optional.of(node),
                stateOnNode(node),
                external.map(at -> new EndpointView(at.url(), node.probe())));
    }

    private State stateOnNode(HostView at) {
        Optional<State> responding = at.answered().map(status -> answering(member, status));
        if (!at.reachable()
                || at.data() == Data.UNREADABLE
                || !at.diagnostics().otherVolume().isEmpty()) {
            return responding.orElse(State.UNKNOWN);
        }
        if (member.name().isEmpty() && !at.hasLogOf(member.id())) {
            return State.UNSTARTED;
        }
        NodeView.Contents contents = at.requireNode().contents();
        if (at.data() != Data.PRESENT || contents.emptied()) {
            return State.LOST;
        }
        if (responding.isPresent()) {
            // The node is inspected after the probe, and etcd may have stopped in between.
            return at.running() ? responding.get() : State.UNKNOWN;
        }
        if (at.exitCause().map(HostView.ExitCause::corrupt).orElse(false)) {
            return State.CORRUPT;
        }
        if (!at.hasLogOf(member.id()) || contents.separate().isPresent()) {
            return State.UNKNOWN;
        }
        return at.running() ? State.UNRESPONSIVE : State.CRASHED;
    }

    /// Returns whether this is a learner that has never published its name.
    public boolean isUnstartedLearner() {
        return member.learner() && member.name().isEmpty();
    }

    static State answering(Member member, Answered status) {
        if (member.learner()) {
            return State.LEARNING;
        }
        return status.linearizable() ? State.HEALTHY : State.UNRESPONSIVE;
    }

    /// Returns whether the host has data without a record, or another owner's data. Neither says
    /// anything about this member.
    private static boolean carriesUnexplainedData(HostView at) {
        return at.dataOwner()
                .map(DataOwner::isForeign)
                .orElse(at.data() != Data.NONE || at.running());
    }

    private static boolean carries(HostView at, Member member) {
        return at.dataOwner()
                .filter(DataOwner::ours)
                .map(dataOwner ->
                        dataOwner.id().isPresent()
                                ? dataOwner.id().get().equals(member.id())
                                : dataOwner.member().equals(member.name()))
                .orElse(false);
    }

    /// Classifies a member that the host's record does not name. It may have been added outside
    /// Quorate, and may be starting or running from another directory.
    private static State withoutRecord(HostView at, Member member) {
        if (!member.name().isEmpty()) {
            return at.dataOwner().flatMap(DataOwner::id).isPresent() ? State.UNKNOWN : State.LOST;
        }
        return at.runsWithoutData() && at.answered().isEmpty()
                ? State.UNRESPONSIVE
                : State.UNSTARTED;
    }

    /// Returns whether expected data is missing. During a first start, etcd takes a moment to
    /// create its log.
    private static boolean dataIsGone(HostView at) {
        var none = at.data() == Data.NONE || at.data() == Data.PARTIAL;
        var expected =
                at.dataOwner()
                        .map(dataOwner ->
                                switch (dataOwner.stage()) {
                                    case PERMITTED, PLACED -> false;
                                    case STARTED -> !at.running();
                                    case JOINED -> true;
                                    case MISPLACED, SUPERSEDED, LATER -> false;
                                })
                        .orElse(true);
        return none && expected;
    }

    public boolean healthy() {
        return state == State.HEALTHY;
    }

    /// Returns whether the process is or may be running, so that quorum may depend on it.
    public boolean mayBeAlive() {
        return switch (state) {
            case HEALTHY, LEARNING, UNRESPONSIVE, UNKNOWN -> true;
            case UNSTARTED, CRASHED, CORRUPT, LOST -> false;
        };
    }

    /// Returns whether the member can recover, because neither its data nor its host is lost.
    public boolean canRecover() {
        return switch (state) {
            case HEALTHY, LEARNING, UNRESPONSIVE, UNSTARTED, CRASHED -> true;
            case UNKNOWN -> host.map(HostView::reachable).orElse(true);
            case CORRUPT, LOST -> false;
        };
    }

    /// Returns the client endpoint of a member that responded.
    public Endpoint endpoint() {
        return external.map(at -> Endpoint.of(at.url()))
                .orElseGet(() -> Observer.endpoint(host.orElseThrow().spec()));
    }

    /// Returns the URL for clients, or empty for a member without a host that has never started. A
    /// loopback address is the last choice, because clients run on other machines.
    public Optional<String> clientUrl() {
        if (host.isPresent() && host.get().node().isEmpty()) {
            return Optional.of(host.get().spec().clientUrl());
        }
        return Stream.concat(
                        external.map(at -> at.url().toString()).stream(),
                        member.clientUrls().stream())
                .filter(url -> url.matches("https?://([\\w.-]+|\\[[0-9A-Fa-f:.]+]):\\d+"))
                .min(
                        Comparator.comparing(
                                url -> url.matches(".*//(localhost|127[.\\d]+|\\[::1]):\\d+")));
    }

    public Optional<Answered> answered() {
        return host.flatMap(HostView::answered)
                .or(() -> external.flatMap(EndpointView::answered))
                .filter(status -> status.member().equals(member.id()));
    }

    /// Returns whether a learner is close enough to the leader to be promoted.
    ///
    /// @param leaderIndex the highest applied index among voters
    public boolean caughtUp(long leaderIndex) {
        return answered()
                .map(status -> leaderIndex - status.appliedIndex() < LAG_ENTRIES_MAX)
                .orElse(false);
    }

    /// Like [#caughtUp], but uses the log on disk, for a recently started learner that does not
    /// respond.
    public boolean logCaughtUp(long leaderIndex) {
        var logEnd = host.map(at -> at.diagnostics().logEnd()).orElse(OptionalLong.empty());
        return logEnd.isPresent() && leaderIndex - logEnd.getAsLong() < LAG_ENTRIES_MAX;
    }
}

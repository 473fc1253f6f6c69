package dev.quorate.app.status;

import dev.quorate.cli.output.Document;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.ProbeResult;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// One member, or one host while no member list is known.
///
/// @param role empty while it is not known
/// @param stopped whether a person stopped it
/// @param quorum whether the cluster has one
public record MemberStatus(
        Optional<HostView> host,
        Optional<MemberView> member,
        String role,
        boolean stopped,
        boolean quorum) {
    /// All members in the order of their names.
    ///
    /// @param stopped the members that a person stopped
    public static List<MemberStatus> of(ClusterView view, Set<String> stopped) {
        var rows = new ArrayList<MemberStatus>();
        for (var member : view.members()) {
            rows.add(
                    new MemberStatus(
                            member.host(),
                            Optional.of(member),
                            role(member, view),
                            stopped.contains(name(Optional.of(member), member.host())),
                            view.quorum().held()));
        }
        if (view.membership().isEmpty()) {
            view.hosts().stream()
                    .filter(at -> at.identity().isPresent())
                    .forEach(at ->
                            rows.add(
                                    new MemberStatus(
                                            Optional.of(at),
                                            Optional.empty(),
                                            "",
                                            stopped.contains(at.identity().orElseThrow().member()),
                                            false)));
        }
        rows.sort(Comparator.comparing(MemberStatus::name));
        return rows;
    }

    private static String role(MemberView member, ClusterView view) {
        if (member.member().learner()) {
            return "learner";
        }
        return view.leader()
                        .filter(leader -> leader.member().id().equals(member.member().id()))
                        .isPresent()
                ? "leader"
                : "voter";
    }

    /// The state in a word: one that a person stopped has not crashed, and one that still serves
    /// its own data is not dead.
    public String word() {
        return switch (state()) {
            case CRASHED -> stopped ? "STOPPED" : "CRASHED";
            case UNRESPONSIVE ->
                    said().filter(ProbeResult.Answered::serializable)
                            .map(this::hindered)
                            .orElse("UNRESPONSIVE");
            case HEALTHY, LEARNING, UNSTARTED, CORRUPT, LOST, UNKNOWN -> state().name();
        };
    }

    /// Who has lost its peers gives up its leader within an election's time. Where the others have
    /// no quorum either, it may be they who are gone.
    private String hindered(ProbeResult.Answered said) {
        if (said.leader().isPresent()) {
            return "SLOW";
        }
        return quorum ? "PARTITIONED" : "UNRESPONSIVE";
    }

    public String name() {
        return name(member, host);
    }

    /// A learner has none in the list until it has caught up.
    private static String name(Optional<MemberView> member, Optional<HostView> host) {
        return member.map(seen -> seen.member().name())
                .filter(name -> !name.isEmpty())
                .or(() -> host.flatMap(HostView::identity).map(who -> who.member()))
                .orElse("");
    }

    public String id() {
        return member.map(seen -> seen.member().id().toString())
                .or(() ->
                        host.flatMap(HostView::identity)
                                .flatMap(who -> who.id())
                                .map(Object::toString))
                .orElse("");
    }

    /// Its name, or its id while it has none.
    public String label() {
        return name().isEmpty() ? id() : name();
    }

    public String hostName() {
        return host.map(at -> at.host().name()).orElse("");
    }

    public State state() {
        return member.map(MemberView::state)
                .orElseGet(() -> host.map(MemberStatus::stateOf).orElse(State.UNKNOWN));
    }

    private static State stateOf(HostView at) {
        if (!at.reachable()) {
            return State.UNKNOWN;
        }
        if (at.running()) {
            return State.UNRESPONSIVE;
        }
        return at.data() == HostView.Data.PRESENT ? State.CRASHED : State.LOST;
    }

    public Optional<ProbeResult.Answered> said() {
        return host.flatMap(HostView::answered);
    }

    /// What its last log lines blame for its end, or why nobody can tell.
    public Optional<String> trouble() {
        return host.flatMap(HostView::trouble).map(HostView.Trouble::text);
    }

    public Object document() {
        return new Document()
                .with("name", name())
                .with("id", id())
                .with("host", hostName())
                .with("role", role)
                .with("state", word())
                .with("version", said().map(ProbeResult.Answered::version).orElse(null))
                .with("clientUrl", host.map(at -> at.host().clientUrl()).orElse(null))
                .with("peerUrl", host.map(at -> at.host().peerUrl()).orElse(null))
                .with("dbSize", said().map(ProbeResult.Answered::dbSize).orElse(null))
                .with("dbSizeInUse", said().map(ProbeResult.Answered::dbSizeInUse).orElse(null))
                .with("raftTerm", said().map(ProbeResult.Answered::raftTerm).orElse(null))
                .with("raftIndex", said().map(ProbeResult.Answered::raftIndex).orElse(null))
                .with("appliedIndex", said().map(ProbeResult.Answered::appliedIndex).orElse(null))
                .with("alarms", said().map(ProbeResult.Answered::alarms).orElse(List.of()))
                .with("trouble", trouble().orElse(null))
                .fields();
    }
}

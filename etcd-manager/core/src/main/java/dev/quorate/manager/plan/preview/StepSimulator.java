package dev.quorate.manager.plan.preview;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.InstallRestoredData;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PrepareHostForRestore;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Predicts the view after a successful step. It is used only for previews; real decisions are
/// always based on observation.
public final class StepSimulator {
    private static final long PROJECTED_CLUSTER = 0x9071_0000L;
    private static final long PROJECTED_LEARNER = 0x1ea7_0000L;
    private static final long PROJECTED_COUNT = 0x10_0000L;

    private StepSimulator() {}

    public static ClusterView after(ClusterView view, PlanStep step) {
        return switch (step) {
            case PrepareHost permit ->
                    onHost(
                            view,
                            permit.host(),
                            host ->
                                    withDataOwner(
                                            host,
                                            dataOwner(
                                                    permit.incarnation(),
                                                    permit.member(),
                                                    permit.id(),
                                                    Stage.PERMITTED)));
            case PrepareHostForRestore permit ->
                    onHost(
                            view,
                            permit.host(),
                            host ->
                                    withDataOwner(
                                            host,
                                            dataOwner(
                                                    permit.incarnation(),
                                                    permit.member(),
                                                    Optional.empty(),
                                                    Stage.PLACED)));
            case InstallRestoredData place ->
                    onHost(
                            view,
                            place.host(),
                            host -> withData(host, host.dataOwner(), Data.PRESENT));
            case StartMember start -> onHost(view, start.host(), host -> started(host, view.at()));
            case RecordMemberId recordId ->
                    onHost(
                            view,
                            recordId.host(),
                            host ->
                                    withDataOwner(
                                            host,
                                            dataOwner(
                                                    host.dataOwner()
                                                            .map(DataOwner::incarnation)
                                                            .orElse(Incarnation.NONE),
                                                    recordId.member(),
                                                    Optional.of(recordId.id()),
                                                    Stage.JOINED)));
            case StopMember stop -> onHost(view, stop.host(), StepSimulator::stopped);
            case QuarantineData quarantine ->
                    onHost(
                            view,
                            quarantine.host(),
                            host -> withData(host, Optional.empty(), Data.NONE));
            case PlanStep.CertificateStep _ -> view;
            case AddLearner add -> withLearner(view, add);
            case PromoteLearner promote ->
                    withMembers(
                            onAllAnswers(
                                    view,
                                    status ->
                                            status.member().equals(promote.id())
                                                    ? promoted(status)
                                                    : status),
                            member ->
                                    member.id().equals(promote.id())
                                            ? Optional.of(voter(member))
                                            : Optional.of(member));
            case RemoveMember remove ->
                    withMembers(
                            silenced(view, remove.id()),
                            member ->
                                    member.id().equals(remove.id())
                                            ? Optional.empty()
                                            : Optional.of(member));
            case PlanStep.Compact _, PlanStep.CompareData _ -> view;
            // The new size is unknown, so the preview assumes that it is within the quota.
            case PlanStep.Defragment defragment ->
                    onAllAnswers(
                            view,
                            status ->
                                    status.member().equals(defragment.id())
                                            ? withDatabase(status, 0, status.errors())
                                            : status);
            case PlanStep.DisarmAlarm _ ->
                    onAllAnswers(view, status -> withDatabase(status, status.dbSize(), List.of()));
            case PlanStep.SetDowngrade _ -> view;
            case MoveLeader move -> onAllAnswers(view, status -> ledBy(status, move.to()));
        };
    }

    /// Returns the view after all running members with data have become healthy and all learners
    /// have caught up.
    public static ClusterView settled(ClusterView view) {
        var list =
                view.membership().map(Membership::confirmed).orElse(false)
                        ? view.membership()
                        : bootstrapped(view);
        if (list.isEmpty()) {
            return view;
        }
        var named = withNames(view, list.get());
        var index = view.appliedIndexMax();
        var leader =
                view.leader()
                        .map(seen -> seen.member().id())
                        .or(() -> list.get().voters().stream().map(Member::id).findFirst());
        var hosts =
                view.hosts().stream()
                        .map(host -> keepingNode(host, answering(host, named, leader, index)))
                        .toList();
        return view.with(Optional.of(named), hosts);
    }

    /// Fills in the names that running members publish at startup.
    private static Membership withNames(ClusterView view, Membership list) {
        return new Membership(
                list.clusterId(),
                list.raftTerm(),
                list.confirmed(),
                list.members().stream().map(member -> named(view, member)).toList());
    }

    private static Member named(ClusterView view, Member member) {
        var name =
                view.hosts().stream()
                        .filter(HostView::running)
                        .filter(host -> member.peerUrls().contains(host.peerUrl()))
                        .flatMap(host -> host.dataOwner().stream())
                        .map(DataOwner::member)
                        .findFirst();
        return member.name().isEmpty() && name.isPresent()
                ? new Member(
                        member.id(),
                        name.get(),
                        member.peerUrls(),
                        member.clientUrls(),
                        member.learner())
                : member;
    }

    private static Optional<Membership> bootstrapped(ClusterView view) {
        var members = new ArrayList<Member>();
        for (var host : view.hosts()) {
            if (host.running() && host.dataOwner().isPresent()) {
                members.add(
                        new Member(
                                host.dataOwner()
                                        .flatMap(DataOwner::id)
                                        .orElse(new MemberId(PROJECTED_CLUSTER + members.size())),
                                host.dataOwner().get().member(),
                                List.of(host.peerUrl()),
                                List.of(host.spec().clientUrl()),
                                false));
            }
        }
        return members.isEmpty()
                ? Optional.empty()
                : Optional.of(new Membership(PROJECTED_CLUSTER, 2, true, members));
    }

    private static HostView answering(
            HostView host, Membership list, Optional<MemberId> leader, long index) {
        var member =
                list.members().stream()
                        .filter(candidate -> candidate.peerUrls().contains(host.peerUrl()))
                        .findFirst();
        if (member.isEmpty() || !host.running() || host.data() != Data.PRESENT) {
            return host;
        }
        var status =
                new Answered(
                        member.get().id(),
                        list.clusterId(),
                        leader,
                        member.get().learner(),
                        list.raftTerm(),
                        index,
                        index,
                        0,
                        host.answered().map(Answered::version).orElse(""),
                        "",
                        0,
                        0,
                        !member.get().learner(),
                        true,
                        List.of(),
                        List.of());
        return new HostView(
                host.spec(),
                host.reachable(),
                host.dataOwner(),
                host.runningSince(),
                host.data(),
                Optional.empty(),
                status,
                new HostView.Diagnostics(OptionalLong.empty(), "", host.flagDrift()));
    }

    private static ClusterView withLearner(ClusterView view, AddLearner add) {
        return view.membership()
                .map(list -> {
                    var members = new ArrayList<>(list.members());
                    members.add(
                            new Member(
                                    projectedId(view),
                                    "",
                                    List.of(add.peerUrl()),
                                    List.of(),
                                    true));
                    return withList(view, list, members);
                })
                .orElse(view);
    }

    /// Returns whether an ID is a placeholder. etcd's IDs are 64-bit hashes and are practically
    /// never this small.
    static boolean projected(MemberId id) {
        return Stream.of(PROJECTED_CLUSTER, PROJECTED_LEARNER)
                .anyMatch(first -> id.value() >= first && id.value() < first + PROJECTED_COUNT);
    }

    public static MemberId projectedId(ClusterView view) {
        return new MemberId(
                PROJECTED_LEARNER
                        + view.members().stream()
                                .mapToLong(seen -> seen.member().id().value() & 0xffff)
                                .sum()
                        + 1);
    }

    private static ClusterView withMembers(
            ClusterView view, Function<Member, Optional<Member>> change) {
        return view.membership()
                .map(list ->
                        withList(
                                view,
                                list,
                                list.members().stream()
                                        .flatMap(member -> change.apply(member).stream())
                                        .toList()))
                .orElse(view);
    }

    private static ClusterView withList(ClusterView view, Membership list, List<Member> members) {
        return view.with(
                Optional.of(
                        new Membership(
                                list.clusterId(), list.raftTerm(), list.confirmed(), members)),
                view.hosts());
    }

    /// Marks a removed member as not responding.
    private static ClusterView silenced(ClusterView view, MemberId removed) {
        return view.member(removed)
                .flatMap(MemberView::host)
                .map(gone ->
                        onHost(
                                view,
                                gone.spec().name(),
                                host -> withAnswer(host, new NoResponse("removed"))))
                .orElse(view);
    }

    private static Member voter(Member learner) {
        return new Member(
                learner.id(), learner.name(), learner.peerUrls(), learner.clientUrls(), false);
    }

    private static ClusterView onHost(
            ClusterView view, String hostName, UnaryOperator<HostView> change) {
        return view.with(
                view.membership(),
                view.hosts().stream()
                        .map(host ->
                                host.name().equals(hostName)
                                        ? keepingNode(host, change.apply(host))
                                        : host)
                        .toList());
    }

    /// Carries a host's node over a step, as running or blocked. Quorate stops etcd on a node only
    /// by blocking it.
    private static HostView keepingNode(HostView before, HostView after) {
        if (before.node().isEmpty() || after.node().isPresent()) {
            return after;
        }
        return after.withNode(
                before.requireNode()
                        .after(
                                after.running()
                                        ? NodeView.Activity.RUNNING
                                        : NodeView.Activity.BLOCKED));
    }

    private static Answered withDatabase(Answered status, long size, List<String> errors) {
        return changed(status, status.leader(), false, size, size, errors);
    }

    private static ClusterView onAllAnswers(ClusterView view, UnaryOperator<Answered> change) {
        UnaryOperator<EndpointView> onEndpoint =
                at ->
                        at.answered()
                                .map(status -> new EndpointView(at.url(), change.apply(status)))
                                .orElse(at);
        List<MemberView> members =
                view.members().stream()
                        .map(seen ->
                                new MemberView(
                                        seen.member(),
                                        Optional.empty(),
                                        seen.state(),
                                        seen.external().map(onEndpoint)))
                        .toList();
        List<HostView> hosts =
                view.hosts().stream()
                        .map(host ->
                                host.answered()
                                        .map(status -> withAnswer(host, change.apply(status)))
                                        .orElse(host))
                        .toList();
        return new ClusterView(
                        view.at(),
                        view.membership(),
                        List.of(),
                        members,
                        view.endpoints().stream().map(onEndpoint).toList())
                .with(view.membership(), hosts);
    }

    private static Answered promoted(Answered status) {
        return changed(
                status,
                status.leader(),
                true,
                status.dbSize(),
                status.dbSizeInUse(),
                status.errors());
    }

    private static Answered ledBy(Answered status, MemberId leader) {
        return changed(
                status,
                Optional.of(leader),
                false,
                status.dbSize(),
                status.dbSizeInUse(),
                status.errors());
    }

    /// Returns a status with the values that a step can change.
    private static Answered changed(
            Answered status,
            Optional<MemberId> leader,
            boolean promoted,
            long size,
            long sizeInUse,
            List<String> errors) {
        return new Answered(
                status.member(),
                status.clusterId(),
                leader,
                status.learner() && !promoted,
                status.raftTerm(),
                status.raftIndex(),
                status.appliedIndex(),
                status.revision(),
                status.version(),
                status.storageVersion(),
                size,
                sizeInUse,
                status.linearizable() || promoted,
                status.serializable() || promoted,
                status.alarms(),
                errors);
    }

    private static DataOwner dataOwner(
            Incarnation incarnation, String member, Optional<MemberId> id, Stage stage) {
        return new DataOwner(true, "member " + member, incarnation, member, id, stage);
    }

    private static HostView started(HostView host, Instant when) {
        var dataOwner =
                host.dataOwner()
                        .map(record ->
                                record.stage() == Stage.JOINED
                                        ? record
                                        : dataOwner(
                                                record.incarnation(),
                                                record.member(),
                                                record.id(),
                                                Stage.STARTED));
        return new HostView(
                host.spec(),
                host.reachable(),
                dataOwner,
                Optional.of(when),
                Data.PRESENT,
                Optional.empty(),
                host.probe());
    }

    private static HostView stopped(HostView host) {
        return new HostView(
                host.spec(),
                host.reachable(),
                host.dataOwner(),
                Optional.empty(),
                host.data(),
                Optional.empty(),
                new NoResponse("stopped"));
    }

    private static HostView withDataOwner(HostView host, DataOwner dataOwner) {
        return withData(host, Optional.of(dataOwner), host.data());
    }

    private static HostView withData(HostView host, Optional<DataOwner> dataOwner, Data data) {
        return new HostView(
                host.spec(),
                host.reachable(),
                dataOwner,
                host.runningSince(),
                data,
                Optional.empty(),
                host.probe());
    }

    private static HostView withAnswer(HostView host, ProbeResult answer) {
        return new HostView(
                host.spec(),
                host.reachable(),
                host.dataOwner(),
                host.runningSince(),
                host.data(),
                host.exitCause(),
                answer,
                host.diagnostics());
    }
}

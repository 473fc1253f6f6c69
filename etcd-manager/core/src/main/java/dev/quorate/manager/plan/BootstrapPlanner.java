package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep.InstallRestoredData;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PrepareHostForRestore;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.spec.value.Incarnation;

import java.util.List;
import java.util.Optional;

/// Bootstraps a cluster by starting all initial members with one static configuration.
///
/// Adding members one at a time would take 5s each, because strict reconfiguration requires every
/// member to have been connected that long (`server/etcdserver/server.go`, mayAddMember). Static
/// bootstrap is safe because every host was observed empty and has a start permit for this
/// incarnation, a permit allows only one start, and `--initial-cluster-state=new` is never used
/// after a member ID has been recorded.
///
/// A restored cluster is bootstrapped the same way from data built by etcd's restore tool. Its
/// members never start with `new`.
final class BootstrapPlanner {
    private final PlanContext context;
    private final Incarnation incarnation;
    private final List<Placement> placements;
    private final boolean restored;

    private BootstrapPlanner(
            PlanContext context,
            Incarnation incarnation,
            List<Placement> placements,
            boolean restored) {
        this.context = context;
        this.incarnation = incarnation;
        this.placements = placements;
        this.restored = restored;
    }

    static Decision create(
            PlanContext context, Incarnation incarnation, List<Placement> placements) {
        return new BootstrapPlanner(context, incarnation, placements, false).decide();
    }

    static Decision restore(
            PlanContext context, Incarnation incarnation, List<Placement> placements) {
        return new BootstrapPlanner(context, incarnation, placements, true).decide();
    }

    private Decision decide() {
        var fence = new Fencing(context).next();
        if (fence.isPresent()) {
            return fence.get();
        }
        if (placements.isEmpty()) {
            return new Converged("the old members are stopped");
        }
        for (var placement : placements) {
            var obstacle = obstacle(placement);
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
        }
        for (var placement : placements) {
            var next = prepareHost(placement);
            if (next.isPresent()) {
                return next.get();
            }
        }
        for (var placement : placements) {
            var next = installData(placement);
            if (next.isPresent()) {
                return next.get();
            }
        }
        for (var placement : placements) {
            var next = start(placement);
            if (next.isPresent()) {
                return next.get();
            }
        }
        if (!assembled()) {
            return context.waitForStart(
                    "waiting for %s to form a cluster"
                            .formatted(Text.count(placements.size(), "member")),
                    context.startTimeout(),
                    context.rejectionOn(placements.stream().map(this::hostOf).toList()),
                    notAssembled());
        }
        for (var placement : placements) {
            var next = recordId(placement);
            if (next.isPresent()) {
                return next.get();
            }
        }
        return new Converged("%1$d/%1$d members healthy".formatted(placements.size()));
    }

    private HostView hostOf(Placement placement) {
        return context.view()
                .host(placement.host())
                .orElseThrow(() ->
                        new IllegalStateException(
                                "no host %s in the view".formatted(placement.host())));
    }

    private Optional<Decision> obstacle(Placement placement) {
        var host = hostOf(placement);
        var hostName = placement.host();
        if (!host.reachable()) {
            return Optional.of(
                    context.inspectionFailed(host, "cannot confirm that host %s is empty"));
        }
        var dataOwner = host.dataOwner();
        if (dataOwner.isEmpty() && (host.data() != Data.NONE || host.running())) {
            return Optional.of(occupied(host, "data or a running process without a member record"));
        }
        if (dataOwner.isPresent() && !ofThisIncarnation(dataOwner.get())) {
            return Optional.of(occupied(host, dataOwner.get().owner()));
        }
        if (hasServedClients() && !hasItsData(host)) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.DATA_LOST,
                            "cannot start %s on %s: the member has already served clients and its data is missing, so its ID must not be reused"
                                    .formatted(placement.member(), hostName),
                            Subcommand.MEMBER_REPLACE
                                    .on(context.spec().name())
                                    .with(placement.member())
                                    .comment("then run the same command again")
                                    .then(
                                            Subcommand.CLUSTER_DESTROY
                                                    .on(context.spec().name())
                                                    .comment(
                                                            "to start over if there is no"
                                                                    + " quorum"))));
        }
        if (permitUsedUp(host) && !exitedBeforeData(host)) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.DATA_LOST,
                            "cannot start %s on %s: the member was started before and has no data, which may have been lost after it voted"
                                    .formatted(placement.member(), hostName),
                            Subcommand.CLUSTER_DESTROY
                                    .on(context.spec().name())
                                    .comment(
                                            "quarantines this attempt so that you can start"
                                                    + " over")));
        }
        return Optional.empty();
    }

    private boolean ofThisIncarnation(DataOwner dataOwner) {
        return dataOwner.ours() && dataOwner.incarnation().equals(incarnation);
    }

    /// Returns whether clients may have written to the cluster, in which case no member may start
    /// empty again. The first member ID is recorded only after all members are healthy.
    private boolean hasServedClients() {
        return placements.stream()
                .flatMap(placement -> hostOf(placement).dataOwner().stream())
                .anyMatch(record -> ofThisIncarnation(record) && record.stage() == Stage.JOINED);
    }

    private static boolean hasItsData(HostView host) {
        return host.data() == Data.PRESENT
                && host.dataOwner()
                        .filter(record ->
                                record.stage() == Stage.STARTED || record.stage() == Stage.JOINED)
                        .isPresent();
    }

    private static boolean permitUsedUp(HostView host) {
        return host.dataOwner().map(record -> record.stage() == Stage.STARTED).orElse(false)
                && host.data() != Data.PRESENT
                && !host.running();
    }

    /// Returns whether etcd's log shows that it exited before opening its data directory, so that
    /// no data was lost.
    private static boolean exitedBeforeData(HostView host) {
        return host.data() == Data.NONE
                && host.exitCause().map(HostView.ExitCause::beforeData).orElse(false);
    }

    private Decision occupied(HostView host, String owner) {
        return new Refuse(
                ErrorCode.HOST_OCCUPIED,
                "cannot use %s on host %s: it contains %s"
                        .formatted(host.spec().dataDir(), host.name(), owner),
                Remedy.check("choose another data directory or host in a spec file")
                        .then(
                                restored
                                        ? Remedy.check("run the same restore again with -f FILE")
                                        : Subcommand.CLUSTER_CREATE
                                                .on(context.spec().name())
                                                .with("-f", "FILE")));
    }

    private Optional<Decision> prepareHost(Placement placement) {
        var host = hostOf(placement);
        if (host.dataOwner().isEmpty() || (permitUsedUp(host) && exitedBeforeData(host))) {
            // Check before preparing the host again, which would hide the cause of the exit.
            var loop = context.crashLoop(host);
            if (loop.isPresent()) {
                return Optional.of(loop.get());
            }
            var step =
                    restored
                            ? new PrepareHostForRestore(
                                    placement.host(), placement.member(), incarnation)
                            : new PrepareHost(
                                    placement.host(),
                                    placement.member(),
                                    incarnation,
                                    Optional.empty());
            return Optional.of(
                    context.guard()
                            .check(
                                    step,
                                    host.dataOwner().isEmpty()
                                            ? "the host is empty"
                                            : "the first start failed before any data was"
                                                    + " written"));
        }
        return Optional.empty();
    }

    private Optional<Decision> installData(Placement placement) {
        if (restored && hostOf(placement).data() == Data.NONE) {
            return Optional.of(
                    context.guard()
                            .check(
                                    new InstallRestoredData(
                                            placement.host(), placement.member(), incarnation),
                                    "the host is prepared"));
        }
        return Optional.empty();
    }

    private Optional<Decision> start(Placement placement) {
        var host = hostOf(placement);
        if (host.running()) {
            return Optional.empty();
        }
        var stage = host.dataOwner().map(DataOwner::stage).orElse(Stage.PERMITTED);
        if (restored || stage == Stage.JOINED || stage == Stage.STARTED) {
            return Optional.of(context.resume(host, "the data is in place"));
        }
        var loop = context.crashLoop(host);
        if (loop.isPresent()) {
            return Optional.of(loop.get());
        }
        return Optional.of(
                context.guard()
                        .check(
                                new StartMember(
                                        placement.host(),
                                        placement.member(),
                                        new StartMode.Bootstrap(incarnation, peers())),
                                "all hosts were empty and are prepared"));
    }

    private List<Peer> peers() {
        return placements.stream()
                .map(placement -> new Peer(placement.member(), hostOf(placement).spec().peerUrl()))
                .toList();
    }

    /// Returns whether all initial members serve linearizable reads in the same cluster, and a new
    /// cluster has no other members.
    private boolean assembled() {
        var view = context.view();
        var list = view.membership().filter(seen -> seen.confirmed());
        // A resumed restore leaves out the members that were lost after the start.
        if (list.isEmpty() || (!restored && list.get().members().size() != placements.size())) {
            return false;
        }
        var clusterId = list.get().clusterId();
        return placements.stream()
                .allMatch(placement ->
                        hostOf(placement)
                                .answered()
                                .filter(status -> status.linearizable())
                                .filter(status -> status.clusterId() == clusterId)
                                .flatMap(status -> list.get().member(status.member()))
                                .filter(member ->
                                        member.peerUrls()
                                                .contains(hostOf(placement).spec().peerUrl()))
                                .isPresent());
    }

    private Refuse notAssembled() {
        var silent =
                placements.stream()
                        .filter(placement ->
                                hostOf(placement)
                                        .answered()
                                        .filter(status -> status.linearizable())
                                        .isEmpty())
                        .map(Placement::member)
                        .toList();
        return new Refuse(
                ErrorCode.TIMED_OUT,
                "members are not healthy after %s: %s"
                        .formatted(
                                Text.duration(context.startTimeout()), String.join(", ", silent)),
                Subcommand.MEMBER_LOGS
                        .on(context.spec().name())
                        .with(
                                silent.isEmpty()
                                        ? placements.getFirst().member()
                                        : silent.getFirst()));
    }

    private Optional<Decision> recordId(Placement placement) {
        var host = hostOf(placement);
        var dataOwner = host.dataOwner().orElseThrow();
        if (dataOwner.stage() == Stage.JOINED) {
            return Optional.empty();
        }
        var status = host.answered().orElseThrow();
        return Optional.of(
                context.guard()
                        .check(
                                new RecordMemberId(
                                        placement.host(),
                                        placement.member(),
                                        status.member(),
                                        status.clusterId()),
                                "all members are healthy"));
    }
}

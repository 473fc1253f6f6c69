package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// A test cluster with each member in a given condition. Member `i` is named `c-i`, has ID `i` and
/// runs on host `h<i>`.
public record Shape(List<Condition> members, int spares, EtcdVersion version) {
    public static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    public static final long CLUSTER = 0xc1;
    public static final long INDEX = 50_000;

    /// The conditions that a member can be in.
    public enum Condition {
        HEALTHY,
        DEAD,
        WIPED,
        LEARNER,
        LAGGING,
        UNKNOWN,

        /// A running voter that lags and serves no linearizable reads.
        BEHIND;

        boolean learner() {
            return this == LEARNER || this == LAGGING;
        }

        boolean runs() {
            return this == HEALTHY || this == BEHIND || learner();
        }

        boolean trails() {
            return this == LAGGING || this == BEHIND;
        }
    }

    public static Shape of(Condition... members) {
        return new Shape(List.of(members), 0, EtcdVersion.parse("3.6.18"));
    }

    public Shape with(int spareHosts) {
        return new Shape(members, spareHosts, version);
    }

    public Shape on(String etcd) {
        return new Shape(members, spares, EtcdVersion.parse(etcd));
    }

    long voters() {
        return members.stream().filter(condition -> !condition.learner()).count();
    }

    long healthy() {
        return members.stream().filter(condition -> condition == Condition.HEALTHY).count();
    }

    boolean quorum() {
        return healthy() >= voters() / 2 + 1;
    }

    public ManagedSpec spec(int wanted) {
        var hosts = new ArrayList<HostSpec>();
        for (int i = 1; i <= members.size() + spares; i++) {
            hosts.add(host(i));
        }
        return new ManagedSpec(
                "c",
                version,
                wanted,
                hosts,
                new EtcdSettings(1L << 31, Map.of()),
                new TlsSettings(Duration.ofDays(90), Duration.ofDays(3650)),
                List.of(),
                new ReplacementSettings(true, Duration.ofSeconds(10), Duration.ofMinutes(60), 2),
                new ClusterSpec.Policies(
                        new BackupSettings(
                                Optional.empty(),
                                Optional.empty(),
                                List.of(),
                                false,
                                List.of(),
                                Optional.empty(),
                                Optional.empty(),
                                new RetentionSettings(
                                        7, Duration.ofDays(14), Duration.ofDays(2), 30, 12),
                                Optional.empty()),
                        ObjectiveSettings.NONE,
                        Optional.empty(),
                        Optional.empty()));
    }

    public static MemberId id(int i) {
        return new MemberId(i);
    }

    public static HostSpec host(int i) {
        return new HostSpec("h" + i, "10.0.0." + i, "", true, 2379, 2380, Path.of("/data/" + i));
    }

    public ClusterView view() {
        var leader =
                members.indexOf(Condition.HEALTHY) < 0 || !quorum()
                        ? Optional.<MemberId>empty()
                        : Optional.of(new MemberId(members.indexOf(Condition.HEALTHY) + 1));
        var hosts = new ArrayList<HostView>();
        for (int i = 1; i <= members.size(); i++) {
            hosts.add(hostOf(i, members.get(i - 1), leader));
        }
        for (int i = members.size() + 1; i <= members.size() + spares; i++) {
            hosts.add(vacant(i));
        }
        return new ClusterView(NOW, list(), hosts);
    }

    private Optional<Membership> list() {
        var listed = new ArrayList<Member>();
        for (int i = 1; i <= members.size(); i++) {
            listed.add(
                    new Member(
                            new MemberId(i),
                            "c-" + i,
                            List.of(host(i).peerUrl()),
                            List.of(host(i).clientUrl()),
                            members.get(i - 1).learner()));
        }
        return healthy() == 0
                ? Optional.empty()
                : Optional.of(new Membership(CLUSTER, 7, quorum(), listed));
    }

    public static HostView vacant(int i) {
        return HostView.empty(host(i));
    }

    private HostView hostOf(int i, Condition condition, Optional<MemberId> leader) {
        var id = new MemberId(i);
        var dataOwner =
                new DataOwner(
                        true,
                        "c-" + i,
                        new Incarnation("run-1"),
                        "c-" + i,
                        Optional.of(id),
                        Stage.JOINED);
        var runs =
                condition.runs() ? Optional.of(NOW.minusSeconds(3600)) : Optional.<Instant>empty();
        var index = condition.trails() ? 10 : INDEX;
        ProbeResult answer =
                runs.isEmpty()
                        ? new NoResponse("refused")
                        : new Answered(
                                id,
                                CLUSTER,
                                leader,
                                condition.learner(),
                                7,
                                index,
                                index,
                                900,
                                version.toString(),
                                "",
                                1 << 20,
                                1 << 19,
                                condition == Condition.HEALTHY && quorum(),
                                true,
                                List.of(),
                                List.of());
        return new HostView(
                host(i),
                condition != Condition.UNKNOWN,
                condition == Condition.UNKNOWN ? Optional.empty() : Optional.of(dataOwner),
                runs,
                condition == Condition.WIPED || condition == Condition.UNKNOWN
                        ? Data.NONE
                        : Data.PRESENT,
                Optional.empty(),
                answer);
    }

    /// Returns a history in which this operation was opened at [#NOW] and has compared the leader,
    /// and every learner is expected.
    public ClusterHistory history(Intent intent) {
        var joins = new ArrayList<Join>();
        for (int i = 1; i <= members.size(); i++) {
            if (members.get(i - 1).learner()) {
                joins.add(
                        new Join(
                                "h" + i,
                                "c-" + i,
                                host(i).peerUrl(),
                                Optional.of(new MemberId(i))));
            }
        }
        return new ClusterHistory(
                Optional.of(
                        compared(new OpenOperation("op-1", intent, NOW, NOW, Map.of()), view())),
                joins,
                Map.of(),
                members.size(),
                new Incarnation("run-1"),
                expiredGracePeriods());
    }

    /// Returns the operation after its comparison of the leader, which a defragmentation lacks.
    private static OpenOperation compared(OpenOperation operation, ClusterView view) {
        if (operation.intent() instanceof Intent.Defragment) {
            return operation;
        }
        return operation.withDone(
                view.leader().stream()
                        .<PlanStep>map(leader ->
                                PlanStep.CompareData.ofLeader(
                                        leader.member().id(),
                                        leader.member().label(),
                                        view.membership().orElseThrow().raftTerm()))
                        .toList());
    }

    /// Returns a state in which every unhealthy member has exceeded all grace periods.
    private RemediationState expiredGracePeriods() {
        var conditions = new HashMap<MemberId, MemberCondition>();
        MemberCondition.update(Map.of(), view(), Map.of(), Duration.ZERO)
                .forEach((id, memberCondition) ->
                        conditions.put(
                                id,
                                new MemberCondition(memberCondition.kind(), Duration.ofDays(30))));
        var voters = new HashSet<MemberId>();
        for (int i = 1; i <= members.size(); i++) {
            if (!members.get(i - 1).learner()) {
                voters.add(new MemberId(i));
            }
        }
        return new RemediationState(
                conditions,
                Map.of(),
                Set.of(),
                voters,
                List.of(),
                List.of(),
                RemediationState.Suspensions.NONE,
                Optional.empty());
    }

    public Decision decide(Intent intent, int wanted) {
        return new Planner().decide(spec(wanted), view(), history(intent), NOW);
    }

    public PlanPreview preview(Intent intent, int wanted) {
        return PlanPreview.of(spec(wanted), view(), history(intent), NOW);
    }
}

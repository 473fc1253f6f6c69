package dev.quorate.manager.plan.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape.Condition;
import dev.quorate.manager.plan.preview.StepSimulator;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Plans every intent for every cluster of one to seven members in every combination of conditions,
/// and checks the invariants on each step. An intent that names a member is tried with a member in
/// each condition.
///
/// The checks compute quorum from the known shape and share no code with the planner's guard.
///
/// [BootstrapInvariantsTest] covers bootstrap. The architecture's last two invariants concern
/// backups: see `BackupsTest` and `RetentionPolicyTest`.
@Tag("alone")
class PlannerInvariantsTest {
    private static final List<String> VERSIONS = List.of("3.4.23", "3.6.18");
    private static final int ROUNDS_MAX = 120;

    @Test
    void noStepViolatesAnInvariantWithUpToFiveMembers() {
        var shapes = allShapes().stream().filter(members -> members.size() <= 5).toList();

        var steps = shapes.parallelStream().flatMap(members -> walks(members).stream());

        assertThat(steps.mapToInt(Integer::intValue).sum()).isGreaterThan(10_000);
    }

    @Test
    @Tag("slow")
    void noStepViolatesAnInvariant() {
        var steps =
                allShapes().parallelStream().flatMap(members -> walks(members).stream()).toList();

        assertThat(steps).hasSizeGreaterThan(50_000);
        assertThat(steps.stream().mapToInt(Integer::intValue).sum()).isGreaterThan(100_000);
    }

    private static List<Integer> walks(List<Condition> members) {
        var steps = new ArrayList<Integer>();
        for (var version : VERSIONS) {
            for (var spares : List.of(0, 2)) {
                var shape = new Shape(members, spares, EtcdVersion.parse(version));
                for (var intent : intents(shape)) {
                    steps.add(walk(shape, intent, shape.members().size()));
                }
                for (var wanted : List.of(1, 3, 5, 7)) {
                    steps.add(walk(shape, new Intent.Reconcile(), wanted));
                }
            }
        }
        return steps;
    }

    /// Such a learner can come from a delayed request or from outside Quorate.
    @Test
    void unexpectedLearnerIsPromotedOnlyOnRequest() {
        for (var members : allShapes()) {
            var shape = new Shape(members, 2, EtcdVersion.parse("3.6.18"));
            var learner = learner(shape);
            if (learner.isEmpty() || members.size() > 5) {
                continue;
            }
            for (var intent :
                    List.of(
                            new Intent.Repair(),
                            new Intent.Reconcile(),
                            new Intent.Promote(learner.get()))) {
                var asking = shape.history(intent);
                var unexplained =
                        new ClusterHistory(
                                asking.open(),
                                List.of(),
                                asking.appliedIndexes(),
                                asking.namesUsed(),
                                asking.incarnation(),
                                asking.remediation());
                walk(shape, unexplained, intent, (int) shape.voters() + 1);
            }
        }
    }

    @Test
    void reconcileConvergesWithQuorumAndReachableHosts() {
        for (var members : allShapes()) {
            if (members.contains(Condition.UNKNOWN)
                    || members.stream().filter(Condition::learner).count() > 1) {
                continue;
            }
            for (var version : VERSIONS) {
                var shape = new Shape(members, 7, EtcdVersion.parse(version));
                if (!shape.quorum()) {
                    continue;
                }
                for (var wanted : List.of(1, 3, 5, 7)) {
                    var preview = shape.preview(new Intent.Reconcile(), wanted);
                    assertThat(preview.end())
                            .as("%s to %d: %s", shape, wanted, preview.steps())
                            .isInstanceOf(Converged.class);
                }
            }
        }
    }

    @Test
    void automaticRepairConvergesWithQuorumAndReachableHosts() {
        for (var members : allShapes()) {
            // A running member is never replaced automatically, however long it is unhealthy.
            if (members.contains(Condition.UNKNOWN)
                    || members.contains(Condition.BEHIND)
                    || members.stream().filter(Condition::learner).count() > 1) {
                continue;
            }
            var shape = new Shape(members, 7, EtcdVersion.parse("3.6.18"));
            if (!shape.quorum()) {
                continue;
            }
            var preview = shape.preview(new Intent.Repair(), (int) shape.voters());
            if (members.stream().anyMatch(Condition::learner)
                    && !members.contains(Condition.WIPED)) {
                assertThat(preview.steps())
                        .as("%s", shape)
                        .noneMatch(proceed -> proceed.step() instanceof PromoteLearner);
            } else {
                assertThat(preview.end())
                        .as("%s: %s", shape, preview.steps())
                        .isInstanceOf(Converged.class);
            }
        }
    }

    private static List<Intent> intents(Shape shape) {
        var intents = new ArrayList<Intent>();
        intents.add(new Intent.Destroy(List.of()));
        intents.add(new Intent.Repair());
        intents.add(new Intent.MoveLeader(new MemberId(1), Optional.empty()));
        var hosts = new ArrayList<String>();
        for (int i = 1; i <= shape.members().size(); i++) {
            hosts.add("h" + i);
            if (firstOfItsKind(shape.members(), i - 1)) {
                intents.add(new Intent.Replace(new MemberId(i), Optional.empty()));
                intents.add(new Intent.Remove(new MemberId(i)));
                intents.add(new Intent.Stop(List.of("h" + i), false));
                intents.add(new Intent.Start(List.of("h" + i)));
            }
        }
        intents.add(new Intent.Restart(hosts, false));
        learner(shape).map(Intent.Promote::new).ifPresent(intents::add);
        return intents;
    }

    /// The first healthy member is the leader. If all are healthy, the last one represents the
    /// followers.
    private static boolean firstOfItsKind(List<Condition> members, int index) {
        var condition = members.get(index);
        return members.indexOf(condition) == index
                || (condition == Condition.HEALTHY && index == members.size() - 1);
    }

    private static Optional<MemberId> learner(Shape shape) {
        return shape.members().stream()
                .filter(Condition::learner)
                .findFirst()
                .map(condition -> new MemberId(shape.members().indexOf(condition) + 1));
    }

    /// Returns every multiset of conditions, since no rule depends on the order of members. A
    /// member lags only if the others have quorum.
    private static List<List<Condition>> allShapes() {
        var shapes = new ArrayList<List<Condition>>();
        for (int size = 1; size <= 7; size++) {
            extend(new ArrayList<>(), size, 0, shapes);
        }
        return shapes;
    }

    private static void extend(
            List<Condition> start, int size, int from, List<List<Condition>> into) {
        if (start.size() == size) {
            var members = List.copyOf(start);
            if (!members.contains(Condition.BEHIND)
                    || new Shape(members, 0, EtcdVersion.DEFAULT).quorum()) {
                into.add(members);
            }
            return;
        }
        for (int next = from; next < Condition.values().length; next++) {
            start.add(Condition.values()[next]);
            extend(start, size, next, into);
            start.removeLast();
        }
    }

    private static int walk(Shape shape, Intent intent, int wanted) {
        return walk(shape, shape.history(intent), intent, wanted);
    }

    private static int walk(Shape shape, ClusterHistory asking, Intent intent, int wanted) {
        var spec = shape.spec(wanted);
        var view = shape.view();
        var history = asking;
        var steps = 0;
        for (int round = 0; round < ROUNDS_MAX; round++) {
            var decision = new Planner().decide(spec, view, history, Shape.NOW);
            switch (decision) {
                case Proceed proceed -> {
                    check(shape, history, intent, view, proceed);
                    steps++;
                    history = remember(history, view, proceed.step());
                    view = StepSimulator.after(view, proceed.step());
                }
                case Wait _ -> {
                    var settled = StepSimulator.settled(view);
                    if (settled.equals(view)) {
                        return steps;
                    }
                    view = settled;
                }
                case Converged _ -> {
                    return steps;
                }
                case Refuse refuse -> {
                    checkRefusal(shape, intent, view, refuse);
                    return steps;
                }
            }
        }
        throw new AssertionError("%s, %s: did not finish".formatted(shape, intent));
    }

    private static void check(
            Shape shape, ClusterHistory history, Intent intent, ClusterView view, Proceed proceed) {
        var step = proceed.step();
        Supplier<String> what = () -> "%s, %s: %s".formatted(shape, intent, step);
        var voters = view.voters().size();
        var healthy = view.voters().stream().filter(PlannerInvariantsTest::serves).count();
        assertThat(proceed.reason()).as(what).isNotBlank();
        if (step.changesMembership()) {
            assertThat(view.membership().map(Membership::confirmed)).as(what).contains(true);
            assertThat(healthy).as(what).isGreaterThanOrEqualTo(voters / 2 + 1);
        }
        switch (step) {
            case RemoveMember remove -> checkRemoval(what, view, remove, voters, healthy);
            case PromoteLearner promote -> {
                var learner = view.member(promote.id()).orElseThrow();
                assertThat(learner.member().learner()).as(what).isTrue();
                assertThat(learner.caughtUp(view.appliedIndexMax())).as(what).isTrue();
                assertThat(healthy + 1).as(what).isGreaterThanOrEqualTo((voters + 1) / 2 + 1);
                if (!intent.equals(new Intent.Promote(promote.id()))) {
                    assertThat(history.joins())
                            .as(what)
                            .anyMatch(join -> join.id().equals(Optional.of(promote.id())));
                }
            }
            case AddLearner add -> {
                assertThat(view.learners()).as(what).isEmpty();
                var host = view.host(add.host()).orElseThrow();
                assertThat(host.vacant()).as(what).isTrue();
                if (shape.version().minor() == 4 && voters > 1) {
                    assertThat(healthy).as(what).isEqualTo(voters);
                }
            }
            case StopMember stop -> {
                if (!(intent instanceof Intent.Destroy)) {
                    checkStop(what, view, stop, voters, healthy);
                }
            }
            case StartMember start -> checkStart(what, view, start);
            case PlanStep.PrepareHost permit ->
                    assertThat(view.host(permit.host()).orElseThrow().vacant()).as(what).isTrue();
            case PlanStep.QuarantineData quarantine -> {
                var host = view.host(quarantine.host()).orElseThrow();
                assertThat(host.running()).as(what).isFalse();
                if (!(intent instanceof Intent.Destroy)) {
                    assertThat(memberOn(view, host)).as(what).isEmpty();
                }
            }
            case PlanStep.SetDowngrade _ -> assertThat(healthy).as(what).isEqualTo(voters);
            case PlanStep.MoveLeader move ->
                    assertThat(serves(view.member(move.to()).orElseThrow())).as(what).isTrue();
            case PlanStep.RecordMemberId latch ->
                    assertThat(view.member(latch.id())).as(what).isPresent();
            case PlanStep.CompareData _ -> assertThat(healthy).as(what).isGreaterThan(voters / 2);
            case PlanStep.DatabaseStep _ -> assertThat(healthy).as(what).isEqualTo(voters);
            case PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.CertificateStep _ ->
                    throw new AssertionError(what.get() + " outside a restore");
        }
    }

    private static void checkRemoval(
            Supplier<String> what,
            ClusterView view,
            RemoveMember remove,
            long voters,
            long healthy) {
        var target = view.member(remove.id()).orElseThrow();
        if (target.member().learner()) {
            return;
        }
        assertThat(view.learners()).as(what).isEmpty();
        var left = healthy - (serves(target) ? 1 : 0);
        assertThat(left).as(what).isGreaterThanOrEqualTo((voters - 1) / 2 + 1);
        assertThat(view.leader().map(leader -> leader.member().id()))
                .as(what)
                .isNotEqualTo(Optional.of(remove.id()));
    }

    /// Quorum may depend on a running member even if it is unresponsive.
    private static void checkStop(
            Supplier<String> what, ClusterView view, StopMember stop, long voters, long healthy) {
        var member = memberOn(view, view.host(stop.host()).orElseThrow());
        if (member.filter(seen -> !seen.member().learner()).isPresent()) {
            var left = healthy - (serves(member.get()) ? 1 : 0);
            assertThat(left).as(what).isGreaterThanOrEqualTo(voters / 2 + 1);
        }
    }

    private static void checkStart(Supplier<String> what, ClusterView view, StartMember start) {
        var host = view.host(start.host()).orElseThrow();
        assertThat(host.reachable()).as(what).isTrue();
        assertThat(start.mode()).as(what).isNotInstanceOf(StartMode.Bootstrap.class);
        if (host.data() == Data.PRESENT) {
            assertThat(host.dataOwner().map(DataOwner::ours)).as(what).contains(true);
            return;
        }
        assertThat(host.dataOwner().map(DataOwner::stage)).as(what).contains(Stage.PERMITTED);
        assertThat(memberOn(view, host).map(seen -> seen.member().learner()))
                .as(what)
                .contains(true);
        assertThat(start.mode()).as(what).isInstanceOf(StartMode.Join.class);
    }

    /// Checks that every intact member was started before the refusal, which is always safe.
    private static void checkRefusal(Shape shape, Intent intent, ClusterView view, Refuse refuse) {
        Supplier<String> what = () -> "%s, %s: %s".formatted(shape, intent, refuse);
        assertThat(refuse.problem()).as(what).isNotBlank();
        assertThat(refuse.remedy().text()).as(what).contains("quorate ");
        if (intent instanceof Intent.Reconcile || intent instanceof Intent.Repair) {
            assertThat(view.members().stream().filter(seen -> seen.state() == State.CRASHED))
                    .as(what)
                    .isEmpty();
        }
    }

    private static Optional<MemberView> memberOn(ClusterView view, HostView host) {
        return view.members().stream()
                .filter(seen -> seen.member().peerUrls().contains(host.spec().peerUrl()))
                .filter(seen ->
                        host.dataOwner()
                                .flatMap(DataOwner::id)
                                .map(seen.member().id()::equals)
                                .orElse(true))
                .findFirst();
    }

    /// Computes health independently of [MemberView#healthy()].
    private static boolean serves(MemberView seen) {
        return seen.host()
                .filter(HostView::reachable)
                .filter(HostView::running)
                .filter(at -> at.data() == Data.PRESENT)
                .flatMap(HostView::answered)
                .filter(said -> said.linearizable())
                .isPresent();
    }

    private static ClusterHistory remember(
            ClusterHistory history, ClusterView view, PlanStep step) {
        if (step.comparesLeader()) {
            return new ClusterHistory(
                    history.open().map(open -> open.withDone(List.of(step))),
                    history.joins(),
                    history.appliedIndexes(),
                    history.namesUsed(),
                    history.incarnation(),
                    history.remediation());
        }
        if (step instanceof AddLearner add) {
            var joins = new ArrayList<>(history.joins());
            joins.add(
                    new Join(
                            add.host(),
                            add.member(),
                            add.peerUrl(),
                            Optional.of(StepSimulator.projectedId(view))));
            return new ClusterHistory(
                    history.open(),
                    joins,
                    history.appliedIndexes(),
                    history.namesUsed() + 1,
                    history.incarnation(),
                    history.remediation());
        }
        if (step instanceof RemoveMember remove) {
            return new ClusterHistory(
                    history.open(),
                    history.joins(),
                    history.appliedIndexes(),
                    history.namesUsed(),
                    history.incarnation(),
                    history.remediation().without(remove.id()));
        }
        if (step instanceof StartMember start) {
            var open = history.open().orElseThrow();
            var starts = new HashMap<>(open.starts());
            starts.merge(start.host(), 1, Integer::sum);
            return new ClusterHistory(
                    Optional.of(
                            new OpenOperation(
                                            open.id(),
                                            open.intent(),
                                            open.openedAt(),
                                            open.lastEffectAt(),
                                            starts)
                                    .withDone(open.done())),
                    history.joins(),
                    history.appliedIndexes(),
                    history.namesUsed(),
                    history.incarnation(),
                    history.remediation());
        }
        return history;
    }
}

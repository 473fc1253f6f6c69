package dev.quorate.manager.plan.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep.InstallRestoredData;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PrepareHostForRestore;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.Shape.Condition;
import dev.quorate.manager.plan.preview.StepSimulator;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/// Bootstraps new and restored clusters from every combination of host states that an earlier
/// attempt can leave. Checks the invariants of [PlannerInvariantsTest], and that every step uses
/// this attempt's cluster token.
class BootstrapInvariantsTest {
    private static final Incarnation RUN = new Incarnation("run-1");

    /// The token of an earlier cluster with the same name.
    private static final Incarnation EARLIER = new Incarnation("run-0");

    private static final int ROUNDS_MAX = 40;
    private static final ProbeResult SILENT = new ProbeResult.NoResponse("no response");

    /// The possible states of a host.
    private enum Place {
        VACANT,
        PERMITTED,
        /// The member exited before it could write any data.
        NEVER_BEGAN,
        STOPPED,
        RUNNING,
        JOINED,
        FIRST_DATA_LOST,
        JOINED_DATA_LOST,
        FOREIGN,
        UNSEEN;

        boolean empty() {
            return compareTo(NEVER_BEGAN) <= 0;
        }

        boolean obstacle() {
            return compareTo(FIRST_DATA_LOST) >= 0;
        }
    }

    /// Returns whether the bootstrap cannot finish. IDs are recorded only after all members are
    /// healthy, so an empty host next to a joined one has lost its data.
    private static boolean hopeless(List<Place> places) {
        return places.stream().anyMatch(Place::obstacle)
                || (places.contains(Place.JOINED) && places.stream().anyMatch(Place::empty));
    }

    @Test
    void everyBootstrapCompletesOrIsRefusedWithoutChanges() {
        var steps = 0;
        for (var size : List.of(1, 3, 5)) {
            var placements =
                    IntStream.rangeClosed(1, size)
                            .mapToObj(i -> new Placement("h" + i, "c-" + i))
                            .toList();
            for (var places : places(size)) {
                steps += walk(places, new Intent.Create(RUN, placements), Stage.PERMITTED);
                steps += walk(places, new Intent.Restore(RUN, placements), Stage.PLACED);
            }
        }
        assertThat(steps).isGreaterThan(3_000);
    }

    /// Returns every multiset of host states. No rule depends on the order of hosts.
    private static List<List<Place>> places(int size) {
        if (size == 0) {
            return List.of(List.of());
        }
        var all = new ArrayList<List<Place>>();
        for (var start : places(size - 1)) {
            for (var next : Place.values()) {
                if (start.isEmpty() || next.compareTo(start.getLast()) >= 0) {
                    var longer = new ArrayList<>(start);
                    longer.add(next);
                    all.add(longer);
                }
            }
        }
        return all;
    }

    private static int walk(List<Place> places, Intent intent, Stage permitted) {
        var healthy = Collections.nCopies(places.size(), Condition.HEALTHY);
        var spec = new Shape(healthy, 0, EtcdVersion.parse("3.6.18")).spec(places.size());
        var open = new OpenOperation("op-1", intent, Shape.NOW, Shape.NOW, Map.of());
        var history = new ClusterHistory(Optional.of(open), List.of(), Map.of(), 0, EARLIER);
        var hosts = new ArrayList<HostView>();
        for (int i = 1; i <= places.size(); i++) {
            hosts.add(host(i, places.get(i - 1), permitted));
        }
        var view = new ClusterView(Shape.NOW, Optional.empty(), hosts);
        var hopeless = hopeless(places);
        for (int steps = 0, round = 0; round < ROUNDS_MAX; round++) {
            var decision = new Planner().decide(spec, view, history, Shape.NOW);
            var what = "%s, %s: %s".formatted(places, intent, decision);
            switch (decision) {
                case Proceed proceed -> {
                    assertThat(hopeless).as(what).isFalse();
                    check(what, view, proceed.step(), permitted);
                    steps++;
                    view = StepSimulator.after(view, proceed.step());
                }
                case Wait _ -> {
                    assertThat(view.hosts()).as(what).allMatch(HostView::running);
                    view = StepSimulator.settled(view);
                }
                case Converged _ -> {
                    assertThat(hopeless).as(what).isFalse();
                    return steps;
                }
                case Refuse refuse -> {
                    assertThat(hopeless).as(what).isTrue();
                    assertThat(refuse.remedy().text()).as(what).isNotBlank();
                    return steps;
                }
            }
        }
        throw new AssertionError("%s, %s: did not finish".formatted(places, intent));
    }

    private static void check(String what, ClusterView view, PlanStep step, Stage permitted) {
        switch (step) {
            case PrepareHost permit -> checkPermit(what, view, permit.host(), permit.incarnation());
            case PrepareHostForRestore permit ->
                    checkPermit(what, view, permit.host(), permit.incarnation());
            case InstallRestoredData place -> {
                var at = view.host(place.host()).orElseThrow();
                assertThat(place.incarnation()).as(what).isEqualTo(RUN);
                assertThat(permitted).as(what).isEqualTo(Stage.PLACED);
                assertThat(at.dataOwner().map(DataOwner::stage)).as(what).contains(Stage.PLACED);
                assertThat(at.data()).as(what).isEqualTo(Data.NONE);
            }
            case StartMember start -> {
                var at = view.host(start.host()).orElseThrow();
                assertThat(view.hosts()).as(what).allMatch(each -> each.dataOwner().isPresent());
                assertThat(at.running()).as(what).isFalse();
                if (at.data() == Data.PRESENT) {
                    assertThat(start.mode()).as(what).isInstanceOf(StartMode.Resume.class);
                } else {
                    assertThat(start.mode())
                            .as(what)
                            .isInstanceOfSatisfying(
                                    StartMode.Bootstrap.class,
                                    first -> assertThat(first.incarnation()).isEqualTo(RUN));
                    assertThat(at.dataOwner().map(DataOwner::stage))
                            .as(what)
                            .contains(Stage.PERMITTED);
                }
            }
            case RecordMemberId latch ->
                    assertThat(view.host(latch.host()).flatMap(HostView::answered))
                            .as(what)
                            .map(Answered::member)
                            .contains(latch.id());
            case PlanStep.AddLearner _,
                    PlanStep.DatabaseStep _,
                    PlanStep.PromoteLearner _,
                    PlanStep.RemoveMember _,
                    PlanStep.StopMember _,
                    PlanStep.SetDowngrade _,
                    PlanStep.MoveLeader _,
                    PlanStep.CertificateStep _,
                    PlanStep.QuarantineData _ ->
                    throw new AssertionError(what + " during bootstrap");
        }
    }

    private static void checkPermit(
            String what, ClusterView view, String host, Incarnation incarnation) {
        var at = view.host(host).orElseThrow();
        assertThat(incarnation).as(what).isEqualTo(RUN);
        assertThat(at.data()).as(what).isEqualTo(Data.NONE);
        assertThat(at.running()).as(what).isFalse();
        assertThat(
                        at.dataOwner().isEmpty()
                                || at.exitCause().map(ExitCause::beforeData).orElse(false))
                .as(what)
                .isTrue();
    }

    private static HostView host(int i, Place place, Stage permitted) {
        return switch (place) {
            case VACANT -> Shape.vacant(i);
            case PERMITTED -> host(i, own(i, permitted), Data.NONE, false);
            case NEVER_BEGAN ->
                    host(i, own(i, Stage.STARTED), Data.NONE, false)
                            .withExitCause(new ExitCause(false, true, "port taken"));
            case STOPPED -> host(i, own(i, Stage.STARTED), Data.PRESENT, false);
            case RUNNING -> host(i, own(i, Stage.STARTED), Data.PRESENT, true);
            case JOINED -> host(i, own(i, Stage.JOINED), Data.PRESENT, true);
            case FIRST_DATA_LOST -> host(i, own(i, Stage.STARTED), Data.NONE, false);
            case JOINED_DATA_LOST -> host(i, own(i, Stage.JOINED), Data.NONE, false);
            case FOREIGN -> {
                var other =
                        new DataOwner(false, "x", EARLIER, "x-1", Optional.empty(), Stage.JOINED);
                yield host(i, other, Data.PRESENT, false);
            }
            case UNSEEN ->
                    new HostView(
                            Shape.host(i),
                            false,
                            Optional.empty(),
                            Optional.empty(),
                            Data.NONE,
                            Optional.empty(),
                            SILENT);
        };
    }

    private static DataOwner own(int i, Stage stage) {
        var id = stage == Stage.JOINED ? Optional.of(new MemberId(i)) : Optional.<MemberId>empty();
        return new DataOwner(true, "member c-" + i, RUN, "c-" + i, id, stage);
    }

    private static HostView host(int i, DataOwner dataOwner, Data data, boolean runs) {
        return new HostView(
                Shape.host(i),
                true,
                Optional.of(dataOwner),
                runs ? Optional.of(Shape.NOW) : Optional.empty(),
                data,
                Optional.empty(),
                SILENT);
    }
}

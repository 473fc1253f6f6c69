package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.steps;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.Shape.Condition;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.plan.preview.StepSimulator;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests the bootstrap of new and restored clusters.
class BootstrapPlannerTest {
    private static final List<Placement> PLACEMENTS =
            List.of(
                    new Placement("h1", "c-1"),
                    new Placement("h2", "c-2"),
                    new Placement("h3", "c-3"));
    private static final Intent CREATE = new Intent.Create(new Incarnation("run-1"), PLACEMENTS);
    private static final Intent RESTORE = new Intent.Restore(new Incarnation("run-1"), PLACEMENTS);
    private static final Shape SPEC =
            Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.HEALTHY);

    private static ClusterHistory asking(Intent intent) {
        return asking(intent, Map.of());
    }

    private static ClusterHistory asking(Intent intent, Map<String, Integer> starts) {
        return new ClusterHistory(
                Optional.of(new OpenOperation("op-1", intent, Shape.NOW, Shape.NOW, starts)),
                List.of(),
                Map.of(),
                0,
                new Incarnation("run-1"));
    }

    private static ClusterView view(HostView... hosts) {
        return new ClusterView(Shape.NOW, Optional.empty(), List.of(hosts));
    }

    private static ClusterView empty() {
        return view(Shape.vacant(1), Shape.vacant(2), Shape.vacant(3));
    }

    private static HostView host(int i, Stage stage, Data data, Optional<ExitCause> trouble) {
        return host(
                i,
                new DataOwner(
                        true,
                        "member c-" + i,
                        new Incarnation("run-1"),
                        "c-" + i,
                        Optional.empty(),
                        stage),
                data,
                trouble);
    }

    private static HostView host(
            int i, DataOwner dataOwner, Data data, Optional<ExitCause> trouble) {
        return new HostView(
                Shape.host(i),
                true,
                Optional.of(dataOwner),
                Optional.<Instant>empty(),
                data,
                trouble,
                new NoResponse("nothing runs"));
    }

    private static Decision decide(Intent intent, ClusterView view) {
        return new Planner().decide(SPEC.spec(3), view, asking(intent), Shape.NOW);
    }

    @Test
    void preparesAllHostsBeforeStartingAnyMember() {
        var preview = PlanPreview.of(SPEC.spec(3), empty(), asking(CREATE), Shape.NOW);

        assertThat(steps(preview))
                .containsExactly(
                        "PrepareHost",
                        "PrepareHost",
                        "PrepareHost",
                        "StartMember",
                        "StartMember",
                        "StartMember",
                        "RecordMemberId",
                        "RecordMemberId",
                        "RecordMemberId");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void usesClusterStateNewOnlyForFirstStart() {
        var preview = PlanPreview.of(SPEC.spec(3), empty(), asking(CREATE), Shape.NOW);

        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof StartMember)
                .extracting(proceed -> ((StartMember) proceed.step()).mode())
                .allSatisfy(mode -> assertThat(mode).isInstanceOf(StartMode.Bootstrap.class));
    }

    @Test
    void resumesMemberThatAlreadyHasData() {
        var one = host(1, Stage.STARTED, Data.PRESENT, Optional.empty());
        var two = host(2, Stage.PERMITTED, Data.NONE, Optional.empty());
        var three = host(3, Stage.PERMITTED, Data.NONE, Optional.empty());

        assertThat(decide(CREATE, view(one, two, three)))
                .isInstanceOfSatisfying(
                        Proceed.class,
                        proceed ->
                                assertThat(((StartMember) proceed.step()).mode())
                                        .isInstanceOf(StartMode.Resume.class));
    }

    @Test
    void refusesHostWithMemberOfAnotherCluster() {
        var other =
                new DataOwner(
                        false,
                        "member x-1 of cluster x",
                        new Incarnation("r"),
                        "x-1",
                        Optional.empty(),
                        Stage.JOINED);
        var occupied = host(2, other, Data.PRESENT, Optional.empty());

        var decision = decide(CREATE, view(Shape.vacant(1), occupied, Shape.vacant(3)));

        assertThat(((Refuse) decision).code()).isEqualTo(ErrorCode.HOST_OCCUPIED);
        assertThat(((Refuse) decision).problem()).contains("member x-1 of cluster x");
        assertThat(((Refuse) decision).remedy().text())
                .endsWith("quorate cluster create -c c -f FILE");
    }

    @Test
    void refusesDataWithoutMemberRecord() {
        var found =
                new HostView(
                        Shape.host(1),
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        Data.PRESENT,
                        Optional.empty(),
                        new NoResponse("nothing runs"));

        assertThat(((Refuse) decide(CREATE, view(found, Shape.vacant(2), Shape.vacant(3)))).code())
                .isEqualTo(ErrorCode.HOST_OCCUPIED);
    }

    @Test
    void refusesDataOfEarlierIncarnation() {
        var earlier =
                new DataOwner(
                        true,
                        "member c-1",
                        new Incarnation("run-0"),
                        "c-1",
                        Optional.empty(),
                        Stage.JOINED);
        var old = host(1, earlier, Data.PRESENT, Optional.empty());

        assertThat(((Refuse) decide(CREATE, view(old, Shape.vacant(2), Shape.vacant(3)))).code())
                .isEqualTo(ErrorCode.HOST_OCCUPIED);
    }

    @Test
    void refusesToRestartMemberWhoseInitialDataIsMissing() {
        var lost = host(1, Stage.STARTED, Data.NONE, Optional.empty());
        var two = host(2, Stage.STARTED, Data.PRESENT, Optional.empty());
        var three = host(3, Stage.STARTED, Data.PRESENT, Optional.empty());

        assertThat(((Refuse) decide(CREATE, view(lost, two, three))).code())
                .isEqualTo(ErrorCode.DATA_LOST);
    }

    /// A restore stays open until it is verified, and clients may have written in the meantime.
    /// Restoring old data under the same ID would lose those writes.
    @Test
    void neverReinitializesMemberThatHasServedClients() {
        var lost = host(1, Stage.JOINED, Data.NONE, Optional.empty());
        var two = host(2, Stage.JOINED, Data.PRESENT, Optional.empty());
        var three = host(3, Stage.JOINED, Data.PRESENT, Optional.empty());

        for (var intent : List.of(RESTORE, CREATE)) {
            for (var gone : List.of(lost, Shape.vacant(1))) {
                assertThat(decide(intent, view(gone, two, three)))
                        .isInstanceOfSatisfying(
                                Refuse.class,
                                refuse -> assertThat(refuse.code()).isEqualTo(ErrorCode.DATA_LOST));
            }
        }
    }

    @Test
    void preparesHostAgainIfMemberExitedBeforeOpeningData() {
        var refused =
                host(
                        1,
                        Stage.STARTED,
                        Data.NONE,
                        Optional.of(new ExitCause(false, true, "port taken: address in use")));
        var two = host(2, Stage.PERMITTED, Data.NONE, Optional.empty());
        var three = host(3, Stage.PERMITTED, Data.NONE, Optional.empty());

        assertThat(decide(CREATE, view(refused, two, three)))
                .isInstanceOfSatisfying(
                        Proceed.class,
                        proceed -> assertThat(proceed.step()).isInstanceOf(PrepareHost.class));

        var startedThrice =
                new Planner()
                        .decide(
                                SPEC.spec(3),
                                view(refused, two, three),
                                asking(CREATE, Map.of(refused.spec().name(), 3)),
                                Shape.NOW);

        assertThat(startedThrice)
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refuse -> assertThat(refuse.problem()).contains("port taken"));
    }

    @Test
    void refusesHostThatCannotBeInspectedAndReportsCause() {
        var why = "/data/3.quorate.json: permission denied";
        var unseen =
                new HostView(
                        Shape.host(3),
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        Data.UNREADABLE,
                        Optional.of(new ExitCause(false, false, why)),
                        new NoResponse("no route"));

        for (var intent : List.of(CREATE, new Intent.Destroy(List.of()))) {
            var refusal = (Refuse) decide(intent, view(Shape.vacant(1), Shape.vacant(2), unseen));

            assertThat(refusal.code()).isEqualTo(ErrorCode.HOST_UNREACHABLE);
            assertThat(refusal.problem()).contains("h3", why);
            assertThat(refusal.remedy().text()).contains("/data/3 ");
        }
    }

    @Test
    void namesUnhealthyMemberOnTimeout() {
        var view = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.BEHIND).view();
        var later = Shape.NOW.plus(PlanContext.TIMEOUT);

        assertThat(new Planner().decide(SPEC.spec(3), view, asking(CREATE), later))
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refuse -> {
                            assertThat(refuse.code()).isEqualTo(ErrorCode.TIMED_OUT);
                            assertThat(refuse.remedy().text())
                                    .contains("quorate member logs c-3 -c c");
                        });
    }

    @Test
    void allowsAMinuteMoreForEachGibibyteThatAMemberLoads() {
        ClusterView small = Shape.of(Condition.HEALTHY, Condition.HEALTHY, Condition.BEHIND).view();
        var files = new DataFiles(Map.of("snap/db", new DataFiles.Version(8L << 30, "1")));
        var large =
                new HostView.Diagnostics(
                        OptionalLong.empty(),
                        "",
                        List.of(),
                        OptionalLong.empty(),
                        false,
                        0,
                        Optional.empty(),
                        List.of(),
                        files,
                        Optional.empty());
        List<HostView> hosts =
                small.hosts().stream()
                        .map(host ->
                                new HostView(
                                        host.spec(),
                                        true,
                                        host.dataOwner(),
                                        host.runningSince(),
                                        host.data(),
                                        host.exitCause(),
                                        host.probe(),
                                        large))
                        .toList();
        var view = new ClusterView(small.at(), small.membership(), hosts);
        Instant deadline = Shape.NOW.plus(Duration.ofMinutes(9));

        assertThat(
                        new Planner()
                                .decide(
                                        SPEC.spec(3),
                                        view,
                                        asking(RESTORE),
                                        deadline.minusSeconds(1)))
                .isInstanceOf(Decision.Wait.class);
        assertThat(new Planner().decide(SPEC.spec(3), view, asking(RESTORE), deadline))
                .isInstanceOfSatisfying(
                        Refuse.class, refuse -> assertThat(refuse.problem()).contains("after 9m"));
    }

    @Test
    void installsRestoredDataOnAllHostsBeforeStartingAnyMember() {
        var preview = PlanPreview.of(SPEC.spec(3), empty(), asking(RESTORE), Shape.NOW);

        assertThat(steps(preview))
                .containsExactly(
                        "PrepareHostForRestore",
                        "PrepareHostForRestore",
                        "PrepareHostForRestore",
                        "InstallRestoredData",
                        "InstallRestoredData",
                        "InstallRestoredData",
                        "StartMember",
                        "StartMember",
                        "StartMember",
                        "RecordMemberId",
                        "RecordMemberId",
                        "RecordMemberId");
    }

    @Test
    void neverUsesClusterStateNewForRestoredData() {
        var preview = PlanPreview.of(SPEC.spec(3), empty(), asking(RESTORE), Shape.NOW);

        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof StartMember)
                .extracting(proceed -> ((StartMember) proceed.step()).mode())
                .allSatisfy(mode -> assertThat(mode).isInstanceOf(StartMode.Resume.class));
    }

    @Test
    void resumesAfterInterruptionAtAnyStep() {
        var whole = PlanPreview.of(SPEC.spec(3), empty(), asking(CREATE), Shape.NOW);
        var seen = empty();
        var done = new ArrayList<PlanStep>();
        for (var proceed : whole.steps()) {
            var rest = PlanPreview.of(SPEC.spec(3), seen, asking(CREATE), Shape.NOW);

            assertThat(rest.steps()).hasSize(whole.steps().size() - done.size());
            assertThat(rest.end()).isInstanceOf(Converged.class);

            seen = StepSimulator.after(seen, proceed.step());
            if (seen.hosts().stream().allMatch(HostView::running)) {
                seen = StepSimulator.settled(seen);
            }
            done.add(proceed.step());
        }
    }
}

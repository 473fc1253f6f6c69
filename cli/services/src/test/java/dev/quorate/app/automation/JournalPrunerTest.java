package dev.quorate.app.automation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.JournalSummary;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalCheckpoint;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests that pruning bounds a journal without changing what is derived from it.
class JournalPrunerTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final int DUE = JournalPruner.KEPT + JournalPruner.BATCH_MIN + 1;
    private static final Intent REPAIR = new Intent.Repair();

    @TempDir private Path stateRoot;

    private StoredClusterState state;
    private Journal journal;

    /// Every operation that was written, as a journal without pruning would have it.
    private final List<Operation> all = new ArrayList<>();

    private long epoch;
    private int lastMember = 3;

    @BeforeEach
    void createCluster() throws IOException {
        state = ManagerState.open(stateRoot).newCluster("c");
        journal = state.journal();
        var steps = new ArrayList<PlanStep>();
        for (var i = 1; i <= 3; i++) {
            steps.add(new StartMember("h" + i, "c-" + i, new StartMode.Resume()));
            steps.add(new RecordMemberId("h" + i, "c-" + i, new MemberId(i), 7));
        }
        run(new Intent.Create(new Incarnation("first"), List.of()), steps.toArray(PlanStep[]::new));
    }

    @Test
    void plannerAndMetricsSeeTheSameHistoryAfterPruning() throws IOException {
        for (var round = 0; round < 2; round++) {
            replaceLastMember();
            run(REPAIR, new StartMember("h1", "c-1", new StartMode.Resume()));
            run(new Intent.Stop(List.of("h2"), false), new StopMember("h2", "c-2"));
            run(
                    REPAIR,
                    new AddLearner("h4", "c-" + (20 + round), "https://h4"),
                    new PrepareHost(
                            "h4",
                            "c-20",
                            new Incarnation("first"),
                            Optional.of(new MemberId(20 + round))));
            for (var i = 0; i < DUE; i++) {
                run(REPAIR);
            }
            prune();
        }
        replaceLastMember();

        var pruned = journal.operations();
        assertThat(pruned).hasSizeLessThan(JournalPruner.KEPT + 10);
        assertThat(pruned).extracting(Operation::kind).contains("create", "stop", "prune");
        assertThat(JournalSummary.of(pruned))
                .usingRecursiveComparison()
                .ignoringFields("numbersAskedFor", "initialNumberMax")
                .isEqualTo(JournalSummary.of(all));
        assertThat(JournalSummary.of(pruned).toJson()).contains("\"namesUsed\":21");
        assertThat(JournalCheckpoint.totals(pruned)).isEqualTo(JournalCheckpoint.totals(all));
    }

    @Test
    void repeatedReplacementsDoNotGrowTheCheckpoint() throws IOException {
        var sizes = new ArrayList<Integer>();
        for (var round = 0; round < 2; round++) {
            for (var i = 0; i < DUE; i++) {
                replaceLastMember();
            }
            prune();
            sizes.add(JournalSummary.of(journal.operations()).toJson().length());
        }

        assertThat(sizes.getLast()).isEqualTo(sizes.getFirst());
        assertThat(journal.operations()).hasSizeLessThan(JournalPruner.KEPT + 10);
    }

    @Test
    void prunesNothingDuringAnOperationOrBeforeItIsResumed() throws IOException {
        for (var i = 0; i < DUE; i++) {
            run(REPAIR);
        }
        try (var lock = state.locks().take(Role.OPERATION, "member replace", "ops")) {
            assertThatThrownBy(this::prune).isInstanceOf(OperatorException.class);
            journal.begin(
                    journal.nextId(REPAIR, NOW),
                    REPAIR,
                    Optional.empty(),
                    "ops",
                    "repair",
                    lock.epoch(),
                    NOW);
        }

        prune();

        assertThat(journal.operations()).hasSize(all.size() + 1).containsAll(all);
    }

    private void prune() throws IOException {
        JournalPruner.prune(state, NOW);
        epoch = 0;
    }

    private void replaceLastMember() throws IOException {
        var old = lastMember;
        lastMember = Math.max(1000, old + 1);
        var id = new MemberId(lastMember);
        run(
                REPAIR,
                new RemoveMember(new MemberId(old), "c-3"),
                new AddLearner("h3", "c-3", "https://h3"),
                new PrepareHost("h3", "c-3", new Incarnation("first"), Optional.of(id)),
                new PromoteLearner(id, "c-3"));
    }

    private void run(Intent intent, PlanStep... steps) throws IOException {
        if (epoch == 0) {
            try (var lock = state.locks().take(Role.OPERATION, "test", "ops")) {
                epoch = lock.epoch();
            }
        }
        var writer =
                journal.begin(
                        journal.nextId(intent, NOW),
                        intent,
                        Optional.of(3).filter(_ -> all.isEmpty()),
                        "ops",
                        "test",
                        epoch,
                        NOW);
        for (var step : steps) {
            writer.intent(step, "", NOW);
            writer.done(step, Map.of(StepExecutor.VERSION, "3.6.18"), NOW);
        }
        writer.close("done", NOW.plusSeconds(1));
        all.add(new Operation(writer.id(), writer.written()));
    }
}

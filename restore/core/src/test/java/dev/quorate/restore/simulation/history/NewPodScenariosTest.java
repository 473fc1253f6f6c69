package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.BranchSelector;
import dev.quorate.backup.history.HistoryFindings.BranchSummary;
import dev.quorate.backup.history.LiveContent;
import dev.quorate.backup.history.UnrecordedForks;
import dev.quorate.restore.simulation.history.Node.Writer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests a pod that starts without a state, after a compaction has removed every revision that the
/// store knows.
@Tag("simulation")
class NewPodScenariosTest {
    @TempDir private Path directory;
    private HistoryWorld world;
    private OwnDataInvariants invariants;
    private Node production;

    @BeforeEach
    void adopt() throws Exception {
        world = new HistoryWorld(directory, 1, false, store -> store);
        invariants = new OwnDataInvariants(world);
        production = world.addProduction();
    }

    @AfterEach
    void close() throws IOException {
        world.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void historyIsLostDuringAForkOnlyIfNoBranchIsContinued(boolean emptied) throws Exception {
        production.writer = Writer.COMMAND;
        production.protect();
        Node clone = production.copy(0);
        production.write(4);
        production.protect();
        clone.write(6);
        clone.protect();
        world.pass(Duration.ofHours(1));
        clone.replacePod(10);
        world.pass(Duration.ofHours(1));

        if (emptied) {
            production.etcd.data = world.emptyHistory();
        }
        production.loseState();
        production.write(3);
        production.compact();

        assertThat(production.revision()).isLessThan(clone.revision());
        assertThat(production.backUp().lostHistory()).isEqualTo(emptied);
    }

    /// A clone that is ahead contradicts the new pod's snapshot, as the time before a rollback
    /// does. A clone that is behind cannot be compared with it.
    @ParameterizedTest
    @CsvSource({"DAEMON, 3", "DAEMON, 20", "COMMAND, 3", "COMMAND, 20"})
    void printedChoiceAfterAForkRestoresTheRealCluster(Writer writer, int writesOfClone)
            throws Exception {
        production.writer = writer;
        production.protect();
        production.stopDaemon();
        Node clone = production.copy(0);
        production.write(4);
        clone.write(writesOfClone);
        clone.protect();
        production.protect();
        assertThat(production.findings().branches()).hasSize(2);
        world.stop(clone);

        production.replacePod(5);

        invariants.check(production);
        assertThat(production.findings().branches())
                .hasSize(3)
                .filteredOn(BranchSummary::own)
                .singleElement()
                .returns(true, BranchSummary::unconfirmed);
        assertThatThrownBy(() -> Restores.elsewhere(world, world.primary, Optional.empty()))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.HISTORY_FORKED));

        new Operator(world).followAdvice(production);
        production.replacePod(5);

        assertThat(world.hasSeveralWriters()).isFalse();
        invariants.check(production);
    }

    @Test
    void daemonDoesNotTakeTheCompactedChangesOfACloneForItsOwn() throws Exception {
        production.write(2);
        production.protect();
        production.stopDaemon();
        Node clone = production.copy(0);
        clone.write(4);
        clone.protect();
        world.stop(clone);
        production.write(9);
        production.compact();

        production.protect();

        assertThat(production.findings().branches()).hasSize(2);
        invariants.check(production);
    }

    @Test
    void abandonedCloneWhoseLastWriteHasSurvivedStaysOutOfTheChosenBranch() throws Exception {
        production.protect();
        Node clone = production.copy(0);
        for (int round = 0; round < 2; round++) {
            for (Node node : List.of(production, clone)) {
                node.write(3);
                node.protect();
            }
        }
        world.choose(production.lineage().orElseThrow());
        production.stopDaemon();
        // The last archived revision puts a value.
        clone.writeWithLie();
        clone.etcd.lies.clear();
        clone.archive();
        clone.loseState();
        clone.write(1);
        clone.compact();

        clone.protect();

        assertThat(clone.lineage()).isNotEqualTo(production.lineage());
    }

    @Test
    void keepsTheAbandonedPastRestorableByItsLineage() throws Exception {
        LineageId past = production.lineage().orElseThrow();
        Node second = production.secondManager();
        second.write(3);
        second.backUp();
        production.write(30);
        production.compact();
        world.choose(production.backUp().lineage());
        var stored = world.stored(world.primary);
        var search =
                new UnrecordedForks(
                        world.repository().log(world.key.verifyingKey()), () -> world.scratch);
        var selector =
                new BranchSelector(stored, search, LiveContent.UNAVAILABLE, Optional.empty());

        var selected = selector.selectHaving(past);

        assertThat(selected.history().window().find(past, 5)).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void onlyWriterStaysInItsLineage(Writer writer) throws Exception {
        production.writer = writer;

        for (int day = 0; day < 2; day++) {
            production.replacePod(5);
            production.write(5);
            production.compact();
            production.protect();
        }

        invariants.check(production);
        assertThat(world.stored(world.primary).lineages().manifests()).hasSize(1);
    }
}

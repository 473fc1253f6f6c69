package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.simulation.history.Node.Writer;
import dev.quorate.restore.simulation.history.Restores.Restored;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// Plays one seed of random actions and faults, and compares restores with the model's histories.
///
/// - Every restore is refused, or is a state of one history. Only a lie may differ, and only if no
///   snapshot was compared while it was live.
/// - While a minority serves, `--latest` is a state of the real cluster.
/// - Once the daemons have settled, `--latest` on each node is the data of that node.
/// - Without faults, nothing is refused, and everything up to the last snapshot is confirmed.
/// - [OwnDataInvariants] hold for each new pod, whenever the [Operator] reads a status, and after
///   the operator has followed its advice.
final class HistorySimulation {
    private static final int STEPS = 36;
    private static final int NODES_MAX = 3;
    private static final int SAMPLES_PER_RANGE = 2;

    enum Action {
        WRITE(8, false),
        ARCHIVE(6, false),
        BACK_UP(4, false),
        AUDIT(3, false),
        COMPACT(2, false),
        RESTART(1, false),
        LOSE_STATE(1, false),
        REPLACE_POD(2, false),
        STATUS(1, false),
        FOLLOW_ADVICE(1, false),
        MERGE(1, false),
        PRUNE(2, false),
        COPY(1, false),
        RESTORE(1, false),
        CLONE(2, true),
        STOP(1, true),
        ROLL_BACK(1, true),
        EMPTY_MEMBER(1, true),
        LIE(2, true);

        private final int weight;
        private final boolean fault;

        Action(int weight, boolean fault) {
            this.weight = weight;
            this.fault = fault;
        }
    }

    private static final Set<Action> NEED_DAEMON =
            EnumSet.of(Action.ARCHIVE, Action.MERGE, Action.LIE);

    /// A defect that the simulation must find.
    enum PlantedBug {
        NONE,
        MISMATCH_NOT_RECORDED,
        MATCH_NOT_RECORDED,
        MINORITY_NOT_NOTICED,
        BRANCHES_IGNORED;

        BackupStore plantIn(BackupStore store) {
            return new ForwardingStore(store) {
                @Override
                public Stream<StoredObject> list(String folder) throws IOException {
                    return hides(folder) ? Stream.empty() : super.list(folder);
                }
            };
        }

        private boolean hides(String folder) {
            return (this == MISMATCH_NOT_RECORDED && folder.endsWith("/gaps/"))
                    || (this == MATCH_NOT_RECORDED && folder.endsWith("/matches/"));
        }
    }

    private record Lie(Node node, String value, long revision, LineageId lineage) {}

    private final HistoryWorld world;
    private final Operator operator;
    private final OwnDataInvariants ownData;
    private final Random random;
    private final PlantedBug bug;
    private final boolean faults;
    private final List<Action> actions = new ArrayList<>();
    private final List<Lie> lies = new ArrayList<>();
    private final Set<Lie> exposed = new LinkedHashSet<>();

    private HistorySimulation(HistoryWorld world, long seed, PlantedBug bug) {
        this.world = world;
        this.operator = new Operator(world);
        this.ownData = new OwnDataInvariants(world);
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.bug = bug;
        this.faults = seed % 5 != 0;
        for (var action : Action.values()) {
            // Leaving some kinds out lets the others interact for longer.
            if (!action.fault || (faults && random.nextInt(3) > 0)) {
                actions.addAll(Collections.nCopies(action.weight, action));
            }
        }
    }

    /// Returns the violation and the steps that led to it, if there is one. Even seeds are
    /// encrypted.
    static Optional<String> run(Path directory, long seed, PlantedBug bug) throws Exception {
        try (var world = new HistoryWorld(directory, seed, seed % 2 == 0, bug::plantIn)) {
            try {
                new HistorySimulation(world, seed, bug).play();
                return Optional.empty();
            } catch (AssertionError | OperatorException violation) {
                return Optional.of(
                        "seed %d: %s%n%s".formatted(seed, violation.getMessage(), world.trace()));
            } catch (RuntimeException crash) {
                throw new IllegalStateException(
                        "seed %d:%n%s".formatted(seed, world.trace()), crash);
            }
        }
    }

    private void play() throws Exception {
        Node production = world.addProduction();
        chooseWriter(production);
        production.protect();
        for (int step = 0; step < STEPS; step++) {
            world.pass(Duration.ofMinutes(1 + random.nextInt(90)));
            var node = world.nodes.get(random.nextInt(world.nodes.size()));
            Action action = nextAction();
            world.log("%s at %d: %s".formatted(node.name, node.revision(), action));
            if (node.writer == Writer.DAEMON || !NEED_DAEMON.contains(action)) {
                act(node, action);
            }
        }
        checkAllBranches(world.primary);
        settle();
        world.copyToSecondary();
        for (var store : List.of(world.primary, world.secondary)) {
            for (var node : world.nodes) {
                if (!takesCloneForRollback(node)) {
                    checkLatest(node, store);
                }
            }
        }
        checkAllBranches(world.secondary);
        followAdvice(world.nodes.get(random.nextInt(world.nodes.size())));
    }

    /// A new pod has the most to get wrong while there are several writers.
    private Action nextAction() {
        if (world.hasSeveralWriters() && random.nextInt(8) == 0) {
            return Action.REPLACE_POD;
        }
        return actions.get(random.nextInt(actions.size()));
    }

    private void chooseWriter(Node node) {
        List<Writer> writers =
                List.of(
                        Writer.DAEMON,
                        Writer.DAEMON,
                        Writer.DAEMON,
                        Writer.COMMAND,
                        Writer.STATELESS_COMMAND);
        node.writer = writers.get(random.nextInt(writers.size()));
        world.log("%s is a %s".formatted(node.name, node.writer));
    }

    private void act(Node node, Action action) throws Exception {
        switch (action) {
            case WRITE -> node.write(1 + random.nextInt(7));
            case ARCHIVE -> node.archive();
            case AUDIT -> node.protect();
            case BACK_UP -> backUp(node);
            case COMPACT -> compact(node);
            case RESTART -> node.stopDaemon();
            case LOSE_STATE -> node.loseState();
            case REPLACE_POD -> replacePod(node);
            case STATUS -> readStatus(node);
            case FOLLOW_ADVICE -> followAdvice(node);
            case MERGE -> node.archive().deleteMergedParts();
            case PRUNE -> prune(node, random.nextBoolean() ? world.primary : world.secondary);
            case COPY -> world.copyToSecondary();
            case RESTORE -> checkAllBranches(world.primary);
            case CLONE -> clone(node);
            case STOP -> stop(node);
            case ROLL_BACK -> rollBack(node);
            case EMPTY_MEMBER -> serveEmptiedMember(node);
            case LIE -> lie(node);
        }
    }

    private void clone(Node node) throws Exception {
        if (world.nodes.size() == NODES_MAX) {
            return;
        }
        Node clone = node.copy(random.nextInt(2) * random.nextInt(6));
        if (random.nextBoolean()) {
            chooseWriter(clone);
        }
        // Random steps rarely complete a fork before the run ends.
        for (Node side : List.of(clone, node, clone).subList(0, random.nextInt(4))) {
            side.write(1 + random.nextInt(7));
            side.protect();
        }
    }

    private void stop(Node node) throws Exception {
        if (world.nodes.size() > 1) {
            world.stop(node);
        }
    }

    private void replacePod(Node node) throws Exception {
        // The compaction would leave the changes since the last snapshot unconfirmed for good.
        if (!faults) {
            archiveIfDaemon(node);
            node.backUp();
            node.protect();
        }
        forgetLies(node);
        node.replacePod(1 + random.nextInt(20));
        ownData.check(node);
    }

    private void readStatus(Node node) throws Exception {
        // A wrong change is the latest point until a snapshot contradicts it.
        if (actions.contains(Action.LIE)) {
            backUp(node);
        }
        node.protect();
        ownData.check(node);
    }

    private void followAdvice(Node node) throws Exception {
        operator.followAdvice(node);
        readStatus(node);
    }

    private void backUp(Node node) throws Exception {
        if (!faults) {
            archiveIfDaemon(node);
        }
        var before = node.lineage();
        var snapshot = node.backUp();
        var live =
                lies.stream()
                        .filter(lie ->
                                lie.node().equals(node)
                                        && lie.lineage().equals(snapshot.lineage())
                                        && node.countKeysWith(lie.value()) > 0)
                        .toList();
        if (node.daemon().isPresent()) {
            // The snapshot may end up inside a segment.
            node.write(random.nextInt(3));
            node.audit();
            if (before.equals(node.lineage()) && !snapshot.keyspace().disputed()) {
                exposed.addAll(live);
            }
        }
    }

    private void compact(Node node) throws Exception {
        if (!faults || node.daemon().isPresent()) {
            archiveIfDaemon(node);
        }
        node.etcd.data.compact(Math.max(1, node.revision() - random.nextInt(4)));
        if (node.daemon().isEmpty()) {
            forgetLies(node);
        }
    }

    /// After a compaction without a daemon, no snapshot can be compared with the chain.
    private void forgetLies(Node node) {
        lies.removeIf(lie -> lie.node().equals(node));
    }

    private static void archiveIfDaemon(Node node) throws Exception {
        if (node.writer == Writer.DAEMON) {
            node.archive();
        }
    }

    private void rollBack(Node node) throws Exception {
        node.rollBack(1 + random.nextInt(8));
        node.write(random.nextInt(10));
        // The restart of the members ends the watch at once.
        if (node.daemon().isPresent()) {
            node.archive();
        }
    }

    private void lie(Node node) throws Exception {
        node.archive();
        var value = node.writeWithLie();
        lies.add(new Lie(node, value, node.revision(), node.lineage().orElseThrow()));
        node.archive();
    }

    private void serveEmptiedMember(Node node) throws Exception {
        node.protect();
        var emptied = world.emptyHistory();
        node.etcd.alone = Optional.of(emptied);
        node.etcd.listsDepartedMembers = bug == PlantedBug.MINORITY_NOT_NOTICED;
        node.write(1 + random.nextInt(30));
        store(node);
        node.write(random.nextInt(4));
        store(node);
        var latest = attempt(() -> Restores.on(node, world.primary).latest());
        assertThat(latest.filter(restored -> restored.equalsStateOf(emptied)).isPresent())
                .as("--latest is the emptied member")
                .isFalse();
        node.etcd.alone = Optional.empty();
        store(node);
    }

    /// Stores the current data. Unlike in [Node#protect], a daemon does not read the store.
    private static void store(Node node) throws Exception {
        if (node.writer == Writer.DAEMON) {
            node.archive();
        } else {
            node.backUp();
        }
    }

    private void prune(Node node, BackupStore store) throws Exception {
        boolean undecided = !Branches.of(world.stored(store)).undecided().isEmpty();
        try {
            world.prune(node, store);
            assertThat(undecided).as("pruned during a fork").isFalse();
        } catch (OperatorException refused) {
            if (!faults || refused.code() != ErrorCode.HISTORY_FORKED) {
                throw refused;
            }
        }
    }

    /// Lets all clusters diverge, and gives each daemon two looks at the others' uploads.
    private void settle() throws Exception {
        world.log("settling");
        for (int round = 0; round < 3; round++) {
            for (var node : world.nodes) {
                node.write(2);
                node.protect();
            }
        }
        for (var node : world.nodes) {
            backUp(node);
        }
        for (var node : world.nodes) {
            node.protect();
            var others =
                    node.findings().branches().stream().filter(branch -> !branch.own()).count();
            if (world.nodes.stream().noneMatch(this::takesCloneForRollback)) {
                assertThat(others)
                        .as("the other branches that %s reports", node.name)
                        .isGreaterThanOrEqualTo(world.nodes.size() - 1);
            }
            if (!world.hasSeveralWriters()) {
                assertThat(others).as("a fork without a clone").isZero();
            }
            if (!actions.contains(Action.LIE)) {
                assertThat(node.findings().mismatches()).as("a mismatch without a lie").isEmpty();
            }
        }
    }

    /// Two writers that never have a state cannot tell each other's snapshots from a rollback.
    private boolean takesCloneForRollback(Node node) {
        return node.writer == Writer.STATELESS_COMMAND
                && world.nodes.stream()
                                .filter(other -> other.writer == Writer.STATELESS_COMMAND)
                                .count()
                        > 1;
    }

    private void checkLatest(Node node, BackupStore store) throws Exception {
        var restores =
                bug == PlantedBug.BRANCHES_IGNORED
                        ? new Restores(world, store, world.stored(store))
                        : Restores.on(node, store);
        var latest = restores.latest();
        if (!restores.hasSuspectBackup()) {
            assertThat(latest.revision())
                    .as("the latest revision on %s", node.name)
                    .isEqualTo(node.revision());
        }
        assertThat(latest.equalsStateOf(node.etcd.data))
                .as("--latest on %s is its own data", node.name)
                .isTrue();
    }

    private void checkAllBranches(BackupStore store) throws Exception {
        var ids = new ArrayList<Optional<String>>(List.of(Optional.empty()));
        Branches.of(world.stored(store)).all().forEach(branch -> ids.add(Optional.of(branch.id())));
        for (var id : ids) {
            var restores = attempt(() -> Restores.elsewhere(world, store, id));
            if (restores.isPresent()) {
                checkSamples(restores.get());
            }
        }
    }

    private void checkSamples(Restores restores) throws Exception {
        for (var range : restores.history().window().ranges()) {
            var revisions = new TreeSet<>(List.of(range.last(), range.bases().getLast() - 1));
            random.longs(SAMPLES_PER_RANGE, range.first(), range.last() + 1)
                    .forEach(revisions::add);
            exposed.forEach(lie -> revisions.add(lie.revision()));
            for (long revision : revisions.subSet(range.first(), range.last() + 1)) {
                var restored =
                        attempt(() ->
                                restores.restore(
                                        new RestoreTarget.Revision(
                                                revision, Optional.of(range.lineage()))));
                if (restored.isPresent()) {
                    check(restored.get(), range);
                }
            }
            if (!faults) {
                assertThat(restores.history().evidence().confirmedRevision(range))
                        .as("the confirmed revision")
                        .isGreaterThanOrEqualTo(range.bases().getLast());
            }
        }
    }

    private void check(Restored restored, RecoveryWindow.Range range) {
        var target = range.lineage() + "@" + restored.revision();
        assertThat(world.histories.stream().anyMatch(restored.withoutLies()::equalsStateOf))
                .as("%s is a state of one history", target)
                .isTrue();
        for (var lie : exposed) {
            assertThat(restored.hasLieAbout(lie.value()))
                    .as("%s has the exposed lie of revision %d", target, lie.revision())
                    .isFalse();
        }
        if (!faults && restored.revision() <= range.bases().getLast()) {
            assertThat(restored.unconfirmed()).as("%s is unconfirmed", target).isFalse();
        }
    }

    /// Returns empty if a restore is refused, which only a fault can justify.
    private <T> Optional<T> attempt(Callable<T> restore) throws Exception {
        try {
            return Optional.of(restore.call());
        } catch (OperatorException refused) {
            if (!faults) {
                throw refused;
            }
            world.log("  refused: " + refused.problem());
            return Optional.empty();
        }
    }
}

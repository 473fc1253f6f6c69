package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branch;

/// Knows which node has the real cluster, and otherwise does only what Quorate prints.
record Operator(HistoryWorld world) {
    /// Runs the `backup choose-branch` that status prints on a node, if it prints one.
    void followAdvice(Node real) throws Exception {
        real.protect();
        if (real.offeredBranch().isEmpty()) {
            return;
        }
        // The command refuses until a backup has recorded each fork.
        if (hasUnrecordedFork()) {
            for (Node node : world.nodes) {
                node.protect();
            }
            real.protect();
        }
        assertThat(hasUnrecordedFork()).as("choose-branch still refuses").isFalse();

        String branch = real.offeredBranch().orElseThrow();
        world.log("  the operator chooses " + branch);
        world.choose(new LineageId(branch));

        // The command says "Stop every other writer". A clone that
        // continues without its state could not be told from the chosen cluster.
        world.stopAllExcept(real);
    }

    private boolean hasUnrecordedFork() throws Exception {
        return !world
                .branches()
                .withUnrecorded(Restores.unrecordedForks(world, world.primary))
                .all()
                .stream()
                .allMatch(Branch::hasOwnLineage);
    }
}

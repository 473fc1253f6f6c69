package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.simulation.history.Restores.Restored;

import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;

/// Checks that the data of another cluster is never presented as the data of a node.
///
/// - The branch that status offers to a node restores only states of that node's [Past].
/// - `--latest` is the node's current data on every machine. It is refused only during a fork.
/// - The only writer of a store has no fork.
///
/// A node knows only the store that it has read, so these hold right after [Node#protect]. See
/// [Node#acceptWhatItCannotKnow] for the limits of the first rule.
record OwnDataInvariants(HistoryWorld world) {
    void check(Node node) throws Exception {
        Optional<String> offered = node.offeredBranch();
        if (offered.isPresent()) {
            checkOfferedBranch(node, offered.get());
        }
        checkLatest(node, "on " + node.name, () -> Restores.on(node, world.primary));
        checkLatest(
                node,
                "on a new machine",
                () -> Restores.elsewhere(world, world.primary, Optional.empty()));
        if (!world.hasSeveralWriters()) {
            assertThat(node.findings().branches()).as("a fork with one writer").isEmpty();
        }
    }

    private void checkOfferedBranch(Node node, String id) throws Exception {
        Restores restores = Restores.elsewhere(world, world.primary, Optional.of(id));
        for (RecoveryWindow.Range range : restores.history().window().ranges()) {
            // Histories never converge, so the last revision of each chain and each snapshot
            // stand for the revisions before them.
            var revisions = new TreeSet<>(range.bases());
            range.bases().forEach(base -> revisions.add(base - 1));
            revisions.add(range.last());
            for (long revision : revisions.tailSet(range.first())) {
                var target = new RestoreTarget.Revision(revision, Optional.of(range.lineage()));
                assertThat(restoresOtherData(restores, target, node))
                        .as(
                                "the branch offered to %s has another node's data: %s restores"
                                        + " %s@%d",
                                node.name, id, range.lineage(), revision)
                        .isFalse();
            }
        }
    }

    private static boolean restoresOtherData(Restores restores, RestoreTarget target, Node node)
            throws Exception {
        try {
            return !node.past.contains(restores.restore(target));
        } catch (OperatorException _) {
            return false;
        }
    }

    private void checkLatest(Node node, String where, Callable<Restores> selection)
            throws Exception {
        Restores restores;
        try {
            restores = selection.call();
        } catch (OperatorException refused) {
            if (refused.code() == ErrorCode.HISTORY_FORKED && world.hasSeveralWriters()) {
                return;
            }
            throw refused;
        }
        Restored latest = restores.latest();
        assertThat(node.past.contains(latest))
                .as("--latest %s is the data of %s", where, node.name)
                .isTrue();
        if (!restores.hasSuspectBackup()) {
            assertThat(latest.revision())
                    .as("the latest revision of %s %s", node.name, where)
                    .isEqualTo(node.revision());
        }
    }
}

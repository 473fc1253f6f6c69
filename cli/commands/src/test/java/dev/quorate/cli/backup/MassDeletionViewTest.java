package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletion;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

class MassDeletionViewTest {
    private static MassDeletion burst(
            String prefix, long deletions, long first, long last, String... excluded) {
        return new MassDeletion(
                new LineageId("00000000000000c1-aa"),
                prefix.getBytes(UTF_8),
                Stream.of(excluded)
                        .map(other -> new KeyScope.Prefix(other.getBytes(UTF_8)))
                        .toList(),
                prefix.endsWith("lock"),
                prefix.startsWith("/registry/"),
                deletions,
                first,
                last,
                Instant.ofEpochSecond(first),
                Instant.ofEpochSecond(last),
                true);
    }

    private static KeyHistoryService.Deletions found(List<DeletionBurst> items) {
        return new KeyHistoryService.Deletions(
                items, 0, List.of(), Optional.empty(), false, Optional.empty());
    }

    private static KeyHistoryService.Deletions inRunningCluster(MassDeletion... bursts) {
        return found(
                Stream.of(bursts)
                        .map(burst ->
                                DeletionBurst.of(burst, "dev", true, true, false, false, List.of()))
                        .toList());
    }

    private static List<String> undo(KeyHistoryService.Deletions found) {
        return MassDeletionView.undo(found, "dev", List.of()).lines();
    }

    private static List<String> undoWithoutRevert(boolean clusterExists, boolean onServers) {
        MassDeletion burst = burst("/config/", 3, 41, 60);
        return undo(
                found(
                        List.of(
                                DeletionBurst.of(
                                        burst,
                                        "dev",
                                        clusterExists,
                                        false,
                                        onServers,
                                        false,
                                        List.of()))));
    }

    @Test
    void namesTheRevisionBeforeTheFirstDeletion() {
        assertThat(
                        MassDeletionView.notes(inRunningCluster(burst("/config/", 3, 41, 60)))
                                .getFirst())
                .startsWith("3 deletions under /config/")
                .endsWith("the last revision before them is 40");
    }

    /// The revision before a wave has older values of the keys that were updated during it.
    @Test
    void revertsEachWaveButNotTheRoutineDeletions() {
        var found =
                inRunningCluster(
                        burst("/app/lock", 900, 2, 999),
                        burst("/app/", 20, 41, 70, "/app/lock"),
                        burst("/app/", 20, 90, 90));

        assertThat(undo(found))
                .containsExactly(
                        "quorate revert -c dev --deleted /app/ --revisions 90  # undo 20 deletions",
                        "quorate revert -c dev --deleted /app/ --exclude /app/lock --revisions"
                                + " 41-70  # or undo 20 deletions",
                        "quorate restore run -c dev --to-revision 89 --as dev-before --local 1  #"
                                + " or restore the whole cluster");
    }

    @Test
    void sendsKubernetesObjectsToTheKubeCommands() {
        assertThat(undo(inRunningCluster(burst("/registry/pods/", 3, 41, 60))))
                .noneMatch(line -> line.contains("revert") || line.contains("restore keys"))
                .first()
                .asString()
                .startsWith("quorate kube deleted -c dev");
    }

    @Test
    void suggestsLocalMembersOnlyForALocalCluster() {
        assertThat(undoWithoutRevert(true, false).getLast()).contains("--as dev-before --local 1");
        assertThat(undoWithoutRevert(true, true).getLast())
                .startsWith("quorate restore plan -c dev --to-revision 40");
    }

    @Test
    void copiesKeysThatCannotBeRevertedIntoTheClusterOnlyIfItExists() {
        String copy = "quorate restore keys -c dev --prefix /config/ --to-revision 40";

        assertThat(undoWithoutRevert(true, false).getFirst()).startsWith(copy + " --into dev  #");
        assertThat(undoWithoutRevert(false, false).getFirst())
                .isEqualTo(copy + "  # list these keys; --into CLUSTER writes them");
    }
}

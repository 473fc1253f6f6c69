package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.MassDeletion;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

class MassDeletionViewTest {
    private static List<String> notes(boolean clusterExists) {
        return notes(clusterExists, false);
    }

    private static List<String> notes(boolean clusterExists, boolean onServers) {
        var burst =
                new MassDeletion(
                        new LineageId("00000000000000c1-aa"),
                        "/config/".getBytes(UTF_8),
                        List.of(),
                        false,
                        false,
                        3,
                        41,
                        60,
                        Instant.EPOCH,
                        Instant.EPOCH.plusSeconds(2),
                        true);
        var items =
                List.of(
                        DeletionBurst.of(
                                burst,
                                "dev",
                                clusterExists,
                                clusterExists,
                                onServers,
                                false,
                                List.of()));
        var found = new KeyHistoryService.Deletions(items, 0, List.of(), Optional.empty(), false);
        return Stream.concat(
                        MassDeletionView.notes(found).stream(),
                        MassDeletionView.undo(found, "dev", List.of()).lines().stream())
                .toList();
    }

    /// A key that was created and deleted within the burst is not in any earlier revision.
    @Test
    void namesTheRevisionBeforeTheFirstDeletion() {
        assertThat(notes(true).getFirst())
                .startsWith("3 deletions under /config/")
                .endsWith("the last revision before them is 40");
    }

    @Test
    void suggestsLocalMembersOnlyForALocalCluster() {
        assertThat(notes(true, false)).anyMatch(note -> note.endsWith("--as dev-before --local 1"));
        assertThat(notes(true, true))
                .anyMatch(note -> note.endsWith("quorate restore plan -c dev --to-revision 40"));
    }

    @Test
    void suggestsRestoringIntoTheClusterOnlyIfItExists() {
        assertThat(notes(true).getLast())
                .endsWith("--to-revision 40 --into dev  # or restore only these keys");
        assertThat(notes(false).getLast())
                .endsWith("--to-revision 40  # or list these keys; --into CLUSTER writes them");
    }
}

package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.MassDeletion;
import dev.quorate.backup.inspect.MassDeletionDetector;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

class MassDeletionViewTest {
    private static List<String> notes(boolean living) {
        var burst =
                new MassDeletion(
                        new LineageId("00000000000000c1-aa"),
                        "/registry/events/".getBytes(UTF_8),
                        3,
                        41,
                        60,
                        Instant.EPOCH,
                        Instant.EPOCH.plusSeconds(2),
                        true);
        var bursts = new MassDeletionDetector(Duration.ofSeconds(10), 1, 50);
        return new MassDeletionView("dev", living, List.of(burst), bursts, false, "").notes("all");
    }

    /// A key that was made and deleted within the burst is in no revision before it.
    @Test
    void promisesNoMoreThanTheRevisionBeforeTheFirstDeletion() {
        assertThat(notes(true).getFirst())
                .startsWith("3 deletions under /registry/events/")
                .endsWith("revision 40 is the last before the first of them");
    }

    @Test
    void keysGoBackOnlyIntoAClusterThatIsThere() {
        assertThat(notes(true).getLast()).endsWith("--to-revision 40 --into dev");
        assertThat(notes(false).getLast()).endsWith("--to-revision 40");
    }
}

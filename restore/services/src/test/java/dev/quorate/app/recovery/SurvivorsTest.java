package dev.quorate.app.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.restore.rescue.RescueResult;
import dev.quorate.restore.rescue.Verdict;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;

/// Tests a decision that no simulation reaches, because only a real etcd replays a log.
class SurvivorsTest {
    /// Revisions 9 and 10 may never have been committed.
    private static RescueResult rescued() {
        var none = new RescueResult.Names(0, List.of());
        return new RescueResult(
                Verdict.EXACT,
                10,
                9,
                0,
                "a database",
                2,
                0,
                new RescueResult.Lost(List.of(), none),
                new RescueResult.Doubtful(false, none),
                List.of(),
                List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "true, 0, false",
        "true, 8, false",
        "true, 9, true",
        "true, 20, true",
        "false, 9, false"
    })
    void doubtsUncommittedWritesOnlyIfUnreadBackupsHaveTheirRevisions(
            boolean comparisonFailed, long backedUp, boolean doubted) {
        Optional<String> doubt =
                Survivors.doubtAboutLastWrites(rescued(), comparisonFailed, backedUp)
                        .map(Problem::text);

        assertThat(doubt.isPresent()).isEqualTo(doubted);
    }
}

package dev.quorate.backup.retention;

import static dev.quorate.backup.log.LargeCatalog.HOURS;
import static dev.quorate.backup.log.LargeCatalog.snapshotRevision;
import static dev.quorate.backup.log.LargeCatalog.time;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.inspect.TimeBounds;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.log.LargeCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;

/// Shows that the views of a catalog finish at a size where a quadratic cost would not.
@Tag("slow")
class LargeCatalogTest {
    private static final StoredHistory HISTORY = LargeCatalog.create();
    private static final Instant NOW = time(HOURS);

    @Test
    void findsTheWindowAndItsConfirmedRevision() {
        RecoveryWindow.Range range = HISTORY.window().latest().orElseThrow();

        assertThat(range.bases().size()).isEqualTo(HOURS);
        assertThat(HISTORY.evidence().confirmedRevision(range)).isEqualTo(snapshotRevision(HOURS));
    }

    @Test
    void boundsTheTimeOfEachRevision() {
        var lineage =
                Timeline.of(HISTORY.backups(), HISTORY.log(), List.of(), NOW)
                        .lineageHistories()
                        .getFirst();

        for (int hour = 2; hour <= HOURS; hour++) {
            assertThat(lineage.timeBounds(snapshotRevision(hour), lineage.ranges().getFirst()))
                    .isEqualTo(new TimeBounds(time(hour - 1), time(hour)));
        }
    }

    @Test
    void expiresAndThinsBackups() {
        var own = new HashMap<RetentionCandidate, Backup>();
        for (Backup backup : HISTORY.backups().backups()) {
            own.put(
                    new RetentionCandidate(
                            backup.id(), backup.lineage(), VerificationState.VERIFIED, false),
                    backup);
        }
        int days = HOURS / 48;
        var policy = new RetentionPolicy(1, Duration.ofDays(days), 0, 0, 0);

        RetentionPlan plan = policy.plan(own.keySet(), NOW);
        RetentionPlan thinned =
                new Thinning(own, HISTORY.log().runs(), HISTORY.evidence())
                        .apply(plan, policy.thinnable(plan, Instant.MAX, NOW));

        assertThat(plan.kept().size()).isEqualTo(days * 24 + 1);
        // The last of each day, the newest, and the base of the window.
        assertThat(thinned.kept().size()).isEqualTo(days + 2);
    }
}

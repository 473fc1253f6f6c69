package dev.quorate.restore.plan;

import static dev.quorate.backup.log.LargeCatalog.HOURS;
import static dev.quorate.backup.log.LargeCatalog.snapshotRevision;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.log.LargeCatalog;

import org.junit.jupiter.api.Test;

/// Shows that a chain is found at a size where a cost of backups times segments would not finish.
class LargeCatalogPlanTest {
    @Test
    void findsTheLatestChainAndItsConfirmedRevision() {
        var catalog = new RestorableCatalog(LargeCatalog.create());

        RestoreChain chain = catalog.newest().orElseThrow();

        assertThat(chain.base().manifest().revision()).isEqualTo(snapshotRevision(HOURS));
        assertThat(chain.segments()).containsExactly(catalog.log().segments().getLast());
        assertThat(catalog.confirmedRevision(chain)).isEqualTo(snapshotRevision(HOURS));
    }
}

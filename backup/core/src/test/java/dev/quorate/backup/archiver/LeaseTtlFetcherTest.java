package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.capture.FakeLeaseClient;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.manager.etcd.Endpoint;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;

@Timeout(60)
class LeaseTtlFetcherTest {
    private static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

    private final FakeLeaseClient etcd = new FakeLeaseClient();
    private final LeaseTtlFetcher fetcher =
            new LeaseTtlFetcher(
                    etcd,
                    InstantSource.fixed(NOON),
                    TestArchiveSettings.withLists(ArchiveSettings.DEFAULT, Duration.ofMillis(1)));
    private final Thread thread = Thread.ofVirtual().unstarted(this::answer);

    private void answer() {
        try {
            fetcher.run(() -> new Endpoint("127.0.0.1", 2379));
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    @BeforeEach
    void begin() {
        thread.start();
    }

    @AfterEach
    void end() throws InterruptedException {
        thread.interrupt();
        thread.join();
    }

    private List<LeaseGrant> next() throws InterruptedException {
        var grants = fetcher.take(Duration.ofSeconds(1));
        while (grants.isEmpty()) {
            Thread.onSpinWait();
            grants = fetcher.take(Duration.ofSeconds(1));
        }
        return grants;
    }

    private static LeaseGrant granted(long lease, long seconds) {
        return new LeaseGrant(lease, OptionalLong.of(seconds), NOON);
    }

    private static LeaseGrant gone(long lease) {
        return new LeaseGrant(lease, OptionalLong.empty(), NOON);
    }

    @Test
    void findsLeaseWithoutEventsAndReportsItsExpiry() throws Exception {
        etcd.grant(7, 60);
        assertThat(next()).containsExactly(granted(7, 60));

        etcd.revoke(7);
        assertThat(next()).containsExactly(gone(7));

        etcd.grant(8, 90);
        assertThat(next()).containsExactly(granted(8, 90));
    }

    @Test
    void reportsLeaseOnceWhenInBothEventAndListing() throws Exception {
        etcd.grant(7, 60);
        fetcher.observe(7);
        assertThat(next()).containsExactly(granted(7, 60));

        fetcher.observe(7);
        etcd.grant(8, 90);
        assertThat(next()).containsExactly(granted(8, 90));

        etcd.grant(9, 30);
        assertThat(next()).containsExactly(granted(9, 30));
        assertThat(etcd.asked()).as("leases that appear in no event").containsOnlyOnce(8L, 9L);
    }

    @Test
    void reportsLeaseIdReusedAfterExpiry() throws Exception {
        etcd.grant(7, 60);
        assertThat(next()).containsExactly(granted(7, 60));
        etcd.revoke(7);
        assertThat(next()).containsExactly(gone(7));

        etcd.grant(7, 90);

        assertThat(next()).containsExactly(granted(7, 90));
    }

    @Test
    void reportsLeaseRegrantedBetweenListingsWhenEventRefersToIt() throws Exception {
        etcd.grant(7, 60);
        assertThat(next()).containsExactly(granted(7, 60));

        etcd.grant(7, 90);
        fetcher.observe(7);

        assertThat(next()).containsExactly(granted(7, 90));
    }

    @Test
    void reportsLeaseThatExpiredBeforeQuery() throws Exception {
        fetcher.observe(9);

        assertThat(next()).containsExactly(gone(9));
    }

    @Test
    void retriesFailedQuery() throws Exception {
        etcd.failOnce();
        etcd.grant(7, 60);

        assertThat(next()).containsExactly(granted(7, 60));
        assertThat(etcd.asked()).containsExactly(7L, 7L);
    }
}

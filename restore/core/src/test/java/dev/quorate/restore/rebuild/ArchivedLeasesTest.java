package dev.quorate.restore.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.log.segment.LeaseGrant;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

class ArchivedLeasesTest {
    private static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

    private static LeaseGrant grant(long lease, OptionalLong seconds, int minute) {
        return new LeaseGrant(lease, seconds, NOON.plusSeconds(60L * minute));
    }

    @Test
    void leaseIsAliveUnlessLastSeenExpired() {
        var leases =
                ArchivedLeases.of(
                        List.of(
                                grant(1, OptionalLong.of(60), 0),
                                grant(2, OptionalLong.empty(), 5),
                                grant(3, OptionalLong.empty(), 1),
                                grant(2, OptionalLong.of(90), 4),
                                grant(4, OptionalLong.empty(), 2),
                                grant(4, OptionalLong.of(30), 3)),
                        NOON,
                        NOON.plusSeconds(3600));

        assertThat(leases.liveLeases()).containsExactlyInAnyOrder(1L, 4L);
        assertThat(leases.grantedSeconds(2)).as("TTL for keys written earlier").hasValue(90);
        assertThat(leases.grantedSeconds(3)).isEmpty();
    }

    @Test
    void ignoresObservationsAfterRestoredTime() {
        var leases =
                ArchivedLeases.of(
                        List.of(
                                grant(1, OptionalLong.of(60), -1),
                                grant(1, OptionalLong.empty(), 1),
                                grant(1, OptionalLong.of(90), 2)),
                        Instant.EPOCH,
                        NOON);

        assertThat(leases.liveLeases()).containsExactly(1L);
        assertThat(leases.grantedSeconds(1)).hasValue(60);
    }

    /// The archiver queries a lease after the change that refers to it.
    @Test
    void usesFirstLaterObservationForRegrantedLease() {
        var leases =
                ArchivedLeases.of(
                        List.of(
                                grant(1, OptionalLong.of(60), -2),
                                grant(1, OptionalLong.empty(), -1),
                                grant(1, OptionalLong.of(90), 1),
                                grant(1, OptionalLong.of(30), 2)),
                        Instant.EPOCH,
                        NOON);

        assertThat(leases.grantedSeconds(1)).hasValue(90);
    }

    @Test
    void usesOnlyTtlOfLeaseSeenBeforeSnapshotOrLongAfterRestoredTime() {
        var leases =
                ArchivedLeases.of(
                        List.of(
                                grant(1, OptionalLong.of(60), -9),
                                grant(2, OptionalLong.of(70), 1),
                                grant(3, OptionalLong.of(80), 2)),
                        NOON.minusSeconds(300),
                        NOON);

        assertThat(leases.liveLeases()).containsExactly(2L);
        assertThat(leases.seconds()).isEqualTo(Map.of(1L, 60L, 2L, 70L, 3L, 80L));
    }
}

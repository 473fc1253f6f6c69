package dev.quorate.backup.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Suspicion;

import org.junit.jupiter.api.Test;

import java.util.List;

class SnapshotCheckTest {
    private static List<String> alarmed(String alarm) {
        return SnapshotCheck.corruptionAlarms(HealthyClusterView.withErrors(alarm)).stream()
                .map(Suspicion::message)
                .toList();
    }

    /// etcd 3.5 raises the alarm without a member ID.
    @Test
    void alarmWithoutMemberIdBlamesNoMember() {
        assertThat(alarmed("alarm:CORRUPT "))
                .containsExactly("etcd raised a CORRUPT alarm without naming a member");
        assertThat(alarmed("memberID:3 alarm:CORRUPT "))
                .containsExactly("etcd raised a CORRUPT alarm for member c-3");
        assertThat(alarmed("memberID:3 alarm:NOSPACE ")).isEmpty();
    }
}

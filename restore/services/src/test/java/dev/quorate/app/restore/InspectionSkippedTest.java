package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests that a plan says why it did not inspect a backup, and which option would.
class InspectionSkippedTest {
    private static final long SMALL = 1 << 20;
    private static final long LARGE = 1 << 30;

    @Test
    void inspectsSmallUnencryptedBackupAutomatically() {
        assertThat(InspectionSkipped.of(true, SMALL, false)).isEmpty();
    }

    @Test
    void inspectsLargeBackupOnRequest() {
        assertThat(InspectionSkipped.of(true, LARGE, false).orElseThrow().text())
                .contains("not inspected", "encryption keys", "--inspect")
                .doesNotContain("--identity");
        assertThat(InspectionSkipped.of(true, LARGE, true)).isEmpty();
    }

    @Test
    void encryptedBackupRequiresIdentity() {
        assertThat(InspectionSkipped.of(false, SMALL, false).orElseThrow().text())
                .contains("not inspected", "--identity FILE")
                .doesNotContain("--inspect");
        assertThat(InspectionSkipped.of(false, LARGE, true)).isPresent();
        assertThat(InspectionSkipped.of(false, LARGE, false).orElseThrow().text())
                .contains("--identity FILE", "--inspect");
    }
}

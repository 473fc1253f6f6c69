package dev.quorate.app.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

class QuarantineServiceTest {
    @TempDir Path directory;

    @Test
    void fullDiskErrorSuggestsHowToFreeSpace() {
        var full = new IOException("No space left on device");

        assertThat(QuarantineService.diskFull(full, directory))
                .hasValueSatisfying(refusal ->
                        assertThat(refusal.remedy().text()).contains("journalctl --vacuum"));
        assertThat(QuarantineService.diskFull(new IOException("broken"), directory)).isEmpty();
    }
}

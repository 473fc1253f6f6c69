package dev.quorate.restore.drill;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.TransferListener;
import dev.quorate.restore.plan.RestoreTarget;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

class DrillRedactionTest {
    private static final RestoreTarget DELETED =
            new RestoreTarget.BeforeDelete(
                    "config/db".getBytes(StandardCharsets.UTF_8), Optional.empty());

    private final List<String> notes = new ArrayList<>();
    private final TransferListener listener =
            new TransferListener() {
                @Override
                public void started(String what, long bytes) {}

                @Override
                public void transferred(long bytes) {}

                @Override
                public void report(Kind kind, String line) {
                    notes.add(line);
                }
            };

    @Test
    void omitsKeysAndHashesForEncryptedBackups() {
        var redaction = new DrillRedaction(true);

        assertThat(redaction.target(DELETED)).isEqualTo("before-delete");
        assertThat(redaction.target(new RestoreTarget.Revision(41))).isEqualTo("41");
        assertThat(redaction.hashKv(42)).isZero();
        assertThat(redaction.problem("2 keys differ", "config/db", listener))
                .isEqualTo("2 keys differ");
        assertThat(notes).containsExactly("2 keys differ: config/db");
    }

    @Test
    void recordsEverythingForUnencryptedBackups() {
        var redaction = new DrillRedaction(false);

        assertThat(redaction.target(DELETED)).isEqualTo("config/db");
        assertThat(redaction.hashKv(42)).isEqualTo(42);
        assertThat(redaction.problem("2 keys differ", "config/db", listener))
                .isEqualTo("2 keys differ: config/db");
        assertThat(notes).isEmpty();
    }
}

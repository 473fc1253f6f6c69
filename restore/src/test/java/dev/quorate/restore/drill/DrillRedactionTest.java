package dev.quorate.restore.drill;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.TransferListener;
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

    private final List<String> told = new ArrayList<>();
    private final TransferListener person =
            new TransferListener() {
                @Override
                public void begun(String what, long bytes) {}

                @Override
                public void moved(long bytes) {}

                @Override
                public void note(String line) {
                    told.add(line);
                }
            };

    @Test
    void ofEncryptedBackupsNoKeyAndNoHashIsKept() {
        var discretion = new DrillRedaction(true);

        assertThat(discretion.target(DELETED)).isEqualTo("before-delete");
        assertThat(discretion.target(new RestoreTarget.Revision(41))).isEqualTo("41");
        assertThat(discretion.hashKv(42)).isZero();
        assertThat(discretion.problem("2 keys differ", "config/db", person))
                .isEqualTo("2 keys differ");
        assertThat(told).containsExactly("2 keys differ: config/db");
    }

    @Test
    void ofOthersAllIsKept() {
        var discretion = new DrillRedaction(false);

        assertThat(discretion.target(DELETED)).isEqualTo("config/db");
        assertThat(discretion.hashKv(42)).isEqualTo(42);
        assertThat(discretion.problem("2 keys differ", "config/db", person))
                .isEqualTo("2 keys differ: config/db");
        assertThat(told).isEmpty();
    }
}

package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.plan.TestRepository;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class RestorePlanTest {
    @TempDir private Path root;

    @Test
    void warnsAboutClientCertificatesOnlyWithNewCas() throws Exception {
        try (var shelf = new TestRepository(root)) {
            var choice =
                    new RestorePoint(
                            new RestoreTarget.Latest(),
                            new RestoreChain(shelf.base(50), 50, List.of()),
                            Optional.empty(),
                            new RestorePoint.DataLoss(50, Optional.of(0L), false, List.of()),
                            RestoredUsers.UNCHANGED,
                            List.of(),
                            List.of());
            var plan =
                    new RestorePlan(
                            choice,
                            new RebuildOptions(
                                    RevisionBump.disabled(), false, EtcdVersion.DEFAULT));

            assertThat(plan.clusterWarnings(true)).anyMatch(note -> note.contains("clients need"));
            assertThat(plan.clusterWarnings(false))
                    .noneMatch(note -> note.contains("clients need"))
                    .anyMatch(note -> note.contains("accept each other's clients"));
        }
    }
}

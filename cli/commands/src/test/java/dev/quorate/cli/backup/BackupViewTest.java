package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.backup.BackupInfo;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.drill.DrillServiceTest;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationEvidence.Restored;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.repository.Stores;
import dev.quorate.cli.Shell;
import dev.quorate.cli.output.Documents;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests how the verification level, time and evidence of a backup are shown.
class BackupViewTest {
    private static final Instant SPRING = Instant.parse("2026-03-01T00:00:00Z");
    private static final Instant SUMMER = Instant.parse("2026-07-01T00:00:00Z");

    @TempDir private Path directory;

    private static VerificationRecord verification(
            VerificationLevel level, Optional<VerificationEvidence> evidence, Instant at) {
        var of = DrillServiceTest.BASE;
        return new VerificationRecord(
                of.id(), of.lineage(), of.stored(), level, Optional.empty(), evidence, "test", at);
    }

    private void expect(
            VerificationLevel level, VerificationEvidence evidence, String line, String field)
            throws IOException {
        var backup =
                new Backup(
                        DrillServiceTest.BASE,
                        new SignatureStatus.Unsigned(),
                        false,
                        List.of(
                                verification(level, Optional.of(evidence), SPRING),
                                verification(
                                        VerificationLevel.STRUCTURE, Optional.empty(), SUMMER)),
                        false,
                        true,
                        false);
        var services = new Shell(directory.resolve("home")).environment().services();
        try (var cluster = services.clusters().registry().open("dev");
                var scope = BackupScope.openConfigured(Stores::open, cluster)) {
            var info = BackupInfo.of(backup, scope);

            assertThat(BackupView.lines(info, false))
                    .contains(
                            "Verified   %s at 2026-03-01T00:00:00Z".formatted(level.text()),
                            "Evidence   " + line);
            assertThat(Documents.line(info))
                    .contains("\"at\":\"2026-03-01T00:00:00Z\"", "\"evidence\":{", field);
        }
    }

    @Test
    void laterWeakerVerificationDoesNotChangeTheVerificationTime() throws IOException {
        new Shell(directory.resolve("home")).register("dev");

        expect(
                VerificationLevel.RESTORED,
                new Restored("3.6.18", 110, 7, 3_900),
                "restored at revision 110 with etcd 3.6.18, 7 keys compared, serving after 3.90s",
                "\"keys\":7");
        expect(
                VerificationLevel.HASHKV,
                new Sampled(List.of(new MemberId(10), new MemberId(11)), 100, -1, SPRING),
                "HashKV of %s and %s at revision 100, sampled 2026-03-01T00:00:00Z"
                        .formatted(new MemberId(10), new MemberId(11)),
                "\"members\":[");
    }
}

package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.TestState;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.backup.encryption.AgeIdentities;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

class DaemonIdentitiesTest {
    @TempDir Path root;

    private RecoveryKit kit(String cluster) throws IOException {
        var keys = List.of(AgeIdentities.generate(), AgeIdentities.generate());
        List<String> recipients = AgeIdentities.of(keys).recipients().texts();
        String text =
                """
                # kit-format: 1
                # cluster: %s
                # fingerprint: SHA256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
                # store: file:///backups
                # backup-recipient: %s
                # escrow-recipient: %s
                """
                        .formatted(cluster, recipients.getFirst(), recipients.getLast());
        return RecoveryKit.read(
                Files.writeString(root.resolve("kit"), text + String.join("\n", keys)));
    }

    @Test
    void keepsTheBackupIdentityOfEachKitAndNoEscrowIdentity() throws IOException {
        DaemonIdentities identities =
                TestState.services(
                                Map.of("QUORATE_HOME", root.resolve("home").toString()),
                                InstantSource.system())
                        .daemonIdentities();
        List<RecoveryKit> kits = List.of(kit("a"), kit("b"), kit("a"));

        for (RecoveryKit kit : kits) {
            identities.save(kit);
            identities.save(kit);
        }

        assertThat(identities.configured().recipients().texts())
                .containsExactlyInAnyOrderElementsOf(
                        kits.stream()
                                .map(kit -> kit.identities().recipients().texts().getFirst())
                                .toList());
        assertThat(Files.getPosixFilePermissions(identities.fileFor(kits.getFirst())))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}

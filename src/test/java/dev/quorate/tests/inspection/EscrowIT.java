package dev.quorate.tests.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that a forged escrow file is rejected. Anyone with write access to the backup store can
/// forge one, because the recipients are public.
@Tag("full")
class EscrowIT {
    @TempDir private Path root;

    @Test
    void escrowsTheNewCaWithoutWaitingForTheNextBackup() throws Exception {
        var encryption = EncryptionFixture.in(root);
        var home = root.resolve("home");
        try (var fixture =
                ArchivedCluster.start(home, "-f", encryption.writeSpec(home, 1, "").toString())) {
            fixture.stopArchiver();
            fixture.quorate.succeed(
                    "certs", "rotate-ca", "start", "-c", ArchivedCluster.NAME, "--yes");
            fixture.quorate.succeed(
                    "certs",
                    "rotate-ca",
                    "finish",
                    "-c",
                    ArchivedCluster.NAME,
                    "--confirm",
                    ArchivedCluster.NAME);
            encryption.shell(
                    "cd '%1$s' && age -d -i '%2$s' home/store/%3$s/escrow.age | tar x && diff -r pki/client-ca/ home/clusters/%3$s/pki/client-ca/"
                            .formatted(root, encryption.recovery(), ArchivedCluster.NAME));
        }
    }

    @Test
    void unpacksEscrowOnlyIfItContainsClusterSigningKey() throws Exception {
        var encryption = EncryptionFixture.in(root);
        var home = root.resolve("home");
        try (var fixture =
                ArchivedCluster.start(home, "-f", encryption.writeSpec(home, 1, "").toString())) {
            fixture.quorate.succeed("backup", "now", "-c", ArchivedCluster.NAME);
            var script =
                    RunbookParser.escrowScript(
                                    fixture.quorate
                                            .succeed("dr", "runbook", "-c", ArchivedCluster.NAME)
                                            .out())
                            .replace("recovery.txt", encryption.recovery().toString());
            var genuine = home.resolve("store").resolve(ArchivedCluster.NAME).resolve("escrow.age");
            var forged = root.resolve("forged.age");
            var directory = home.resolve("clusters").resolve(ArchivedCluster.NAME);
            var original = root.resolve("original");
            fixture.stopArchiver();
            Files.move(directory, original);
            try {
                // The forged file is identical except for the signing key.
                encryption.shell(
                        """
                        cd '%s'
                        cp -r original forged
                        openssl genpkey -algorithm ed25519 -out forged/pki/signer/key.pem
                        tar c -C forged cluster.yaml record.json pki |
                            age -r "$(age-keygen -y '%s')" -o '%s'
                        """
                                .formatted(root, encryption.recovery(), forged));

                assertThatThrownBy(() ->
                                encryption.shell(script.replace("escrow.age", forged.toString())))
                        .isInstanceOf(IllegalStateException.class);
                assertThat(directory).doesNotExist();

                encryption.shell(script.replace("escrow.age", genuine.toString()));
                assertThat(directory.resolve("cluster.yaml"))
                        .hasSameTextualContentAs(original.resolve("cluster.yaml"));
                fixture.quorate.succeed("backup", "list", "-c", ArchivedCluster.NAME);
            } finally {
                encryption.shell(
                        "rm -rf '%s' && mv '%s' '%s'".formatted(directory, original, directory));
            }
        }
    }
}

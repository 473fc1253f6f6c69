package dev.quorate.tests.looks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// What a lost manager is brought back from lies in a store that others may write to, and those for
/// whom it is encrypted are no secret.
@Tag("full")
class EscrowIT {
    @TempDir private Path root;

    @Test
    void onlyWhatHoldsTheClustersOwnKeyIsUnpacked() throws Exception {
        var sealed = Sealed.in(root);
        var home = root.resolve("home");
        try (var watched =
                Watched.start(home, "-f", sealed.specification(home, 1, "").toString())) {
            watched.quorate.succeed("backup", "now", "-c", Watched.NAME);
            var script =
                    Commands.unpackingEscrow(
                                    watched.quorate
                                            .succeed("dr", "runbook", "-c", Watched.NAME)
                                            .out())
                            .replace("recovery.txt", sealed.recovery().toString());
            var genuine = home.resolve("store").resolve(Watched.NAME).resolve("escrow.age");
            var forged = root.resolve("forged.age");
            var directory = home.resolve("clusters").resolve(Watched.NAME);
            var kept = root.resolve("kept");
            watched.archiveNoMore();
            Files.move(directory, kept);
            try {
                // Everything is the manager's own, but for the key that signs.
                sealed.shell(
                        """
                        cd '%s'
                        cp -r kept forged
                        openssl genpkey -algorithm ed25519 -out forged/pki/signer/key.pem
                        tar c -C forged cluster.yaml record.json pki |
                            age -r "$(age-keygen -y '%s')" -o '%s'
                        """
                                .formatted(root, sealed.recovery(), forged));

                assertThatThrownBy(
                                () -> sealed.shell(script.replace("escrow.age", forged.toString())))
                        .isInstanceOf(IllegalStateException.class);
                assertThat(directory).doesNotExist();

                sealed.shell(script.replace("escrow.age", genuine.toString()));
                assertThat(directory.resolve("cluster.yaml"))
                        .hasSameTextualContentAs(kept.resolve("cluster.yaml"));
                watched.quorate.succeed("backup", "list", "-c", Watched.NAME);
            } finally {
                sealed.shell("rm -rf '%s' && mv '%s' '%s'".formatted(directory, kept, directory));
            }
        }
    }
}

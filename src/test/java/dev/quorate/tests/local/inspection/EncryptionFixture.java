package dev.quorate.tests.local.inspection;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.AgeKeys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;

/// Generates age identities, and specs that encrypt backups for them.
///
/// @param identity decrypts the backups
/// @param recovery decrypts the escrow file
/// @param unrelatedIdentity an identity that is not a recipient
public record EncryptionFixture(
        Path directory, Path identity, Path recovery, Path unrelatedIdentity) {
    private static final int TOOL_DEADLINE_SECONDS = 60;

    public static EncryptionFixture in(Path directory) throws Exception {
        var identities =
                new EncryptionFixture(
                        directory,
                        directory.resolve("identity"),
                        directory.resolve("recovery"),
                        directory.resolve("others"));
        for (var file :
                new Path[] {
                    identities.identity, identities.recovery, identities.unrelatedIdentity
                }) {
            AgeKeys.generate(file);
        }
        return identities;
    }

    /// Runs a shell script, which must succeed.
    ///
    /// @return its standard output
    String shell(String script) throws IOException, InterruptedException {
        var out = directory.resolve("shell-out.txt");
        var errors = directory.resolve("shell-errors.txt");
        var process =
                new ProcessBuilder("/bin/bash", "-c", "set -e -o pipefail; " + script)
                        .redirectOutput(out.toFile())
                        .redirectError(errors.toFile())
                        .start();
        try {
            if (!process.waitFor(TOOL_DEADLINE_SECONDS, TimeUnit.SECONDS)
                    || process.exitValue() != 0) {
                throw new IllegalStateException(script + ": " + Files.readString(errors));
            }
            return Files.readString(out);
        } finally {
            process.destroyForcibly();
        }
    }

    /// Writes a spec file and returns its path.
    ///
    /// @param home the state directory, which also holds the member data
    /// @param backup additional lines for the `backup` section, indented by four spaces
    public Path writeSpec(Path stateRoot, int members, String backup) throws Exception {
        var hosts = new ArrayList<String>();
        for (int i = 1; i <= members; i++) {
            hosts.add(
                    "    - {name: local-%d, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}"
                            .formatted(
                                    i,
                                    TestPorts.free(),
                                    TestPorts.free(),
                                    stateRoot
                                            .resolve("data")
                                            .resolve(ArchivedCluster.NAME)
                                            .resolve("local-" + i)));
        }
        return Files.writeString(
                directory.resolve("encrypted.yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec:
                  version: 3.6.18
                  members: %d
                  hosts:
                %s
                  backup:
                    encryption: {recipients: [%s]}
                    escrow: {recipients: [%s]}
                %s
                """
                        .formatted(
                                ArchivedCluster.NAME,
                                members,
                                String.join("\n", hosts),
                                recipient(identity),
                                recipient(recovery),
                                backup));
    }

    public String recipient(Path of) throws Exception {
        return AgeKeys.recipientOf(of);
    }
}

package dev.quorate.tests.support;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;

import dev.quorate.backup.encryption.AgeIdentities;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;

/// Writes identity files as `age-keygen` does, which the default tier must not need.
public final class AgeKeys {
    private AgeKeys() {}

    public static void generate(Path identity) throws IOException {
        try {
            var pair = new X25519KeyPairGenerator().generateKeyPair();
            Files.writeString(
                    identity,
                    "# public key: %s\n%s\n".formatted(pair.getPublic(), pair.getPrivate()));
            Files.setPosixFilePermissions(identity, PosixFilePermissions.fromString("rw-------"));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no X25519", e);
        }
    }

    public static String recipientOf(Path identity) throws IOException {
        return AgeIdentities.read(identity).recipients().texts().getFirst();
    }
}

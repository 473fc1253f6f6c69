package dev.quorate.backup.snapshot;

import org.bouncycastle.crypto.DataLengthException;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

import java.nio.charset.StandardCharsets;

/// The bcrypt hash of an etcd user's password (`server/auth/store.go`, CheckPassword). It has no
/// accessor, so that it cannot reach a manifest or the output.
public final class PasswordHash {
    private final String hash;

    PasswordHash(String hash) {
        this.hash = hash;
    }

    /// Returns false for a user who can log in only with a client certificate.
    public boolean isSet() {
        return !hash.isEmpty();
    }

    /// Returns whether etcd would accept a password. It accepts none for a user without a password,
    /// or with a malformed hash.
    public boolean matches(String password) {
        try {
            return OpenBSDBCrypt.checkPassword(hash, password.getBytes(StandardCharsets.UTF_8));
        } catch (IllegalArgumentException | DataLengthException | IndexOutOfBoundsException _) {
            return false;
        }
    }

    @Override
    public String toString() {
        return "PasswordHash[redacted]";
    }
}

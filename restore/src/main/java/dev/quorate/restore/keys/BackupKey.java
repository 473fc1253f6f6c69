package dev.quorate.restore.keys;

import java.util.Arrays;

/// A key as it was at the restored revision.
///
/// @param version the number of puts since the key was created
/// @param lease the ID of the attached lease, or 0
public record BackupKey(
        byte[] key, byte[] value, long createRevision, long modRevision, long version, long lease) {
    /// The prefix of values that Kubernetes has encrypted at rest.
    private static final byte[] ENCRYPTED_PREFIX = {'k', '8', 's', ':', 'e', 'n', 'c', ':'};

    /// Returns whether reading the value requires the API server's encryption key.
    boolean encryptedByKubernetes() {
        return value.length > ENCRYPTED_PREFIX.length
                && Arrays.equals(
                        value,
                        0,
                        ENCRYPTED_PREFIX.length,
                        ENCRYPTED_PREFIX,
                        0,
                        ENCRYPTED_PREFIX.length);
    }
}

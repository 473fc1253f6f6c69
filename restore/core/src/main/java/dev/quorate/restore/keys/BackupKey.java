package dev.quorate.restore.keys;

import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.kubernetes.ResourceKey;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// A key as it was at the restored revision.
///
/// @param version the number of puts since the key was created
/// @param lease the ID of the attached lease, or 0
public record BackupKey(
        byte[] key, byte[] value, long createRevision, long modRevision, long version, long lease) {
    /// The prefix of values that Kubernetes has encrypted at rest.
    private static final byte[] ENCRYPTED_PREFIX = {'k', '8', 's', ':', 'e', 'n', 'c', ':'};

    /// Returns the version that a put has written.
    public static BackupKey of(KeyEvent put) {
        return new BackupKey(
                put.key(),
                put.value(),
                put.createRevision(),
                put.revision(),
                put.version(),
                put.lease());
    }

    /// Returns whether this is the version just before another. etcd counts the puts of a key, so
    /// this needs no history.
    public boolean precedes(BackupKey next) {
        return createRevision == next.createRevision && version + 1 == next.version;
    }

    /// Returns whether reading the value requires the API server's encryption key.
    public boolean encryptedByKubernetes() {
        return value.length > ENCRYPTED_PREFIX.length
                && Arrays.equals(
                        value,
                        0,
                        ENCRYPTED_PREFIX.length,
                        ENCRYPTED_PREFIX,
                        0,
                        ENCRYPTED_PREFIX.length);
    }

    /// Returns whether an API server wrote a value. The key alone does not tell, because other
    /// programs also use `/registry`.
    public static boolean isKubernetesObject(byte[] key, byte[] value) {

        var text = new String(value, StandardCharsets.ISO_8859_1);
        return text.startsWith("k8s\0")
                || text.startsWith("k8s:enc:")
                || (ResourceKey.parse(key).isPresent()
                        && text.contains("apiVersion")
                        && text.contains("metadata"));
    }
}

package dev.quorate.backup.kubernetes;

import dev.quorate.Text;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies a key that Kubernetes used to encrypt values at rest
/// (`k8s.io/apiserver/pkg/storage/value/encrypt`, prefix `k8s:enc:PROVIDER:VERSION:KEY:`). The
/// restored values are unreadable without that key.
public record KubernetesEncryptionKey(String provider, String version, String key)
        implements Comparable<KubernetesEncryptionKey> {
    public static final int PREFIX_BYTES_MAX = 512;

    /// A name may contain colons, and random bytes follow it, so only the configuration knows where
    /// it ends. k3s and RKE2 end the names of rotated keys with an RFC 3339 time
    /// (`pkg/server/handlers/secrets-encrypt.go`). Any other name is shown up to its first colon.
    private static final String NAME = "[^:]*T\\d\\d:\\d\\d:\\d\\d(?:Z|[+-]\\d\\d:\\d\\d)|[^:]+";

    private static final Pattern PREFIX =
            Pattern.compile("k8s:enc:([\\w-]+):(v\\d+):(" + NAME + "):");

    /// Parses the prefix of a value. Returns empty if the value is not encrypted.
    public static Optional<KubernetesEncryptionKey> of(byte[] value) {
        // Most values are not encrypted, and need no copy: they begin with `{` or `k8s\0`.
        if (value.length < 8 || value[0] != 'k' || value[3] != ':') {
            return Optional.empty();
        }
        int length = Math.min(value.length, PREFIX_BYTES_MAX);
        var prefix = PREFIX.matcher(new String(value, 0, length, StandardCharsets.UTF_8));
        if (!prefix.lookingAt()) {
            return Optional.empty();
        }
        String name = Text.printable(prefix.group(3));
        return Optional.of(new KubernetesEncryptionKey(prefix.group(1), prefix.group(2), name));
    }

    @Override
    public int compareTo(KubernetesEncryptionKey other) {
        return toString().compareTo(other.toString());
    }

    /// Returns `PROVIDER:VERSION:KEY`.
    @Override
    public String toString() {
        return "%s:%s:%s".formatted(provider, version, key);
    }
}

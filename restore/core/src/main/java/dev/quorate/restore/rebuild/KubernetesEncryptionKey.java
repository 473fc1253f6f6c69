package dev.quorate.restore.rebuild;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies a key that Kubernetes used to encrypt values at rest
/// (`k8s.io/apiserver/pkg/storage/value/encrypt`, prefix `k8s:enc:PROVIDER:VERSION:KEY:`). The
/// restored values are unreadable without that key.
public record KubernetesEncryptionKey(String provider, String version, String key)
        implements Comparable<KubernetesEncryptionKey> {
    private static final Pattern PREFIX =
            Pattern.compile("k8s:enc:([\\w-]+):(v\\d+):([^:\\p{Cntrl}]+):.*", Pattern.DOTALL);
    static final int PREFIX_BYTES_MAX = 512;

    /// Parses the prefix of a value.
    static Optional<KubernetesEncryptionKey> of(byte[] value) {
        if (value.length < 8 || value[0] != 'k' || value[3] != ':') {
            return Optional.empty();
        }
        var beginning = Arrays.copyOf(value, Math.min(value.length, PREFIX_BYTES_MAX));
        var prefix = PREFIX.matcher(new String(beginning, StandardCharsets.ISO_8859_1));
        return prefix.matches()
                ? Optional.of(
                        new KubernetesEncryptionKey(
                                prefix.group(1), prefix.group(2), prefix.group(3)))
                : Optional.empty();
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

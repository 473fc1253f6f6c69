package dev.quorate.backup.inspect;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/// Groups keys by their first slash-separated path segments.
///
/// @param parts the number of segments, or 0 to choose automatically: the resource type for
///   Kubernetes keys, such as `/registry/pods/` or `/registry/apps.example.com/widgets/`, and
///   otherwise the first segment
public record PathDepth(int parts) {
    public static final PathDepth NATURAL = new PathDepth(0);
    public static final int PARTS_MAX = 64;

    /// Limits a group's name, because a key can have a megabyte and groups are kept in memory.
    static final int BYTES_MAX = 256;

    /// The key prefixes of Kubernetes and OpenShift.
    private static final List<byte[]> KUBERNETES =
            List.of(ascii("/registry/"), ascii("/kubernetes.io/"), ascii("/openshift.io/"));

    /// Services need one more segment to identify the type: services/specs and services/endpoints
    /// (`pkg/registry/core/rest/storage_core.go` in Kubernetes).
    private static final byte[] SERVICES = ascii("services");

    public PathDepth {
        if (parts < 0 || parts > PARTS_MAX) {
            throw new IllegalArgumentException("invalid depth %d".formatted(parts));
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /// Returns the key's group: its prefix up to and including a slash, or empty if it has no
    /// slash.
    public byte[] group(byte[] key) {
        int wanted = parts == 0 ? natural(key) : parts;
        int at = key.length > 0 && key[0] == '/' ? 1 : 0;
        int end = 0;
        for (int part = 0; part < wanted; part++) {
            int slash = slash(key, at);
            if (slash < 0) {
                break;
            }
            end = slash + 1;
            at = end;
        }
        return Arrays.copyOf(key, end);
    }

    /// Returns whether the key is below the prefix of a Kubernetes API server.
    static boolean isKubernetes(byte[] key) {
        return KUBERNETES.stream().anyMatch(root -> new KeyScope.Prefix(root).contains(key));
    }

    private static int natural(byte[] key) {
        for (var root : KUBERNETES) {
            if (new KeyScope.Prefix(root).contains(key)) {
                int end = slash(key, root.length);
                return end > 0 && twoParts(key, root.length, end) ? 3 : 2;
            }
        }
        return 1;
    }

    /// Returns true if the resource type is in the next segment, as it is after an API group name,
    /// which contains a dot.
    private static boolean twoParts(byte[] key, int from, int to) {
        for (int i = from; i < to; i++) {
            if (key[i] == '.') {
                return true;
            }
        }
        return Arrays.equals(key, from, to, SERVICES, 0, SERVICES.length);
    }

    private static int slash(byte[] key, int from) {
        for (int i = from; i < Math.min(key.length, BYTES_MAX); i++) {
            if (key[i] == '/') {
                return i;
            }
        }
        return -1;
    }
}

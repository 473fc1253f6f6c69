package dev.quorate.manager.spec.value;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// An etcd member ID: 64 bits, shown in hexadecimal.
///
/// etcd derives the ID from the peer URLs, cluster token and time
/// (`server/etcdserver/api/membership/member.go`). A member that is removed and added again gets a
/// new ID, and a removed ID is never reused.
public record MemberId(long value) implements Comparable<MemberId> {
    /// The value that etcd uses for "no member".
    public static final MemberId NONE = new MemberId(0);

    /// @throws IllegalArgumentException if `text` is not 1 to 16 hexadecimal digits
    public static MemberId parse(String text) {
        if (text.isEmpty() || text.length() > 16) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a member ID: expected 1 to 16 hexadecimal digits");
        }
        return new MemberId(Long.parseUnsignedLong(text, 16));
    }

    /// Returns the ID of a member that is bootstrapped or restored with one peer URL.
    public static MemberId ofBootstrap(String peerUrl, String clusterToken) {
        return new MemberId(hash((peerUrl + clusterToken).getBytes(StandardCharsets.UTF_8)));
    }

    /// Returns the hash from which etcd makes member and cluster IDs.
    public static long hash(byte[] input) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(input)).getLong();
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @Override
    public int compareTo(MemberId other) {
        return Long.compareUnsigned(value, other.value);
    }

    /// Returns 16 hexadecimal digits. Many JSON parsers would round a number of this size.
    @Override
    public String toString() {
        return "%016x".formatted(value);
    }
}

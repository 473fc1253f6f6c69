package dev.quorate.manager.state.etcd;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.function.Supplier;

/// Authenticates the values of the state. A value begins with the line `COUNTER HMAC`, and the HMAC
/// covers the store, the key, the counter and the content.
///
/// The counter is the key's creation revision plus its version. etcd raises this sum with every
/// put, even after a delete, and no client can choose it. A value is therefore valid only for the
/// one put that a manager made it for, which any manager can check without a memory of its own. A
/// restored snapshot has the same revisions and versions, and remains valid.
///
/// @param storeId returns a name that no other state has
record ValueAuthenticator(
        EtcdStateSettings settings, StateCipher cipher, Supplier<String> storeId) {
    /// The counter of values that are created by one put, before their revision is known.
    static final long UNCOUNTED = 0;

    private static final int COUNTER_BYTES = 16;
    static final int HEADER_BYTES = COUNTER_BYTES + 1 + 64 + 1;

    static long counter(Entry entry) {
        return entry.createRevision() + entry.version();
    }

    byte[] sign(String key, long counter, byte[] content) {
        var count = HexFormat.of().toHexDigits(counter);
        var context = String.join("\0", storeId.get(), settings.prefix() + key, count, "");
        var mac = cipher.mac(concat(context, content));
        return concat(count + " " + HexFormat.of().formatHex(mac) + "\n", content);
    }

    private static byte[] concat(String head, byte[] tail) {
        var first = head.getBytes(StandardCharsets.UTF_8);
        var both = Arrays.copyOf(first, first.length + tail.length);
        System.arraycopy(tail, 0, both, first.length, tail.length);
        return both;
    }

    /// Returns the content of a value.
    ///
    /// @throws OperatorException unless a manager wrote it for this key and counter
    byte[] verify(String key, long counter, byte[] value) {
        if (value.length >= HEADER_BYTES) {
            var content = Arrays.copyOfRange(value, HEADER_BYTES, value.length);
            if (MessageDigest.isEqual(value, sign(key, counter, content))) {
                return content;
            }
            var stated = new String(value, 0, COUNTER_BYTES, StandardCharsets.US_ASCII);
            if (stated.matches("[0-9a-f]+")
                    && MessageDigest.isEqual(
                            value, sign(key, HexFormat.fromHexDigitsToLong(stated), content))) {
                throw refused(key, "an earlier value was written again outside Quorate");
            }
        }
        throw refused(key, "it was written outside Quorate, or is corrupt");
    }

    OperatorException refused(String key, String cause) {
        var name = settings.prefix() + key;
        return ErrorCode.STATE_NOT_AUTHENTIC.error(
                "cannot authenticate %s in the state cluster: %s"
                        .formatted(Text.printable(name), cause),
                "The value was not used.",
                Remedy.check(
                        "revoke the writer's access to the state cluster, then see \"A value is not"
                                + " authentic\" in docs/guide/managers.md"));
    }
}

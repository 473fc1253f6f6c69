package dev.quorate.manager.release;

import dev.quorate.io.Sha256;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;

/// Converts the digests of binaries to and from their stored form, a map by file name.
public final class DigestNames {

    private DigestNames() {}

    public static Map<String, String> names(Map<EtcdBinary, Sha256> digests) {
        var names = new TreeMap<String, String>();
        digests.forEach((binary, digest) -> names.put(binary.fileName(), digest.hex()));
        return names;
    }

    /// @throws IllegalArgumentException if a digest is invalid
    public static Map<EtcdBinary, Sha256> digests(Map<String, String> names) {
        var digests = new EnumMap<EtcdBinary, Sha256>(EtcdBinary.class);
        names.forEach((name, hex) ->
                EtcdBinary.named(name).ifPresent(binary -> digests.put(binary, new Sha256(hex))));
        return Collections.unmodifiableMap(digests);
    }
}

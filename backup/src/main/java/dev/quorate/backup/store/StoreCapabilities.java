package dev.quorate.backup.store;

import java.util.ArrayList;
import java.util.List;

/// The detected behavior of a store, which varies between S3-compatible servers.
///
/// @param conditionalPut for single-part objects
/// @param conditionalMultipart for multipart objects, which some servers treat differently
public record StoreCapabilities(
        ConditionalWrites conditionalPut, ConditionalWrites conditionalMultipart) {
    /// A server's handling of a write that requires the object to be absent.
    public enum ConditionalWrites {
        /// Exactly one of several concurrent writers succeeds.
        HONOURED,
        /// The server rejects conditional writes. The store checks for the object, writes
        /// unconditionally and reads back.
        REFUSED,
        /// The server ignores the condition and overwrites. Handled like `REFUSED`.
        IGNORED
    }

    public static final StoreCapabilities OF_A_DIRECTORY =
            new StoreCapabilities(ConditionalWrites.HONOURED, ConditionalWrites.HONOURED);

    /// Returns warnings about the store for the operator, or an empty list.
    public List<String> caveats() {
        var caveats = new ArrayList<String>();
        addCaveat(caveats, "single-part uploads", conditionalPut);
        addCaveat(caveats, "multipart uploads", conditionalMultipart);
        return List.copyOf(caveats);
    }

    private static void addCaveat(List<String> caveats, String what, ConditionalWrites found) {
        var verb =
                switch (found) {
                    case HONOURED -> "";
                    case REFUSED -> "rejects";
                    case IGNORED -> "ignores";
                };
        if (!verb.isEmpty()) {
            caveats.add(
                    "the server %s conditional writes for %s, so concurrent writers can overwrite each other; allow only one Quorate instance to write to this store"
                            .formatted(verb, what));
        }
    }
}

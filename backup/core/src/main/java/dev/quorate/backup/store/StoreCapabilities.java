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
        HONORED,
        /// The server rejects conditional writes. The store checks for the object, writes
        /// unconditionally and reads back.
        REFUSED,
        /// The server ignores the condition and overwrites. Handled like `REFUSED`.
        IGNORED
    }

    public static final StoreCapabilities DIRECTORY =
            new StoreCapabilities(ConditionalWrites.HONORED, ConditionalWrites.HONORED);

    /// Returns warnings about the store for the operator, or an empty list.
    public List<String> warnings() {
        var warnings = new ArrayList<String>();
        addCaveat(warnings, "single-part uploads", conditionalPut);
        addCaveat(warnings, "multipart uploads", conditionalMultipart);
        return List.copyOf(warnings);
    }

    private static void addCaveat(List<String> warnings, String what, ConditionalWrites found) {
        var verb =
                switch (found) {
                    case HONORED -> "";
                    case REFUSED -> "rejects";
                    case IGNORED -> "ignores";
                };
        if (!verb.isEmpty()) {
            warnings.add(
                    "the server %s conditional writes for %s, so concurrent writers can overwrite each other; allow only one Quorate instance to write to this store"
                            .formatted(verb, what));
        }
    }
}

package dev.quorate.manager.claim.model;

import java.util.stream.Stream;

/// One version of a cluster's spec, CAs and signing key. The strings have 6 hexadecimal digits.
/// They detect accidents; signatures and root's file permissions protect them from attackers.
///
/// @param id derived from the previous version and the new settings, so that identical copies of a
///   state agree
/// @param cas changes with the CAs that the members trust
/// @param recipients changes with the recipients of the backups and of the escrow
public record SettingsVersion(long number, String id, String cas, String recipients) {
    /// Precedes the first version.
    public static final SettingsVersion NONE = new SettingsVersion(0, "000000", "000000", "000000");

    public SettingsVersion {
        if (number < 0 || !Stream.of(id, cas, recipients).allMatch(FencingToken::isId)) {
            throw new IllegalArgumentException("not a valid settings version");
        }
    }

    /// Returns the part that identifies the version, as in `7:3fa9c0`.
    String label() {
        return number + ":" + id;
    }

    /// Returns the part that changes with the CAs and the recipients.
    String keys() {
        return cas + ":" + recipients;
    }
}

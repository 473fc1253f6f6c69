package dev.quorate.manager.claim.model;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;

/// The claim and the settings version under which a manager has changed a host or written to a
/// store.
public record FencingToken(Claim claim, SettingsVersion settings) {
    /// Orders by the claim first, so that an isolated manager cannot outrank its successor by
    /// changing its spec.
    public static final Comparator<FencingToken> ORDER =
            Comparator.comparing(FencingToken::claim)
                    .thenComparingLong(token -> token.settings().number());

    private static final Pattern ID = Pattern.compile("[0-9a-f]{6}");

    /// `claim.sh` has the same pattern.
    private static final Pattern TEXT =
            Pattern.compile("([0-9]{1,15}:[0-9a-f]{6}:){2}([0-9a-f]{6}:){2}[A-Za-z0-9_.-]{0,24}");

    static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /// Reads the result of [#text]. A damaged record counts as none, so that it locks no manager
    /// out.
    public static Optional<FencingToken> parse(String text) {
        if (!TEXT.matcher(text).matches()) {
            return Optional.empty();
        }
        String[] fields = text.split(":", -1);
        var claim = new Claim(Long.parseLong(fields[0]), fields[1], fields[6]);
        var settings =
                new SettingsVersion(Long.parseLong(fields[2]), fields[3], fields[4], fields[5]);
        return Optional.of(new FencingToken(claim, settings));
    }

    /// Returns the form that hosts record. It is the target of a symbolic link, which ext4 can
    /// write on a full disk if it has less than 60 bytes.
    public String text() {
        return String.join(
                ":",
                Long.toString(claim.number()),
                claim.id(),
                settings.label(),
                settings.cas(),
                settings.recipients(),
                claim.machine());
    }
}

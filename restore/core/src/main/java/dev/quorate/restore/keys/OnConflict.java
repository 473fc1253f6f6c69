package dev.quorate.restore.keys;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.util.List;
import java.util.Locale;

/// The policy for a key whose write would discard other work.
public enum OnConflict {
    /// Write no keys at all.
    FAIL,
    /// Leave the key unchanged and write the others.
    SKIP,
    /// Write the key anyway.
    OVERWRITE;

    private static final int CONFLICTS_NAMED = 5;

    /// Returns the error for conflicts under [#FAIL].
    ///
    /// @param names all or the first that are in conflict
    /// @param command repeats the request, without a policy
    public static OperatorException refusal(String problem, List<String> names, Remedy command) {
        String named = String.join(", ", names.subList(0, Math.min(CONFLICTS_NAMED, names.size())));
        return ErrorCode.KEYS_CONFLICT.error(
                "%s: %s%s".formatted(problem, named, names.size() > CONFLICTS_NAMED ? ", ..." : ""),
                command.with("--on-conflict", "skip")
                        .comment("keeps their current state")
                        .or(
                                command.with("--on-conflict", "overwrite")
                                        .comment("discards their current state")));
    }

    /// Adds this policy to a command, unless it is the default.
    public Remedy addTo(Remedy command) {
        return this == FAIL ? command : command.with("--on-conflict", text());
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}

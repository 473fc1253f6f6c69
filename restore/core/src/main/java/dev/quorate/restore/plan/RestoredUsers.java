package dev.quorate.restore.plan;

import java.util.List;
import java.util.Optional;

/// Says how the users and roles of a restore relate to those of its target. They come from the
/// snapshot, because a watch does not report them. A reader of single keys restores none.
///
/// @param loss a clause that says how they may differ from the target's; empty if nothing shows a
///   difference
/// @param newer whether they are from a later snapshot, and may have changed after the target
/// @param notes sentences for the plan
public record RestoredUsers(Optional<String> loss, boolean newer, List<String> notes) {
    public static final RestoredUsers UNCHANGED =
            new RestoredUsers(Optional.empty(), false, List.of());

    public RestoredUsers {
        notes = List.copyOf(notes);
    }
}

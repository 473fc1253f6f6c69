package dev.quorate.manager.replace;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.List;

/// A statement in the plan of a restore.
///
/// @param routine whether it needs no attention for this data and this target, so that only `-v`
///   and JSON show it. A statement about lost data or an omitted check is never routine.
public record PlanNote(@JsonValue String text, boolean routine) {
    public static PlanNote of(String text) {
        return new PlanNote(text, false);
    }

    public static List<PlanNote> ofAll(List<String> texts) {
        return texts.stream().map(PlanNote::of).toList();
    }

    public static PlanNote routine(String text) {
        return new PlanNote(text, true);
    }
}

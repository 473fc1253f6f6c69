package dev.quorate.app.adoption;

import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.List;

/// The result of `cluster forget`, or of applying a spec.
///
/// @param changed false if there was nothing to do, or for a dry run
/// @param changes the fields of the spec that differ
public record AdoptionOutcome(String name, boolean changed, List<SpecDiff.Change> changes) {
    public AdoptionOutcome(String name, boolean changed) {
        this(name, changed, List.of());
    }
}

package dev.quorate.manager.claim;

import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// The fields of a spec whose weakening an operator has confirmed.
///
/// @param fields paths below `spec`. `SECTION.enabled` confirms the removal of a whole section
public record SettingsConfirmation(Set<String> fields) {
    public static final SettingsConfirmation NONE = new SettingsConfirmation(Set.of());

    public SettingsConfirmation {
        fields = Set.copyOf(fields);
    }

    /// Returns the confirmation of changes that the operator has seen and accepted.
    public static SettingsConfirmation of(List<SpecDiff.Change> weakenings) {
        return new SettingsConfirmation(
                weakenings.stream().map(SpecDiff.Change::field).collect(Collectors.toSet()));
    }

    public boolean isEmpty() {
        return fields.isEmpty();
    }

    /// Returns the changes that this confirmation does not cover.
    List<SpecDiff.Change> missingFrom(List<SpecDiff.Change> weakenings) {
        return weakenings.stream().filter(change -> !covers(change)).toList();
    }

    private boolean covers(SpecDiff.Change change) {
        return fields.contains(change.field())
                || (change.after().isEmpty() && fields.contains(change.sectionSwitch()));
    }
}

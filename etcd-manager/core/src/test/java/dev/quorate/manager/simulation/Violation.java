package dev.quorate.manager.simulation;

/// An invariant violation. It extends [Error] so that the code under test does not catch it.
public final class Violation extends Error {
    private final String invariant;

    /// @param invariant the invariant's name, as listed in `docs/development/simulation.md`
    public Violation(String invariant, String what) {
        super(invariant + ": " + what, null, false, false);
        this.invariant = invariant;
    }

    public String invariant() {
        return invariant;
    }
}

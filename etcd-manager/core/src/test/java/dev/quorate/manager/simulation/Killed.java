package dev.quorate.manager.simulation;

/// Terminates a simulated process. Cleanup code that runs while it propagates has no side effects.
public final class Killed extends Error {
    public Killed() {
        super("killed", null, false, false);
    }
}

package dev.quorate.tests.model;

/// Signals that a sequence is inconclusive because the machine was too busy to meet its timing.
final class Disturbed extends Exception {
    private static final long serialVersionUID = 1;

    Disturbed(String why) {
        super(why);
    }
}

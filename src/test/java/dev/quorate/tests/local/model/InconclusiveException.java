package dev.quorate.tests.local.model;

/// Signals that a sequence is inconclusive because the machine was too busy to meet its timing.
final class InconclusiveException extends Exception {
    private static final long serialVersionUID = 1;

    InconclusiveException(String why) {
        super(why);
    }
}

package dev.quorate.manager.spec.value;

/// A value that does not do, with a remedy of its own instead of the field's usual one.
public final class InvalidValueException extends IllegalArgumentException {
    private final String remedy;

    public InvalidValueException(String message, String remedy) {
        super(message);
        this.remedy = remedy;
    }

    public String remedy() {
        return remedy;
    }
}

package dev.quorate.manager.spec.value;

/// Reports an invalid value with a specific remedy that overrides the field's default remedy.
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

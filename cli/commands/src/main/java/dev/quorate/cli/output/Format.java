package dev.quorate.cli.output;

/// The output formats of `-o`.
public enum Format {
    TABLE,
    WIDE,
    JSON,
    YAML;

    /// Returns whether the format is machine-readable.
    public boolean document() {
        return this == JSON || this == YAML;
    }
}

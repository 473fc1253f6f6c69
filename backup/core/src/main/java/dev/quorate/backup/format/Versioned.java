package dev.quorate.backup.format;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a record that is stored with a `format` field, and is not read from a newer format.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Versioned {
    /// Returns the format version that is written, which is also the newest that can be read.
    int format();

    /// Returns the paths of the numbers that must be at least 1.
    String[] positive() default {};
}

package dev.quorate.cli.option;

import dev.quorate.KeyText;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// A key or key prefix from the command line, where any byte can be written as `\xNN`.
public record KeyBytes(byte[] bytes) {
    public static final class Option implements ITypeConverter<KeyBytes> {
        @Override
        public KeyBytes convert(String text) {
            try {
                return new KeyBytes(KeyText.parse(text));
            } catch (IllegalArgumentException malformed) {
                throw new TypeConversionException(malformed.getMessage());
            }
        }
    }
}

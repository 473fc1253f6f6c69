package dev.quorate.manager.spec.yaml;

import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.math.BigInteger;
import java.util.regex.Pattern;

/// Parses a plain decimal integer within inclusive bounds.
public record IntegerText(int min, int max) implements Field.Rule<Integer> {
    public static final IntegerText PORT = new IntegerText(1, 65_535);

    private static final Pattern DIGITS = Pattern.compile("0|-?[1-9][0-9]{0,99}");
    private static final Pattern LEADING_ZERO = Pattern.compile("-?0[0-9]+");

    @Override
    public Integer read(Scalar value) {
        var text = value.text();
        if (LEADING_ZERO.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " has a leading 0, which some YAML parsers read as octal");
        }
        if (!DIGITS.matcher(text).matches()) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is not a whole number");
        }
        if (!value.plain()) {
            throw new InvalidValueException(
                    Excerpt.of(text) + " is quoted, so it is a string", "remove the quotes");
        }
        var number = new BigInteger(text);
        if (number.compareTo(BigInteger.valueOf(min)) < 0) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is less than " + min);
        }
        if (number.compareTo(BigInteger.valueOf(max)) > 0) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is greater than " + max);
        }
        return number.intValueExact();
    }
}

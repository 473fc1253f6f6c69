package dev.quorate.backup.kubernetes;

import dev.quorate.Text;

import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamConstraintsException;

/// The limits of nesting and size of one decoded object. They bound the memory that a value can
/// take, for any writer. An object beyond them may be valid, so its report names the limit.
final class ObjectLimits {
    /// Jackson writes at most 500 levels, and a report adds its own around an object.
    static final int DEPTH_MAX = 300;

    /// Names, values and brackets. A value of etcd's usual 1.5 MiB has hardly room for more.
    static final int TOKENS_MAX = 1_000_000;

    private static final int NAME_LENGTH_MAX = 50_000;
    private static final int NUMBER_LENGTH_MAX = 1_000;

    static final StreamReadConstraints JSON =
            StreamReadConstraints.builder()
                    .maxNestingDepth(DEPTH_MAX)
                    .maxTokenCount(TOKENS_MAX)
                    .maxNameLength(NAME_LENGTH_MAX)
                    .maxNumberLength(NUMBER_LENGTH_MAX)
                    .maxStringLength(Integer.MAX_VALUE)
                    .build();

    private ObjectLimits() {}

    static UnreadableValueException tooDeep() {
        return exceeded(DEPTH_MAX, "levels of nesting");
    }

    static UnreadableValueException tooLarge() {
        return exceeded(TOKENS_MAX, "names, values and brackets");
    }

    /// Names the limit that the parser has met. Only its message tells them apart.
    static UnreadableValueException of(StreamConstraintsException exceeded) {
        String message = String.valueOf(exceeded.getMessage());
        if (message.contains("getMaxNestingDepth")) {
            return tooDeep();
        }
        if (message.contains("getMaxTokenCount")) {
            return tooLarge();
        }
        if (message.contains("getMaxNameLength")) {
            return exceeded(NAME_LENGTH_MAX, "bytes in the name of a field");
        }
        if (message.contains("getMaxNumberLength")) {
            return exceeded(NUMBER_LENGTH_MAX, "digits in a number");
        }
        return new UnreadableValueException("the object exceeds a limit of Quorate's JSON parser");
    }

    private static UnreadableValueException exceeded(int limit, String unit) {
        return new UnreadableValueException(
                "the object exceeds Quorate's limit of %s %s".formatted(Text.number(limit), unit));
    }
}

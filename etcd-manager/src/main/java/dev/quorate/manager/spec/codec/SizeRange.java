package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

/// Parses a size within inclusive bounds.
record SizeRange(ByteSize min, ByteSize max) implements Field.Rule<ByteSize> {
    @Override
    public ByteSize read(Scalar value) {
        var size = ByteSize.parse(value.text());
        if (size.bytes() < min.bytes()) {
            throw new IllegalArgumentException(
                    "%s is less than %s".formatted(Excerpt.of(value.text()), min));
        }
        if (size.bytes() > max.bytes()) {
            throw new IllegalArgumentException(
                    "%s is greater than %s".formatted(Excerpt.of(value.text()), max));
        }
        return size;
    }
}

package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.time.Duration;

/// Parses a duration within inclusive bounds.
public record DurationRange(DurationText min, DurationText max) implements Field.Rule<Duration> {
    @Override
    public Duration read(Scalar value) {
        var duration = DurationText.parse(value.text()).duration();
        if (duration.compareTo(min.duration()) < 0) {
            throw new IllegalArgumentException(
                    "%s is shorter than %s".formatted(Excerpt.of(value.text()), min));
        }
        if (duration.compareTo(max.duration()) > 0) {
            throw new IllegalArgumentException(
                    "%s is longer than %s".formatted(Excerpt.of(value.text()), max));
        }
        return duration;
    }
}

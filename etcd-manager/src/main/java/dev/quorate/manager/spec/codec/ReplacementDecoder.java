package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.time.Duration;

/// Decodes `spec.replacement`.
public final class ReplacementDecoder {
    /// The `hostLost` default of one hour allows for a reboot with a long disk check.
    public static final ReplacementSettings DEFAULT =
            new ReplacementSettings(true, Duration.ofSeconds(10), Duration.ofMinutes(60), 2);

    private static final DurationRange DATA_LOST =
            new DurationRange(DurationText.parse("1s"), DurationText.parse("30d"));
    private static final DurationRange HOST_LOST =
            new DurationRange(DurationText.parse("1s"), DurationText.parse("30d"));
    private static final IntegerText PER_DAY = new IntegerText(1, 24);

    private ReplacementDecoder() {}

    static ReplacementSettings settings(Section section) {
        var automatic = section.optional("automatic", Scalar::asBoolean, "use true or false");
        var perDay = section.optional("maxPerDay", PER_DAY, "use 1 to 24, for example 2");
        var grace = section.section("grace", SectionSchema.GRACE);
        var dataLost =
                grace.flatMap(within ->
                        within.optional("dataLost", DATA_LOST, "use 1s to 30d, for example 10s"));
        var hostLost =
                grace.flatMap(within ->
                        within.optional("hostLost", HOST_LOST, "use 1s to 30d, for example 60m"));
        return new ReplacementSettings(
                automatic.orElse(DEFAULT.automatic()),
                dataLost.orElse(DEFAULT.dataLost()),
                hostLost.orElse(DEFAULT.hostLost()),
                perDay.orElse(DEFAULT.maxPerDay()));
    }
}

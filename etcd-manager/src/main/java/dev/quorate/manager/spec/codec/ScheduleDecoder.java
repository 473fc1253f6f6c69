package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec.DefragSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.DidYouMean;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.time.ZoneId;
import java.time.zone.ZoneRulesException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Decodes the schedules of backups, verification, drills and defragmentation.
public final class ScheduleDecoder {
    public static final ZoneId ZONE_DEFAULT = ZoneId.of("UTC");
    static final int SHARE_DEFAULT = 10;
    private static final int THRESHOLD_DEFAULT = 30;
    static final CronSchedule SNAPSHOTS_DEFAULT =
            new CronSchedule(Cron.parse("0 * * * *"), ZONE_DEFAULT);
    static final VerificationSettings VERIFICATION_DEFAULT =
            new VerificationSettings(
                    new CronSchedule(Cron.parse("30 4 * * *"), ZONE_DEFAULT), SHARE_DEFAULT);

    private static final String CRON_REMEDY =
            "use minute, hour, day of month, month and day of week, for example \"0 * * * *\"";
    private static final String ZONE_REMEDY =
            "use an IANA time zone name, for example Europe/Berlin or UTC";
    private static final String SHARE_REMEDY = "use 1% to 100%, for example 10%";
    private static final Pattern SHARE = Pattern.compile("([1-9][0-9]?|100)%");

    private ScheduleDecoder() {}

    /// Returns the schedule of a section that requires `cron`, or empty if it is invalid.
    static Optional<CronSchedule> schedule(Section section) {
        return inZone(
                section, section.require("cron", value -> Cron.parse(value.text()), CRON_REMEDY));
    }

    /// Returns the schedule of a section in which `cron` is optional.
    static CronSchedule schedule(Section section, CronSchedule otherwise) {
        var cron = section.optional("cron", value -> Cron.parse(value.text()), CRON_REMEDY);
        return inZone(section, Optional.of(cron.orElse(otherwise.cron()))).orElse(otherwise);
    }

    private static Optional<CronSchedule> inZone(Section section, Optional<Cron> cron) {
        var zone =
                section.has("timeZone")
                        ? section.optional("timeZone", ScheduleDecoder::zone, ZONE_REMEDY)
                        : Optional.of(ZONE_DEFAULT);
        return cron.flatMap(due -> zone.map(clocks -> new CronSchedule(due, clocks)));
    }

    /// @param spec the section `spec`
    static Optional<DefragSettings> defrag(Section spec) {
        return spec.section("maintenance", SectionSchema.MAINTENANCE)
                .flatMap(maintenance -> maintenance.section("defrag", SectionSchema.DEFRAG))
                .filter(Section::enabled)
                .flatMap(section -> {
                    var threshold =
                            section.optional("threshold", ScheduleDecoder::share, SHARE_REMEDY);
                    return schedule(section)
                            .map(due ->
                                    new DefragSettings(due, threshold.orElse(THRESHOLD_DEFAULT)));
                });
    }

    static VerificationSettings verification(Section section) {
        var share = section.optional("share", ScheduleDecoder::share, SHARE_REMEDY);
        return new VerificationSettings(
                schedule(section, VERIFICATION_DEFAULT.schedule()), share.orElse(SHARE_DEFAULT));
    }

    /// Rejects offsets such as `+02:00`: they ignore daylight saving time, which is rarely
    /// intended.
    private static ZoneId zone(Scalar value) {
        var name = value.text();
        var known = ZoneId.getAvailableZoneIds();
        if (known.contains(name)) {
            try {
                return ZoneId.of(name);
            } catch (ZoneRulesException unreadable) {
                throw new IllegalArgumentException(
                        "cannot load the time zone %s".formatted(Excerpt.of(name)), unreadable);
            }
        }
        var near = new DidYouMean(name).closest(List.copyOf(known), 3);
        var message = "%s is not a known time zone".formatted(Excerpt.of(name));
        if (near.isEmpty()) {
            throw new IllegalArgumentException(message);
        }
        throw new InvalidValueException(message, "use " + String.join(" or ", near));
    }

    private static int share(Scalar value) {
        var share = SHARE.matcher(value.text());
        if (!share.matches()) {
            throw new IllegalArgumentException(
                    "%s is not a whole percentage from 1%% to 100%%"
                            .formatted(Excerpt.of(value.text())));
        }
        return Integer.parseInt(share.group(1));
    }
}

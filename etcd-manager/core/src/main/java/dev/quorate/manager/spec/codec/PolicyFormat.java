package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.PERCENTAGE;
import static dev.quorate.manager.spec.codec.ValueType.duration;
import static dev.quorate.manager.spec.codec.ValueType.integer;
import static dev.quorate.manager.spec.codec.ValueType.parsed;
import static dev.quorate.manager.spec.codec.ValueType.size;
import static dev.quorate.manager.spec.codec.ValueType.text;

import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.DefragSettings;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.Policies;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.AgeRecipient;
import dev.quorate.manager.spec.value.DidYouMean;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.time.ZoneId;
import java.time.zone.ZoneRulesException;
import java.util.List;
import java.util.Optional;

/// Declares the keys that managed and adopted clusters share: backups, objectives and schedules.
final class PolicyFormat {
    private static final ValueType<Cron> CRON =
            parsed(
                            Cron::parse,
                            "use minute, hour, day of month, month and day of week, for example \"0"
                                    + " * * * *\"")
                    .writtenAs(cron -> ValueType.quoted(cron.text()))
                    .constraint("minLength: 9");
    private static final ValueType<ZoneId> ZONE =
            text(
                    PolicyFormat::zone,
                    "use an IANA time zone name, for example Europe/Berlin or UTC");
    private static final ValueType<List<String>> RECIPIENTS =
            ValueType.list(
                            value -> AgeRecipient.parse(value.text()),
                            "list public keys from age-keygen, for example [age1...]",
                            "type: string, pattern: '^age1[02-9ac-hj-np-z]{58}$'")
                    .writtenAs(keys -> "[" + String.join(", ", keys) + "]");

    private PolicyFormat() {}

    static Decoder<Policies> declare(Keys<Policies> spec) {
        var backup =
                backup(
                        spec.mapping("backup", "The backup stores, schedules and retention.")
                                .of(Policies::backup));
        var goals = spec.mapping("objectives", "Recovery objectives, which cluster status checks.");
        var objectives =
                goals.ifEnabled(all -> Optional.of(all.objectives()), PolicyFormat::objectives);
        var drills =
                spec.mapping("drills", "Scheduled restore drills.")
                        .ifEnabled(Policies::drills, keys -> schedule(keys, Optional.empty()));
        var defrag =
                spec.mapping("maintenance", "Scheduled maintenance.")
                        .mapping("defrag", "Scheduled defragmentation.")
                        .ifEnabled(Policies::defrag, PolicyFormat::defrag);
        return in -> {
            var policies =
                    new Policies(
                            backup.get(in),
                            objectives.get(in).orElse(ObjectiveSettings.NONE),
                            drills.get(in),
                            defrag.get(in));
            goals.mapping.section(in).ifPresent(section -> checkRpo(section, policies));
            return policies;
        };
    }

    private static Decoder<BackupSettings> backup(Keys<BackupSettings> keys) {
        var store = StoreFormat.declare(keys.ifPresent(BackupSettings::store));
        var second = keys.mapping("secondary", "A store in which the daemon keeps a copy.");
        var secondary = second.ifEnabled(BackupSettings::secondary, StoreFormat::required);
        var snapshots =
                keys.mapping("snapshots", "Scheduled snapshots.")
                        .unlessDisabled(BackupSettings::snapshots, at -> schedule(at, "0 * * * *"));
        var archive =
                keys.mapping("archive", "Continuous archiving of every change.")
                        .unlessDisabled(BackupSettings::archive, PolicyFormat::archive);
        var encryption =
                encryption(
                        keys.mapping(
                                "encryption",
                                "Encrypts new backups. A new repository in S3 or Azure needs this"
                                        + " section."));
        var escrow =
                recipients(
                        keys.mapping("escrow", "Stores an encrypted copy of Quorate's own keys.")
                                .of(BackupSettings::escrow));
        var retention =
                retention(
                        keys.mapping("retention", "The backups that pruning retains.")
                                .of(BackupSettings::retention));
        var verification =
                keys.mapping("verification", "Scheduled verification of stored backups.")
                        .unlessDisabled(BackupSettings::verification, PolicyFormat::verification);
        return in -> {
            var primary = store.get(in);
            var copy = secondary.get(in);
            if (copy.isPresent()
                    && copy.map(StoreAddress::id).equals(primary.map(StoreAddress::id))) {
                second.mapping
                        .section(in)
                        .orElseThrow()
                        .refuse(
                                "store",
                                "is the same as backup.store",
                                "use another bucket or directory");
            }
            Optional<List<String>> recipients = encryption.get(in);
            return new BackupSettings(
                    primary,
                    copy,
                    recipients.orElse(List.of()),
                    /* encryptionDisabled= */ recipients.isEmpty(),
                    escrow.get(in),
                    snapshots.get(in),
                    archive.get(in),
                    retention.get(in),
                    verification.get(in));
        };
    }

    private static Decoder<FlushSettings> archive(Keys<FlushSettings> keys) {
        var every =
                keys.key("flushEvery", duration("1s", "1h"), FlushSettings::flushEvery)
                        .byDefault("5s", "The longest time that a change waits for its upload.");
        var bytes =
                keys.key("flushBytes", size("64KiB", "256MiB"), FlushSettings::flushBytes)
                        .byDefault("4MiB", "The size at which changes are uploaded early.");
        return in -> new FlushSettings(every.get(in), bytes.get(in));
    }

    /// Decodes the recipients, which are absent only if the spec says `enabled: false`.
    private static Decoder<Optional<List<String>>> encryption(Keys<BackupSettings> keys) {
        var enabled =
                keys.keyIf("enabled", ValueType.BOOLEAN, PolicyFormat::statedEncryption)
                        .byDefault(
                                "true",
                                "Set to false to store unencrypted backups in S3 or Azure.");
        var recipients =
                keys.keyIf(
                                "recipients",
                                RECIPIENTS,
                                backup ->
                                        Optional.of(backup.recipients())
                                                .filter(all -> !all.isEmpty()))
                        .required("The age public keys to encrypt for.");
        return in -> {
            if (keys.mapping.section(in).isEmpty()) {
                return Optional.of(List.of());
            }
            if (!enabled.get(in)) {
                return Optional.empty();
            }
            return Optional.of(recipients.read(in).orElse(List.of()));
        };
    }

    private static Optional<Boolean> statedEncryption(BackupSettings backup) {
        return backup.encryptionDisabled() ? Optional.of(false) : Optional.empty();
    }

    private static Decoder<List<String>> recipients(Keys<List<String>> section) {
        var recipients =
                section.ifEnabled(
                        all -> Optional.of(all).filter(list -> !list.isEmpty()),
                        keys -> {
                            var key = keys.key("recipients", RECIPIENTS, all -> all);
                            return key.required("The age public keys to encrypt for.")::read;
                        });
        return in -> recipients.get(in).orElse(List.of());
    }

    private static Decoder<RetentionSettings> retention(Keys<RetentionSettings> keys) {
        var keep =
                keys.key("keep", integer(1, 10_000), RetentionSettings::keep)
                        .byDefault("7", "The minimum number of newest verified backups to retain.");
        var window =
                keys.key("window", duration("1h", "100y"), RetentionSettings::window)
                        .byDefault(
                                "14d",
                                "The recovery window, in which every point stays restorable.");
        var thinAfter =
                keys.key("thinAfter", duration("1h", "100y"), RetentionSettings::thinAfter)
                        .byDefault(
                                "2d",
                                "The age after which backups in the window are thinned"
                                        + " to one per day where the archive covers them.");
        var daily =
                keys.key("daily", integer(0, 3_660), RetentionSettings::daily)
                        .byDefault("30", "The number of days to retain one backup per day.");
        var weekly =
                keys.key("weekly", integer(0, 520), RetentionSettings::weekly)
                        .byDefault("12", "The number of weeks to retain one backup per week.");
        return in ->
                new RetentionSettings(
                        keep.get(in),
                        window.get(in),
                        thinAfter.get(in),
                        daily.get(in),
                        weekly.get(in));
    }

    private static Decoder<VerificationSettings> verification(Keys<VerificationSettings> keys) {
        var schedule = schedule(keys.of(VerificationSettings::schedule), "30 4 * * *");
        var share =
                keys.key("share", PERCENTAGE, VerificationSettings::sharePercent)
                        .byDefault("10%", "The share of stored data to verify per run.");
        return in -> new VerificationSettings(schedule.get(in), share.get(in));
    }

    private static Decoder<Optional<ObjectiveSettings>> objectives(Keys<ObjectiveSettings> keys) {
        var rpo =
                keys.keyIf("rpo", duration("1s", "1y").example("30s"), ObjectiveSettings::rpo)
                        .optional("The maximum acceptable data loss.");
        var rto =
                keys.keyIf("rto", duration("1s", "1y").example("10m"), ObjectiveSettings::rto)
                        .optional("The maximum acceptable restore time.");
        return in -> Optional.of(new ObjectiveSettings(rpo.read(in), rto.read(in)));
    }

    private static void checkRpo(Section objectives, Policies policies) {
        var rpo = policies.objectives().rpo();
        var flush = policies.backup().archive().map(FlushSettings::flushEvery);
        if (rpo.isPresent() && flush.isEmpty() && policies.backup().snapshots().isEmpty()) {
            objectives.refuse(
                    "rpo",
                    "cannot be met without archiving or scheduled snapshots",
                    "enable backup.archive or backup.snapshots, or remove rpo");
        } else if (rpo.isPresent() && flush.isPresent() && rpo.get().compareTo(flush.get()) < 0) {
            objectives.refuse(
                    "rpo",
                    "cannot be met: %s is shorter than archive.flushEvery (%s)"
                            .formatted(new DurationText(rpo.get()), new DurationText(flush.get())),
                    "lower flushEvery or raise rpo");
        }
    }

    private static Decoder<Optional<DefragSettings>> defrag(Keys<DefragSettings> keys) {
        var schedule = schedule(keys.of(DefragSettings::schedule), Optional.empty());
        var threshold =
                keys.key("threshold", PERCENTAGE, DefragSettings::thresholdPercent)
                        .byDefault("30%", "The unused share from which a member is defragmented.");
        return in -> {
            var percent = threshold.get(in);
            return schedule.get(in).map(due -> new DefragSettings(due, percent));
        };
    }

    private static Decoder<CronSchedule> schedule(Keys<CronSchedule> keys, String byDefault) {
        var schedule = schedule(keys, Optional.of(byDefault));
        return in -> schedule.get(in).orElseThrow();
    }

    /// @param byDefault empty if `cron` is required
    private static Decoder<Optional<CronSchedule>> schedule(
            Keys<CronSchedule> keys, Optional<String> byDefault) {
        var text = "Minute, hour, day of month, month and day of week, or the Quartz format.";
        var key = keys.key("cron", CRON, CronSchedule::cron);
        var cron = byDefault.isEmpty() ? key.required(text) : key.byDefault(byDefault.get(), text);
        var zone =
                keys.key("timeZone", ZONE, CronSchedule::zone)
                        .byDefault("UTC", "An IANA time zone name, such as Europe/Berlin.");
        return in -> {
            var clocks = zone.get(in);
            return cron.read(in).or(cron::defaultValue).map(due -> new CronSchedule(due, clocks));
        };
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
}

package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.spec.value.AgeRecipient;
import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Decodes `spec.backup`.
public final class BackupDecoder {
    public static final RetentionSettings RETENTION_DEFAULT =
            new RetentionSettings(7, Duration.ofDays(14), 30, 12);
    public static final FlushSettings FLUSH_DEFAULT =
            new FlushSettings(Duration.ofSeconds(5), 4L << 20);

    /// The settings of a spec without a `backup` section: hourly snapshots, continuous archiving
    /// and daily verification.
    public static final BackupSettings DEFAULT = new BackupDecoder(Optional.empty()).settings();

    private static final String STORE_REMEDY =
            "use file:///srv/backups or s3://bucket/prefix, or omit the field";
    private static final String RECIPIENTS_REMEDY =
            "list public keys from age-keygen, for example [age1...]";
    private static final String KEEP_REMEDY = "use 1 to 10000, for example 7";
    private static final String WINDOW_REMEDY = "use 1h to 100y, for example 14d";
    private static final String DAILY_REMEDY = "use 0 to 3660, for example 30";
    private static final String WEEKLY_REMEDY = "use 0 to 520, for example 12";
    private static final String FLUSH_EVERY_REMEDY = "use 1s to 1h, for example 5s";
    private static final String FLUSH_BYTES_REMEDY = "use 64KiB to 256MiB, for example 4MiB";
    private static final IntegerText KEEP = new IntegerText(1, 10_000);
    private static final IntegerText DAILY = new IntegerText(0, 3_660);
    private static final IntegerText WEEKLY = new IntegerText(0, 520);
    private static final DurationRange FLUSH_EVERY =
            new DurationRange(DurationText.parse("1s"), DurationText.parse("1h"));
    private static final SizeRange FLUSH_BYTES =
            new SizeRange(ByteSize.parse("64KiB"), ByteSize.parse("256MiB"));
    private static final DurationRange WINDOW =
            new DurationRange(DurationText.parse("1h"), DurationText.parse("100y"));

    private final Optional<Section> section;

    BackupDecoder(Optional<Section> section) {
        this.section = section;
    }

    BackupSettings settings() {
        var retention =
                section.flatMap(backup -> backup.section("retention", SectionSchema.RETENTION))
                        .map(BackupDecoder::retention);
        var store = section.flatMap(backup -> store(backup, SectionSchema.S3));
        return new BackupSettings(
                store,
                secondary(store),
                recipients("encryption", SectionSchema.ENCRYPTION),
                recipients("escrow", SectionSchema.ESCROW),
                unlessDisabled(
                        "snapshots",
                        SectionSchema.SNAPSHOTS,
                        snapshots ->
                                ScheduleDecoder.schedule(
                                        snapshots, ScheduleDecoder.SNAPSHOTS_DEFAULT),
                        ScheduleDecoder.SNAPSHOTS_DEFAULT),
                unlessDisabled(
                        "archive", SectionSchema.ARCHIVE, BackupDecoder::flush, FLUSH_DEFAULT),
                retention.orElse(RETENTION_DEFAULT),
                unlessDisabled(
                        "verification",
                        SectionSchema.VERIFICATION,
                        ScheduleDecoder::verification,
                        ScheduleDecoder.VERIFICATION_DEFAULT));
    }

    /// Returns the settings of a feature that is on by default, or empty for `enabled: false`. The
    /// other fields are validated in both cases.
    private <T> Optional<T> unlessDisabled(
            String name, SectionSchema part, Function<Section, T> decoder, T otherwise) {
        var inner = section.flatMap(backup -> backup.section(name, part));
        var enabled = inner.map(Section::enabled);
        var settings = inner.map(decoder).orElse(otherwise);
        return enabled.orElse(true) ? Optional.of(settings) : Optional.empty();
    }

    private List<String> recipients(String name, SectionSchema part) {
        return section.flatMap(backup -> backup.section(name, part))
                .filter(Section::enabled)
                .flatMap(inner ->
                        inner.requireList(
                                "recipients",
                                value -> AgeRecipient.parse(value.text()),
                                RECIPIENTS_REMEDY))
                .orElse(List.of());
    }

    private static FlushSettings flush(Section archive) {
        return new FlushSettings(
                archive.optional("flushEvery", FLUSH_EVERY, FLUSH_EVERY_REMEDY)
                        .orElse(FLUSH_DEFAULT.flushEvery()),
                archive.optional("flushBytes", FLUSH_BYTES, FLUSH_BYTES_REMEDY)
                        .map(ByteSize::bytes)
                        .orElse(FLUSH_DEFAULT.flushBytes()));
    }

    private Optional<StoreAddress> secondary(Optional<StoreAddress> primary) {
        var secondary =
                section.flatMap(backup -> backup.section("secondary", SectionSchema.SECONDARY))
                        .filter(Section::enabled);
        if (secondary.isEmpty()) {
            return Optional.empty();
        }
        var store = store(secondary.get(), SectionSchema.SECONDARY_S3);
        if (!secondary.get().has("store") && !secondary.get().has("s3")) {
            secondary.get().refuse("store", "is required", "use s3://bucket/prefix");
        } else if (store.isPresent()
                && store.map(StoreAddress::identity).equals(primary.map(StoreAddress::identity))) {
            secondary
                    .get()
                    .refuse(
                            "store",
                            "is the same as backup.store",
                            "use another bucket or directory");
        }
        return store;
    }

    private static Optional<StoreAddress> store(Section backup, SectionSchema s3) {
        var options = backup.section("s3", s3).map(BackupDecoder::options);
        var address =
                backup.optional("store", value -> StoreAddress.parse(value.text()), STORE_REMEDY);
        if (address.isEmpty()) {
            if (options.isPresent() && !backup.has("store")) {
                backup.refuse("store", "is required when s3 is set", "use s3://bucket/prefix");
            }
            return address;
        }
        return Optional.of(
                switch (address.get()) {
                    case StoreAddress.Directory directory -> {
                        options.ifPresent(_ -> refuseOptions(backup));
                        yield directory;
                    }
                    case StoreAddress.S3(var bucket, var prefix, var none) ->
                            new StoreAddress.S3(bucket, prefix, options.orElse(none));
                });
    }

    private static void refuseOptions(Section backup) {
        backup.refuse(
                "s3",
                "is set, but the store is a directory",
                "remove s3, or set store: s3://bucket/prefix");
    }

    private static StoreAddress.Options options(Section s3) {
        return new StoreAddress.Options(
                s3.optional(
                        "endpoint",
                        value -> StoreAddressParser.endpoint(value.text()),
                        "use a scheme, host and port, for example https://s3.example.com:9000"),
                s3.optional(
                        "region",
                        BackupDecoder::region,
                        "use a region name, for example eu-central-1"),
                s3.optional("pathStyle", Scalar::asBoolean, "use true or false").orElse(false),
                s3.optional("caFile", BackupDecoder::caFile, "use the path of a PEM file"),
                s3.optional(
                        "profile",
                        value -> StoreAddressParser.profile(value.text()),
                        "use a profile of ~/.aws/config"),
                s3.optional(
                        "kmsKeyId",
                        value -> StoreAddressParser.kmsKeyId(value.text()),
                        "use a key's ID, ARN or alias"),
                s3.optional(
                        "storageClass",
                        value -> StoreAddressParser.storageClass(value.text()),
                        "use a storage class, for example STANDARD_IA"),
                Optional.empty());
    }

    private static String region(Scalar value) {
        var region = StoreAddressParser.region(value.text());
        value.refuseAmbiguity();
        return region;
    }

    private static Path caFile(Scalar value) {
        var file = StoreAddressParser.caFile(value.text());
        if (!file.isAbsolute()) {
            throw new InvalidValueException(
                    Excerpt.of(value.text()) + " is not an absolute path",
                    "use an absolute path, for example /etc/ssl/store-ca.pem");
        }
        return file;
    }

    private static RetentionSettings retention(Section section) {
        return new RetentionSettings(
                section.optional("keep", KEEP, KEEP_REMEDY).orElse(RETENTION_DEFAULT.keep()),
                section.optional("window", WINDOW, WINDOW_REMEDY)
                        .orElse(RETENTION_DEFAULT.window()),
                section.optional("daily", DAILY, DAILY_REMEDY).orElse(RETENTION_DEFAULT.daily()),
                section.optional("weekly", WEEKLY, WEEKLY_REMEDY)
                        .orElse(RETENTION_DEFAULT.weekly()));
    }
}

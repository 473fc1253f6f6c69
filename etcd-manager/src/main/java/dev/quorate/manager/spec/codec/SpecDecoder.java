package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Makes a specification of a document, or puts down all that is wrong with it.
public final class SpecDecoder {
    static final String API_VERSION = "quorate.dev/v1";
    static final String KIND = "EtcdCluster";
    public static final TlsSettings TLS_DEFAULT =
            new TlsSettings(Duration.ofDays(90), Duration.ofDays(3_650));

    private static final int VERSION_LENGTH_MAX = 40;
    private static final int MEMBERS_MAX = 7;

    /// From one odd number of voters to the next.
    private static final int STEP = 2;

    private static final String MEMBERS_REMEDY = "write 1, 3, 5 or 7";
    private static final String LEAF_REMEDY = "write 1h to 5y, for example 90d";
    private static final String CA_REMEDY = "write 1d to 30y, for example 10y";
    private static final DurationRange LEAF =
            new DurationRange(DurationText.parse("1h"), DurationText.parse("5y"));
    private static final DurationRange CA =
            new DurationRange(DurationText.parse("1d"), DurationText.parse("30y"));

    private final ProblemCollector problems;
    private final Path defaultStore;
    private final SpecOrigin author;
    private final Optional<FlagNames> known;
    private final Optional<ClusterSpec> living;

    /// @param known the flags that etcd has; empty when that is not to be checked
    /// @param living what the cluster that it is for is to be so far; empty for a new one
    SpecDecoder(
            ProblemCollector problems,
            Path defaultStore,
            SpecOrigin author,
            Optional<FlagNames> known,
            Optional<ClusterSpec> living) {
        this.problems = problems;
        this.defaultStore = defaultStore;
        this.author = author;
        this.known = known;
        this.living = living;
    }

    /// The specification; empty only when `problems` has something to tell.
    Optional<ClusterSpec> decode(Mapping root) {
        var document = Section.of(problems, "", root.at(), root, SectionSchema.DOCUMENT);
        document.require(
                "apiVersion", value -> exactly(value, API_VERSION), "write " + API_VERSION);
        document.require("kind", value -> exactly(value, KIND), "write " + KIND);
        var name =
                document.requireSection("metadata", SectionSchema.METADATA)
                        .flatMap(metadata ->
                                metadata.require("name", DnsLabel::read, DnsLabel.REMEDY));
        return document.requireSection("spec", SectionSchema.SPEC)
                .flatMap(section -> spec(name, section));
    }

    private Optional<ClusterSpec> spec(Optional<DnsLabel> name, Section section) {
        var version = section.optional("version", SpecDecoder::version, versionRemedy());
        var members = section.require("members", this::members, MEMBERS_REMEDY);
        var etcd = new EtcdDecoder(section.section("etcd", SectionSchema.ETCD));
        var backup = new BackupDecoder(section.section("backup", SectionSchema.BACKUP)).settings();
        var hosts = new HostsDecoder(section, etcd.defaults(), storeDirectory(backup)).hosts();
        if (author == SpecOrigin.PERSON) {
            hosts.ifPresent(drafts -> drafts.forEach(HostDraft::refuseName));
        }
        var tls =
                section.section("tls", SectionSchema.TLS).map(SpecDecoder::tls).orElse(TLS_DEFAULT);
        var replacement =
                section.section("replacement", SectionSchema.REPLACEMENT)
                        .map(ReplacementDecoder::settings)
                        .orElse(ReplacementDecoder.DEFAULT);
        var objectives =
                section.section("objectives", SectionSchema.OBJECTIVES)
                        .map(within -> ObjectivesDecoder.objectives(within, backup))
                        .orElse(ObjectiveSettings.NONE);
        var drills =
                section.section("drills", SectionSchema.DRILLS).flatMap(ScheduleDecoder::timetable);
        var settings = etcd.settings(known);
        refuseChange(section, version.orElse(EtcdVersion.DEFAULT));
        if (members.isPresent() && hosts.isPresent() && members.get() > hosts.get().size()) {
            section.refuse(
                    "members",
                    "%d members do not fit on %d hosts"
                            .formatted(members.get(), hosts.get().size()),
                    "add hosts, or lower the number");
        }
        if (!problems.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new ClusterSpec(
                        name.orElseThrow().text(),
                        version.orElse(EtcdVersion.DEFAULT),
                        members.orElseThrow(),
                        hosts.orElseThrow().stream().map(HostDraft::finished).toList(),
                        settings,
                        tls,
                        replacement,
                        backup,
                        objectives,
                        drills));
    }

    /// Which etcd to ask for its flags was read from the same file a moment ago.
    private void refuseChange(Section section, EtcdVersion version) {
        known.filter(names -> !names.version().equals(version))
                .ifPresent(names ->
                        section.refuse(
                                "version",
                                "changed from %s to %s while it was read"
                                        .formatted(names.version(), version),
                                "run the command again"));
    }

    private Optional<Path> storeDirectory(BackupSettings backup) {
        return switch (backup.store().orElse(new StoreAddress.Directory(defaultStore))) {
            case StoreAddress.Directory(var path) -> Optional.of(path);
            case StoreAddress.S3 bucket -> Optional.empty();
        };
    }

    private static String exactly(Scalar value, String expected) {
        if (!value.text().equals(expected)) {
            throw new IllegalArgumentException(
                    "%s is not known to this version of Quorate"
                            .formatted(Excerpt.of(value.text())));
        }
        return expected;
    }

    private static String versionRemedy() {
        return "or leave it out for " + EtcdVersion.DEFAULT;
    }

    private static EtcdVersion version(Scalar value) {
        if (value.text().length() > VERSION_LENGTH_MAX
                || !value.text().codePoints().allMatch(Excerpt::isVisible)) {
            throw new InvalidValueException(
                    Excerpt.of(value.text()) + " is not an etcd version",
                    "write a release, for example %s".formatted(EtcdVersion.DEFAULT));
        }
        var version = EtcdVersion.parse(value.text());
        version.refusedAsTarget()
                .ifPresent(reason -> {
                    throw new InvalidValueException(
                            "etcd %s is not run: %s".formatted(version, reason),
                            "write a newer release, for example %s".formatted(EtcdVersion.DEFAULT));
                });
        return version;
    }

    private int members(Scalar value) {
        var members = new IntegerText(1, MEMBERS_MAX).read(value);
        if (author == SpecOrigin.PERSON && members % 2 == 0) {
            throw new IllegalArgumentException(
                    "%d voters tolerate no more failures than %d".formatted(members, members - 1));
        }
        living.filter(now -> now.members() - members > STEP)
                .ifPresent(now -> {
                    throw new InvalidValueException(
                            "%d instead of %d voters is more than one step"
                                    .formatted(members, now.members()),
                            "if that is meant: quorate cluster scale %d -c %s"
                                    .formatted(members, now.name()));
                });
        return members;
    }

    private static TlsSettings tls(Section section) {
        var leaf = section.optional("leafValidity", LEAF, LEAF_REMEDY);
        var ca = section.optional("caValidity", CA, CA_REMEDY);
        var settings =
                new TlsSettings(
                        leaf.orElse(TLS_DEFAULT.leafValidity()),
                        ca.orElse(TLS_DEFAULT.caValidity()));
        var readable =
                leaf.isPresent() == section.has("leafValidity")
                        && ca.isPresent() == section.has("caValidity");
        if (readable && settings.leafValidity().compareTo(settings.caValidity()) >= 0) {
            section.refuse(
                    section.has("leafValidity") ? "leafValidity" : "caValidity",
                    "certificates that are valid for %s would outlive their authority of %s"
                            .formatted(
                                    new DurationText(settings.leafValidity()),
                                    new DurationText(settings.caValidity())),
                    "make leafValidity shorter than caValidity");
        }
        return settings;
    }
}

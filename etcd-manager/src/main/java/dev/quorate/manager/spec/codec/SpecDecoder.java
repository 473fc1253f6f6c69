package dev.quorate.manager.spec.codec;

import dev.quorate.certs.AlternativeName;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Decodes a YAML document into a spec and collects all validation problems.
public final class SpecDecoder {
    static final String API_VERSION = "quorate.dev/v1";
    static final String KIND = "EtcdCluster";
    public static final TlsSettings TLS_DEFAULT =
            new TlsSettings(Duration.ofDays(90), Duration.ofDays(3_650));

    private static final int VERSION_LENGTH_MAX = 40;
    private static final int MEMBERS_MAX = 7;

    /// The difference between consecutive odd cluster sizes.
    private static final int STEP = 2;

    private static final String MEMBERS_REMEDY = "use 1, 3, 5 or 7";
    private static final String LEAF_REMEDY = "use 1h to 5y, for example 90d";
    private static final String CA_REMEDY = "use 1d to 30y, for example 10y";
    private static final DurationRange LEAF =
            new DurationRange(DurationText.parse("1h"), DurationText.parse("5y"));
    private static final DurationRange CA =
            new DurationRange(DurationText.parse("1d"), DurationText.parse("30y"));

    private final ProblemCollector problems;
    private final Path defaultStore;
    private final SpecOrigin origin;
    private final Optional<FlagNames> knownFlags;
    private final Optional<ClusterSpec> current;
    private final Optional<LocalDefaults> local;

    /// @param knownFlags the flags that etcd supports; empty to skip that check
    /// @param current the cluster's current spec; empty for a new cluster
    SpecDecoder(
            ProblemCollector problems,
            Path defaultStore,
            SpecOrigin origin,
            Optional<FlagNames> knownFlags,
            Optional<ClusterSpec> current,
            Optional<LocalDefaults> local) {
        this.local = local;
        this.problems = problems;
        this.defaultStore = defaultStore;
        this.origin = origin;
        this.knownFlags = knownFlags;
        this.current = current;
    }

    /// Returns the spec, or empty if problems were reported.
    Optional<ClusterSpec> decode(Mapping root) {
        var document = Section.of(problems, "", root.at(), root, SectionSchema.DOCUMENT);
        document.require("apiVersion", value -> exactly(value, API_VERSION), "use " + API_VERSION);
        document.require("kind", value -> exactly(value, KIND), "use " + KIND);
        var name =
                document.requireSection("metadata", SectionSchema.METADATA)
                        .flatMap(metadata ->
                                metadata.require("name", SpecDecoder::label, DnsLabel.REMEDY));
        return document.requireSection("spec", SectionSchema.SPEC)
                .flatMap(section ->
                        section.has("external") ? external(name, section) : spec(name, section));
    }

    /// Returns the spec of an external cluster with the default backup settings.
    public static ClusterSpec external(String name, ExternalSpec external) {
        return external(
                name, external, BackupDecoder.DEFAULT, ObjectiveSettings.NONE, Optional.empty());
    }

    private static ClusterSpec external(
            String name,
            ExternalSpec external,
            BackupSettings backup,
            ObjectiveSettings objectives,
            Optional<CronSchedule> drills) {
        return new ClusterSpec(
                name,
                EtcdVersion.DEFAULT,
                0,
                List.of(),
                new EtcdDecoder(Optional.empty()).settings(Optional.empty()),
                TLS_DEFAULT,
                ReplacementDecoder.DEFAULT,
                backup,
                objectives,
                drills,
                Optional.empty(),
                List.of(),
                Optional.of(external));
    }

    private Optional<ClusterSpec> external(Optional<DnsLabel> name, Section section) {
        for (var key : List.of("version", "members", "etcd", "tls", "replacement", "hooks")) {
            section.field(key)
                    .ifPresent(field ->
                            field.refuseKey("does not apply to an external cluster", "remove it"));
        }
        var external =
                section.section("external", SectionSchema.EXTERNAL).map(ExternalDecoder::settings);
        var hosts = HostsDecoder.ofExternal(section);
        var backup = new BackupDecoder(section.section("backup", SectionSchema.BACKUP)).settings();
        var objectives = objectives(section, backup);
        var drills = drills(section);
        var defrag = ScheduleDecoder.defrag(section);
        return problems.isEmpty()
                ? Optional.of(
                        external(
                                        name.orElseThrow().text(),
                                        external.orElseThrow()
                                                .withHosts(
                                                        hosts.stream()
                                                                .map(HostDraft::toExternal)
                                                                .toList()),
                                        backup,
                                        objectives,
                                        drills)
                                .withDefrag(defrag))
                : Optional.empty();
    }

    private static ObjectiveSettings objectives(Section section, BackupSettings backup) {
        return section.section("objectives", SectionSchema.OBJECTIVES)
                .filter(Section::enabled)
                .map(within -> ObjectivesDecoder.objectives(within, backup))
                .orElse(ObjectiveSettings.NONE);
    }

    private static Optional<CronSchedule> drills(Section section) {
        return section.section("drills", SectionSchema.DRILLS)
                .filter(Section::enabled)
                .flatMap(ScheduleDecoder::schedule);
    }

    private Optional<ClusterSpec> spec(Optional<DnsLabel> name, Section section) {
        var version = section.optional("version", this::version, versionRemedy());
        var members = section.require("members", this::members, MEMBERS_REMEDY);
        var etcd = new EtcdDecoder(section.section("etcd", SectionSchema.ETCD));
        var backup = new BackupDecoder(section.section("backup", SectionSchema.BACKUP)).settings();
        var hosts =
                new HostsDecoder(
                                section,
                                etcd.defaults(),
                                storeDirectory(backup),
                                name.map(DnsLabel::text).orElse("cluster"),
                                local)
                        .hosts();
        if (origin == SpecOrigin.USER) {
            hosts.ifPresent(drafts -> drafts.forEach(HostDraft::rejectDnsName));
        }
        var tls =
                section.section("tls", SectionSchema.TLS).map(SpecDecoder::tls).orElse(TLS_DEFAULT);
        var replacement =
                section.section("replacement", SectionSchema.REPLACEMENT)
                        .map(ReplacementDecoder::settings)
                        .orElse(ReplacementDecoder.DEFAULT);
        var objectives = objectives(section, backup);
        var drills = drills(section);
        var defrag = ScheduleDecoder.defrag(section);
        var hook =
                section.section("hooks", SectionSchema.HOOKS)
                        .map(SpecDecoder::hook)
                        .orElse(List.of());
        var settings = etcd.settings(knownFlags);
        refuseChange(section, version.orElse(EtcdVersion.DEFAULT));
        if (origin == SpecOrigin.USER
                && current.filter(now -> now.members() > now.hosts().size()).isEmpty()
                && members.isPresent()
                && hosts.isPresent()
                && members.get() > hosts.get().size()) {
            section.refuse(
                    "members",
                    "%d members need as many hosts, found %d"
                            .formatted(members.get(), hosts.get().size()),
                    "add hosts or lower members");
        }
        if (!problems.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new ClusterSpec(
                        name.orElseThrow().text(),
                        version.orElse(EtcdVersion.DEFAULT),
                        members.orElseThrow(),
                        hosts.orElseThrow().stream().map(HostDraft::toSpec).toList(),
                        settings,
                        tls,
                        replacement,
                        backup,
                        objectives,
                        drills,
                        defrag,
                        hook,
                        Optional.empty()));
    }

    /// Rejects a version other than the one whose flags were listed, which was read from the same
    /// file just before.
    private void refuseChange(Section section, EtcdVersion version) {
        knownFlags
                .filter(names -> !names.version().equals(version))
                .ifPresent(names ->
                        section.refuse(
                                "version",
                                "changed from %s to %s while the file was being read"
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
                    "%s is not supported by this version of Quorate"
                            .formatted(Excerpt.of(value.text())));
        }
        return expected;
    }

    /// Parses a name and rejects it if some YAML parsers would not read it as a string.
    static DnsLabel label(Scalar value) {
        var label = DnsLabel.parse(value.text());
        value.refuseAmbiguity();
        return label;
    }

    private static String versionRemedy() {
        return "or omit the field to use " + EtcdVersion.DEFAULT;
    }

    private EtcdVersion version(Scalar value) {
        // A drill may run the binaries of an external cluster, whatever their version.
        var stored =
                EtcdVersion.reported(value.text())
                        .filter(given ->
                                origin == SpecOrigin.STORED
                                        || unchanged(ClusterSpec::version, given));
        if (stored.isPresent()) {
            return stored.get();
        }
        if (value.text().length() > VERSION_LENGTH_MAX
                || !value.text().codePoints().allMatch(Excerpt::isVisible)) {
            throw new InvalidValueException(
                    Excerpt.of(value.text()) + " is not an etcd version",
                    "use a released version, for example %s".formatted(EtcdVersion.DEFAULT));
        }
        var version = EtcdVersion.parse(value.text());
        version.dataLossBug()
                .ifPresent(reason -> {
                    throw new InvalidValueException(
                            "etcd %s is unsafe: %s".formatted(version, reason),
                            "use a newer release, for example %s".formatted(EtcdVersion.DEFAULT));
                });
        return version;
    }

    /// Returns whether the cluster already has this value. Commands store values that a user may
    /// not choose, such as the 2 members that remain after a removal, and a copy of the stored spec
    /// must stay valid.
    private <T> boolean unchanged(Function<ClusterSpec, T> field, T value) {
        return current.map(field).filter(value::equals).isPresent();
    }

    private int members(Scalar value) {
        var members = new IntegerText(1, MEMBERS_MAX).read(value);
        if (origin == SpecOrigin.USER
                && members % 2 == 0
                && !unchanged(ClusterSpec::members, members)) {
            throw new IllegalArgumentException(
                    "%d members tolerate no more failures than %d".formatted(members, members - 1));
        }
        current.filter(now -> now.members() - members > STEP)
                .ifPresent(now -> {
                    throw new InvalidValueException(
                            "shrinking from %2$d to %1$d members is more than one step"
                                    .formatted(members, now.members()),
                            "if this is intended, run: quorate cluster scale %d -c %s"
                                    .formatted(members, now.name()));
                });
        return members;
    }

    private static List<String> list(
            Section section, String key, Field.Rule<String> rule, String remedy) {
        return section.has(key)
                ? section.requireList(key, rule, remedy).orElse(List.of())
                : List.of();
    }

    private static String extraName(Scalar value) {
        var name = HostAddress.parse(value.text()).text();
        // Certificates have stricter rules than host addresses.
        var _ = AlternativeName.parse(name);
        return name;
    }

    private static List<String> hook(Section hooks) {
        var remedy =
                "list a program and its arguments, for example [/usr/local/bin/reload-haproxy]";
        var command = list(hooks, "endpointsChanged", Scalar::text, remedy);
        // The daemon and a user's shell have different search paths and working directories.
        if (!command.isEmpty() && !command.getFirst().startsWith("/")) {
            hooks.refuse("endpointsChanged", "the program is not an absolute path", remedy);
        }
        return command;
    }

    private static TlsSettings tls(Section section) {
        var leaf = section.optional("leafValidity", LEAF, LEAF_REMEDY);
        var ca = section.optional("caValidity", CA, CA_REMEDY);
        var settings =
                new TlsSettings(
                        leaf.orElse(TLS_DEFAULT.leafValidity()),
                        ca.orElse(TLS_DEFAULT.caValidity()),
                        list(
                                section,
                                "extraNames",
                                SpecDecoder::extraName,
                                "list DNS names or IP addresses, for example [etcd.example.com]"));
        var readable =
                leaf.isPresent() == section.has("leafValidity")
                        && ca.isPresent() == section.has("caValidity");
        if (readable && settings.leafValidity().compareTo(settings.caValidity()) >= 0) {
            section.refuse(
                    section.has("leafValidity") ? "leafValidity" : "caValidity",
                    "leafValidity (%s) must be shorter than caValidity (%s)"
                            .formatted(
                                    new DurationText(settings.leafValidity()),
                                    new DurationText(settings.caValidity())),
                    "lower leafValidity or raise caValidity");
        }
        return settings;
    }
}

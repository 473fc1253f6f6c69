package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.BOOLEAN;
import static dev.quorate.manager.spec.codec.ValueType.NAME;
import static dev.quorate.manager.spec.codec.ValueType.duration;
import static dev.quorate.manager.spec.codec.ValueType.integer;
import static dev.quorate.manager.spec.codec.ValueType.size;

import dev.quorate.certs.AlternativeName;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ClusterSpec.Policies;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// Declares the keys of a spec, and the rules that involve several of them. Keys are written in the
/// order of their declaration. To publish a change to editors, run `SchemaTest` with
/// `-Dformat=apply`.
final class SpecFormat {
    private static final int VERSION_LENGTH_MAX = 40;
    private static final int MEMBERS_MAX = 7;

    /// The difference between consecutive odd cluster sizes.
    private static final int STEP = 2;

    private static final ValueType<List<String>> EXTRA_NAMES =
            ValueType.list(
                    SpecFormat::extraName,
                    "list DNS names or IP addresses, for example [etcd.example.com]",
                    "type: string");
    private static final ValueType<List<String>> COMMAND =
            ValueType.list(
                    Scalar::text,
                    "list a program and its arguments, for example [/usr/local/bin/reload-haproxy]",
                    "type: [string, number, boolean]");

    final Keys<ClusterSpec> document = new Keys<>(new Declaration(null, ""), false);

    private final SpecOrigin origin;
    private final Optional<FlagNames> knownFlags;
    private final Optional<ManagedSpec> current;
    private final Key<String> name;
    private final Key<Map<String, String>> labels;
    private final Keys<ClusterSpec> spec;
    private final Decoder<AdoptedAccess> external;
    private final Key<EtcdVersion> version;
    private final Key<Integer> members;
    private final HostsFormat hosts;
    private final Decoder<EtcdSettings> etcd;
    private final Decoder<TlsSettings> tls;
    private final Decoder<List<String>> hook;
    private final Decoder<ReplacementSettings> replacement;
    private final Decoder<Policies> policies;
    private final List<Key<String>> header;

    /// @param knownFlags the flags that etcd supports; empty to skip that check
    /// @param current the cluster's current spec; empty for a new cluster
    SpecFormat(SpecOrigin origin, Optional<FlagNames> knownFlags, Optional<ManagedSpec> current) {
        this.origin = origin;
        this.knownFlags = knownFlags;
        this.current = current;
        header = List.of(constant("apiVersion", "quorate.dev/v1"), constant("kind", "EtcdCluster"));
        var metadata = document.mapping("metadata", "Identifies the cluster.");
        name = metadata.key("name", NAME, ClusterSpec::name).required("The cluster name.");
        labels =
                metadata.key("labels", LabelsFormat.TYPE, all -> all.policies().labels())
                        .optional("Labels for the cluster's notifications and its info metric.");
        spec =
                document.mapping("spec", "The desired state.")
                        .constraint("if: {required: [external]}, else: {required: [hosts]}")
                        .constraint("dependentRequired: {ssh: [hosts]}");
        metadata.mapping.required = true;
        spec.mapping.required = true;
        external =
                AdoptedAccessFormat.declare(
                        spec.mapping("external", "A cluster that Quorate does not manage.")
                                .ifPresent(SpecFormat::externalPart));
        var managed = spec.ifManaged(SpecFormat::managedPart);
        var release =
                ValueType.text(this::version, "or omit the field to use " + EtcdVersion.DEFAULT)
                        .pattern("^[0-9]+\\.[0-9]+\\.[0-9]+$");
        version =
                managed.key("version", release, ManagedSpec::version)
                        .byDefault(EtcdVersion.DEFAULT.toString(), "The etcd version.");
        var odd =
                ValueType.plain(
                        this::members,
                        String::valueOf,
                        "use 1, 3, 5 or 7",
                        "type: integer, minimum: 1, maximum: " + MEMBERS_MAX);
        members =
                managed.key("members", odd, ManagedSpec::members)
                        .required(
                                "The number of voting members: 1, 3, 5 or 7. An even number is"
                                        + " valid only if the cluster already has it.");
        hosts = new HostsFormat(spec);
        etcd = etcd(hosts.etcd.of(ManagedSpec::etcd), knownFlags);
        var rest = spec.ifManaged(SpecFormat::managedPart);
        tls =
                tls(
                        rest.mapping("tls", "The certificates that Quorate issues.")
                                .of(ManagedSpec::tls));
        hook = hook(rest.mapping("hooks", "Programs that run on the manager."));
        replacement =
                replacement(
                        spec.mapping("replacement", "Automatic replacement of lost members.")
                                .ifPresent(SpecFormat::writtenReplacement));
        policies = PolicyFormat.declare(spec.of(ClusterSpec::policies));
    }

    /// Returns the spec, or empty if problems were reported.
    ///
    /// @param defaultStore the backup store for a spec that sets none
    Optional<ClusterSpec> decode(
            Mapping root,
            ProblemCollector problems,
            Path defaultStore,
            Optional<LocalDefaults> local) {
        var in = Section.of(problems, "", root.at(), root, document.mapping.schema());
        header.forEach(key -> key.require(in));
        document.mapping.children.stream()
                .filter(key -> !key.children.isEmpty())
                .forEach(key -> in.requireSection(key.name, key.schema()));
        var cluster = name.read(in).orElse("cluster");
        var section = spec.mapping.section(in);
        if (section.isEmpty()) {
            return Optional.empty();
        }
        var common = policies.get(in).withLabels(labels.read(in).orElse(Map.of()));
        var store = common.backup().store().orElse(new StoreAddress.Directory(defaultStore));
        var directory = store.directory();
        var complete =
                section.get().has("external")
                        ? external(section.get(), cluster, common)
                        : managed(section.get(), cluster, common, directory, local);
        return problems.isEmpty() ? Optional.of(complete.get()) : Optional.empty();
    }

    /// Reports the problems, and returns a supplier that needs a spec without any.
    private Supplier<ClusterSpec> external(Section in, String cluster, Policies common) {
        spec.mapping.refuseManagedKeys(in);
        var access = external.get(in);
        var nodes = hosts.external(in).stream().map(HostDraft::toExternal);
        ReplacementSettings repair = replacement.get(in);
        return () -> new AdoptedSpec(cluster, access.withHosts(nodes.toList()), common, repair);
    }

    private Supplier<ClusterSpec> managed(
            Section in,
            String cluster,
            Policies common,
            Optional<Path> store,
            Optional<LocalDefaults> local) {
        var release = version.get(in);
        // The flags were listed for the version that was read from the same file just before.
        if (knownFlags.isPresent() && !knownFlags.get().version().equals(release)) {
            version.refuse(
                    in,
                    "changed from %s to %s while the file was being read"
                            .formatted(knownFlags.get().version(), release),
                    "run the command again");
        }
        var voters = members.read(in).orElse(0);
        var drafts = hosts.managed(in, cluster, store, local);
        if (origin == SpecOrigin.USER && drafts.isPresent()) {
            drafts.get().forEach(HostDraft::rejectDnsName);
            var found = drafts.get().size();
            if (voters > found
                    && current.filter(now -> now.members() > now.hosts().size()).isEmpty()) {
                members.refuse(
                        in,
                        "%d members need as many hosts, found %d".formatted(voters, found),
                        "add hosts or lower members");
            }
        }
        var result =
                new ManagedSpec(
                        cluster,
                        release,
                        voters,
                        List.of(),
                        etcd.get(in),
                        tls.get(in),
                        hook.get(in),
                        replacement.get(in),
                        common);
        return () ->
                result.withHosts(drafts.orElseThrow().stream().map(HostDraft::toSpec).toList());
    }

    private Key<String> constant(String key, String expected) {
        var problem = "is not supported by this version of Quorate";
        var type =
                ValueType.text(
                        value -> ValueType.require(value.text().equals(expected), value, problem),
                        "use " + expected);
        return document.key(key, type.constraint("const: " + expected), _ -> expected)
                .required("Always " + expected + ".");
    }

    private static Decoder<EtcdSettings> etcd(Keys<EtcdSettings> keys, Optional<FlagNames> known) {
        // The largest quota that etcd recommends. Its default of 2 GiB blocks writes too early.
        var quota =
                keys.key("quota", size("16MiB", "100GiB"), EtcdSettings::quotaBytes)
                        .byDefault("8GiB", "The database size at which etcd rejects writes.");
        var flags =
                keys.key("flags", FlagsFormat.type(known), EtcdSettings::flags)
                        .optional("Additional etcd flags.");
        return in -> new EtcdSettings(quota.get(in), flags.read(in).orElse(Map.of()));
    }

    private static Decoder<TlsSettings> tls(Keys<TlsSettings> keys) {
        var leaf =
                keys.key("leafValidity", duration("1h", "5y"), TlsSettings::leafValidity)
                        .byDefault("90d", "The lifetime of member and client certificates.");
        var ca =
                keys.key("caValidity", duration("1d", "30y"), TlsSettings::caValidity)
                        .byDefault("10y", "The lifetime of the CAs.");
        var names =
                keys.key("extraNames", EXTRA_NAMES, TlsSettings::extraNames)
                        .optional("Further names in the server certificates.");
        return in -> {
            var shorter = leaf.read(in);
            var longer = ca.read(in);
            if (shorter.isPresent()
                    && longer.filter(time -> time.compareTo(shorter.get()) <= 0).isPresent()) {
                (leaf.has(in) ? leaf : ca)
                        .refuse(
                                in,
                                "leafValidity (%s) must be shorter than caValidity (%s)"
                                        .formatted(
                                                new DurationText(shorter.get()),
                                                new DurationText(longer.orElseThrow())),
                                "lower leafValidity or raise caValidity");
            }
            return new TlsSettings(
                    shorter.orElse(Duration.ZERO),
                    longer.orElse(Duration.ZERO),
                    names.read(in).orElse(List.of()));
        };
    }

    private static Decoder<List<String>> hook(Keys<ManagedSpec> keys) {
        var hook =
                keys.key("endpointsChanged", COMMAND, ManagedSpec::endpointsHook)
                        .optional("Runs when the voters change.");
        return in -> {
            var command = hook.read(in).orElse(List.of());
            // The daemon and a user's shell have different search paths and working directories.
            if (!command.isEmpty() && !command.getFirst().startsWith("/")) {
                hook.refuse(in, "the program is not an absolute path", hook.remedy());
            }
            return command;
        };
    }

    private static Decoder<ReplacementSettings> replacement(Keys<ReplacementSettings> keys) {
        var automatic =
                keys.key("automatic", BOOLEAN, ReplacementSettings::automatic)
                        .byDefault(
                                "true",
                                "Whether the daemon replaces members. For an adopted cluster, the"
                                        + " default is false.");
        var grace = keys.mapping("grace", "The time that a failure must last.");
        var dataLost =
                grace.key("dataLost", duration("1s", "30d"), ReplacementSettings::dataLost)
                        .byDefault("10s", "For missing or corrupt data on a reachable host.");
        var hostLost =
                grace.key("hostLost", duration("1s", "30d"), ReplacementSettings::hostLost)
                        .byDefault("60m", "For an unreachable host. Allow for a slow reboot.");
        var perDay =
                keys.key("maxPerDay", integer(1, 24), ReplacementSettings::maxPerDay)
                        .byDefault("2", "The maximum number of replacements in 24 hours.");
        return in -> {
            boolean offByDefault = in.has("external") && !automatic.has(in);
            return new ReplacementSettings(
                    automatic.get(in) && !offByDefault,
                    dataLost.get(in),
                    hostLost.get(in),
                    perDay.get(in));
        };
    }

    /// Selects the keys that only a managed cluster has.
    static Optional<ManagedSpec> managedPart(ClusterSpec spec) {
        return switch (spec) {
            case ManagedSpec managed -> Optional.of(managed);
            case AdoptedSpec _ -> Optional.empty();
        };
    }

    private static Optional<AdoptedAccess> externalPart(ClusterSpec spec) {
        return switch (spec) {
            case ManagedSpec _ -> Optional.empty();
            case AdoptedSpec adopted -> Optional.of(adopted.access());
        };
    }

    /// Returns the repair settings to write. They are omitted for an adopted cluster that has the
    /// default, which is no repair.
    private static Optional<ReplacementSettings> writtenReplacement(ClusterSpec spec) {
        if (spec instanceof AdoptedSpec adopted
                && adopted.replacement().equals(ReplacementSettings.OFF)) {
            return Optional.empty();
        }
        return Optional.of(spec.replacement());
    }

    private EtcdVersion version(Scalar value) {
        // A drill may run the binaries of an adopted cluster, whatever their version.
        var stored =
                EtcdVersion.reported(value.text())
                        .filter(given ->
                                origin == SpecOrigin.STORED
                                        || unchanged(ManagedSpec::version, given));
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
    private <T> boolean unchanged(Function<ManagedSpec, T> field, T value) {
        return current.map(field).filter(value::equals).isPresent();
    }

    private int members(Scalar value) {
        var members = new IntegerText(1, MEMBERS_MAX).read(value);
        if (origin == SpecOrigin.USER
                && members % 2 == 0
                && !unchanged(ManagedSpec::members, members)) {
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

    private static String extraName(Scalar value) {
        // Names in certificates have no trailing dot.
        var name = HostAddress.parse(value.text()).text().replaceFirst("\\.$", "");
        // Certificates have stricter rules than host addresses.
        var _ = AlternativeName.parse(name);
        return name;
    }
}

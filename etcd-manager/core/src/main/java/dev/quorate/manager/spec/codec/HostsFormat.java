package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.BOOLEAN;
import static dev.quorate.manager.spec.codec.ValueType.NAME;
import static dev.quorate.manager.spec.codec.ValueType.PORT;
import static dev.quorate.manager.spec.codec.ValueType.parsed;
import static dev.quorate.manager.spec.codec.ValueType.text;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// Declares `spec.hosts`, and the defaults for hosts in `spec.ssh` and `spec.etcd`.
final class HostsFormat {
    /// Allows seven members and plenty of spares.
    private static final int HOSTS_MAX = 64;

    private static final String REMEDY =
            "list one item per host, for example - {name: h1, address: 192.0.2.11}";
    private static final String ZONE_PATTERN = "[A-Za-z0-9][A-Za-z0-9._-]{0,62}";
    private static final ValueType<String> ZONE =
            text(HostsFormat::zone, "use a short name, for example rack-a")
                    .pattern("^" + ZONE_PATTERN + "$");
    private static final ValueType<String> ADDRESS =
            parsed(
                            address -> HostAddress.parse(address).text(),
                            "use the server's IP address or DNS name, or set local: true for this"
                                    + " machine")
                    .constraint("minLength: 1, maxLength: 253");
    private static final ValueType<String> DIRECTORY =
            parsed(
                            path -> DataDirectory.parse(path).path().toString(),
                            "use the absolute path of a dedicated directory, for example"
                                    + " /var/lib/etcd/prod")
                    .pattern("^/.");
    private static final ValueType<Integer> ETCD_PORT = PORT.example("2379");

    /// The mapping `spec.etcd`, which has further keys.
    final Keys<ManagedSpec> etcd;

    private final Declaration list;
    private final Key<String> name;
    private final Key<String> address;
    private final Key<String> zone;
    private final Key<String> destination;
    private final Decoder<SshTarget> ownSsh;
    private final Key<Boolean> local;
    private final Key<Boolean> draining;
    private final Placement own;
    private final Decoder<SshTarget> commonSsh;
    private final Placement common;

    /// The keys that a host and `spec.etcd` both have.
    private record Placement(Key<Integer> clientPort, Key<Integer> peerPort, Key<String> dataDir) {
        boolean hasPort(Section in) {
            return clientPort.has(in) || peerPort.has(in);
        }
    }

    /// The values for a host that sets none. An empty value is invalid or unknown.
    private record Defaults(
            Optional<Integer> clientPort, Optional<Integer> peerPort, Optional<String> dataDir) {}

    /// A host to write.
    private record Item(HostSpec host, ClusterSpec spec) {
        static List<Item> of(ClusterSpec spec) {
            return spec.accessibleHosts().stream().map(host -> new Item(host, spec)).toList();
        }

        Optional<HostSpec> managed() {
            return SpecFormat.managedPart(spec).map(_ -> host);
        }

        Optional<String> zone() {
            return Optional.of(host.zone()).filter(zone -> !zone.isEmpty());
        }

        Optional<String> destination() {
            return host.ssh().map(SshTarget::host).filter(to -> !to.equals(host.address()));
        }

        Optional<SshTarget> ssh() {
            return host.ssh().map(target -> SshFormat.own(target, SshFormat.common(spec)));
        }
    }

    HostsFormat(Keys<ClusterSpec> spec) {
        var keys =
                spec.list(
                                "hosts",
                                Item::of,
                                "Members are placed on the first suitable hosts, and the rest are"
                                        + " spares. For an adopted cluster: its nodes.")
                        .constraint("minItems: 1, maxItems: " + HOSTS_MAX)
                        .constraint(
                                "items: {anyOf: [{required: [address]}, {required: [local],"
                                        + " properties: {local: {const: true}}}]}");
        list = keys.mapping;
        name = keys.key("name", NAME, item -> item.host.name()).required("The host's unique name.");
        address =
                keys.key("address", ADDRESS, item -> item.host.address())
                        .byDefault(
                                "127.0.0.1", "The IP address or DNS name. Required unless local.");
        zone =
                keys.ifManaged(Item::zone)
                        .key("zone", ZONE, text -> text)
                        .optional("The failure domain, such as a rack.");
        var ssh = keys.mapping("ssh", "Overrides spec.ssh for this host.");
        destination = SshFormat.destination(ssh.ifPresent(Item::destination));
        ownSsh = SshFormat.declare(ssh.ifPresent(Item::ssh));
        local =
                keys.keyIf("local", BOOLEAN, item -> ifTrue(item.host.local()))
                        .byDefault("false", "The host is this machine.");
        var member = keys.ifManaged(Item::managed);
        draining =
                member.keyIf("draining", BOOLEAN, host -> ifTrue(host.draining()))
                        .byDefault("false", "Set while the member of a removed host moves.");
        var overrides = "Overrides the value in spec.etcd.";
        own =
                new Placement(
                        member.key("clientPort", ETCD_PORT, HostSpec::clientPort)
                                .optional(overrides),
                        member.key("peerPort", ETCD_PORT, HostSpec::peerPort).optional(overrides),
                        member.key("dataDir", DIRECTORY, host -> host.dataDir().toString())
                                .optional(overrides));
        commonSsh =
                SshFormat.declare(
                        spec.mapping("ssh", "SSH settings for all hosts.").of(SshFormat::common));
        etcd = spec.ifManaged(SpecFormat::managedPart).mapping("etcd", "Settings for all members.");
        common =
                new Placement(
                        etcd.input("clientPort", ETCD_PORT).byDefault("2379", "For all hosts."),
                        etcd.input("peerPort", ETCD_PORT).byDefault("2380", "For all hosts."),
                        etcd.input("dataDir", DIRECTORY)
                                .optional(
                                        "For all hosts. Default on servers: /var/lib/etcd/NAME."));
    }

    /// Returns the hosts of an adopted cluster, which are optional.
    List<HostDraft> external(Section spec) {
        if (!list.has(spec)) {
            spec.field("ssh")
                    .ifPresent(ssh ->
                            ssh.refuseKey(
                                    "has no effect without hosts", "add hosts, or remove it"));
            return List.of();
        }
        var none = new Defaults(Optional.empty(), Optional.empty(), Optional.empty());
        var hosts = read(spec, Optional.empty(), (_, _) -> none).orElse(List.of());
        hosts.forEach(host -> list.refuseManagedKeys(host.section()));
        return hosts;
    }

    /// Returns the hosts of a managed cluster, or empty if the list is missing or invalid.
    ///
    /// @param store the backup store, if it is a directory
    Optional<List<HostDraft>> managed(
            Section spec, String cluster, Optional<Path> store, Optional<LocalDefaults> chooser) {
        var clientPort = common.clientPort.read(spec);
        var peerPort = common.peerPort.read(spec);
        var dataDir = common.dataDir.read(spec);
        return read(
                spec,
                store,
                (host, localName) -> {
                    Supplier<Optional<HostSpec>> chosen =
                            () ->
                                    localName.flatMap(
                                            text -> chooser.map(from -> from.of(cluster, text)));
                    var directory = dataDir;
                    if (!common.dataDir.has(spec) && !own.dataDir.has(host)) {
                        directory =
                                localName.isEmpty()
                                        ? Optional.of("/var/lib/etcd/" + cluster)
                                        : chosen.get().map(free -> free.dataDir().toString());
                        if (directory.isEmpty()) {
                            var problem = "is missing, and spec.etcd has no default";
                            own.dataDir.refuse(host, problem, own.dataDir.remedy());
                        }
                    }
                    // A host with its own address keeps etcd's standard ports.
                    var keepPorts = common.hasPort(spec) || own.hasPort(host) || address.has(host);
                    var free = keepPorts ? Optional.<HostSpec>empty() : chosen.get();
                    return new Defaults(
                            free.map(HostSpec::clientPort).or(() -> clientPort),
                            free.map(HostSpec::peerPort).or(() -> peerPort),
                            directory);
                });
    }

    /// @param defaults takes the section of a host, and its name if it is local
    private Optional<List<HostDraft>> read(
            Section spec,
            Optional<Path> store,
            BiFunction<Section, Optional<String>, Defaults> defaults) {
        var sections = spec.requireSections(list.name, list.schema(), REMEDY);
        if (sections.isPresent() && sections.get().size() > HOSTS_MAX) {
            list.refuse(
                    spec,
                    "%d hosts exceed the limit of %d".formatted(sections.get().size(), HOSTS_MAX),
                    "list only the members' hosts and a few spares");
            return Optional.empty();
        }
        var ssh = commonSsh.get(spec);
        var hosts = new ArrayList<HostDraft>();
        for (var section : sections.orElse(List.of())) {
            var host = host(section, ssh, defaults);
            host.check(hosts, store, spec.has("external"));
            hosts.add(host);
        }
        return sections.map(_ -> hosts);
    }

    private HostDraft host(
            Section in, SshTarget ssh, BiFunction<Section, Optional<String>, Defaults> defaults) {
        var label = name.read(in);
        boolean here = local.read(in).orElse(!address.has(in));
        if (here && in.has("ssh")) {
            in.refuse("ssh", "has no effect on a local host", "remove ssh or local");
        }
        Optional<String> at;
        if (!here) {
            at = address.require(in);
        } else if (address.has(in)) {
            at = address.require(in, HostDraft.LOCAL_ADDRESS_REMEDY);
        } else {
            at = address.defaultValue();
        }
        var login =
                here
                        ? Optional.<String>empty()
                        : Optional.of(destination.read(in).orElse(at.orElse("")));
        Optional<String> localName =
                here ? Optional.of(label.orElse("line-" + in.line())) : Optional.empty();
        var unset = defaults.apply(in, localName);
        return new HostDraft(
                in,
                label,
                at.map(HostAddress::parse),
                zone.read(in).orElse(""),
                own.clientPort.has(in) ? own.clientPort.read(in) : unset.clientPort,
                own.peerPort.has(in) ? own.peerPort.read(in) : unset.peerPort,
                (own.dataDir.has(in) ? own.dataDir.read(in) : unset.dataDir)
                        .map(DataDirectory::parse),
                login.map(to -> SshTarget.of(to).or(ownSsh.get(in)).or(ssh)),
                draining.get(in));
    }

    private static Optional<Boolean> ifTrue(boolean value) {
        return value ? Optional.of(true) : Optional.empty();
    }

    private static String zone(Scalar value) {
        var problem = "must be 1 to 63 letters, digits, dots, hyphens or underscores";
        var zone = ValueType.require(value.text().matches(ZONE_PATTERN), value, problem);
        value.refuseAmbiguity();
        return zone;
    }
}

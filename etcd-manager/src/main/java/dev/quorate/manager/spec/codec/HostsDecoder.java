package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decodes `spec.hosts` and checks for conflicting names, ports and directories.
final class HostsDecoder {
    /// Allows seven members and plenty of spares.
    private static final int HOSTS_MAX = 64;

    private static final String HOSTS_REMEDY =
            "list one item per host, for example - {name: h1, address: 192.0.2.11}";
    private static final String PORTS_REMEDY =
            "give each host on the same machine its own clientPort and peerPort";

    private final Section spec;
    private final HostDefaults defaults;
    private final Optional<Path> store;
    private final String cluster;
    private final Optional<LocalDefaults> local;

    /// @param store the backup store, if it is a directory
    HostsDecoder(
            Section spec,
            HostDefaults defaults,
            Optional<Path> store,
            String cluster,
            Optional<LocalDefaults> local) {
        this.local = local;
        this.cluster = cluster;
        this.spec = spec;
        this.defaults = defaults;
        this.store = store;
    }

    /// Returns the hosts of an external cluster, which are optional.
    static List<HostDraft> ofExternal(Section spec) {
        if (!spec.has("hosts")) {
            spec.field("ssh")
                    .ifPresent(field ->
                            field.refuseKey(
                                    "has no effect without hosts", "add hosts, or remove it"));
            return List.of();
        }
        var unused = Optional.of(DataDirectory.parse("/var/lib/etcd"));
        var defaults = new HostDefaults(Optional.empty(), Optional.empty(), unused, false, false);
        return new HostsDecoder(spec, defaults, Optional.empty(), "", Optional.empty())
                .hosts()
                .orElse(List.of());
    }

    /// Returns the hosts, or empty if the list is missing or invalid.
    Optional<List<HostDraft>> hosts() {
        var sections = spec.requireSections("hosts", SectionSchema.HOST, HOSTS_REMEDY);
        if (sections.isPresent() && sections.get().size() > HOSTS_MAX) {
            spec.refuse(
                    "hosts",
                    "%d hosts exceed the limit of %d".formatted(sections.get().size(), HOSTS_MAX),
                    "list only the members' hosts and a few spares");
            return Optional.empty();
        }
        return sections.map(this::drafts);
    }

    private List<HostDraft> drafts(List<Section> sections) {
        var ssh = SshDecoder.target(spec.section("ssh", SectionSchema.SSH), SshTarget.of(""));
        var hosts =
                sections.stream()
                        .map(host -> HostDraft.read(host, defaults, ssh, cluster, local))
                        .toList();
        for (var i = 0; i < hosts.size(); i++) {
            if (spec.has("external")) {
                Stream.of("zone", "clientPort", "peerPort", "dataDir", "draining")
                        .map(hosts.get(i).section()::field)
                        .flatMap(Optional::stream)
                        .forEach(field ->
                                field.refuseKey(
                                        "does not apply to an external cluster", "remove it"));
            }
            checkAlone(hosts.get(i));
            checkName(hosts.get(i), hosts.subList(0, i));
            var earlier = hosts.subList(0, i).stream().filter(hosts.get(i)::onSameMachine).toList();
            if ((spec.has("external") || hosts.get(i).ssh().isPresent()) && !earlier.isEmpty()) {
                hosts.get(i)
                        .section()
                        .refuse(
                                "address",
                                (hosts.get(i).ssh().isPresent()
                                                ? "is also the address of "
                                                : "is the same machine as ")
                                        + earlier.getFirst().label(),
                                "list each server once");
                continue;
            }
            checkPort(hosts.get(i), "clientPort", hosts.get(i).clientPort(), earlier);
            checkPort(hosts.get(i), "peerPort", hosts.get(i).peerPort(), earlier);
            checkDataDir(hosts.get(i), earlier);
        }
        return hosts;
    }

    private void checkAlone(HostDraft host) {
        if (host.clientPort().isPresent() && host.clientPort().equals(host.peerPort())) {
            host.section()
                    .refuse(
                            host.section().has("peerPort") ? "peerPort" : "clientPort",
                            "port %d is used as both clientPort and peerPort"
                                    .formatted(host.clientPort().get()),
                            "use two different ports");
        }
        store.filter(directory -> host.ssh().isEmpty() && host.dataDirOverlaps(directory))
                .ifPresent(directory ->
                        host.section()
                                .refuse(
                                        "dataDir",
                                        "overlaps the backup store %s".formatted(directory),
                                        "use separate directories for data and backups"));
    }

    private static void checkName(HostDraft host, List<HostDraft> earlier) {
        earlier.stream()
                .filter(other -> host.name().isPresent() && host.name().equals(other.name()))
                .findFirst()
                .ifPresent(other ->
                        host.section()
                                .refuse(
                                        "name",
                                        "%s is already the name of the host on line %d"
                                                .formatted(host.label(), other.section().line()),
                                        "give each host a unique name"));
    }

    private static void checkPort(
            HostDraft host, String key, Optional<Integer> port, List<HostDraft> earlier) {
        earlier.stream()
                .filter(other -> port.isPresent() && other.mayListenOn(port.get(), host))
                .findFirst()
                .ifPresent(other ->
                        host.section()
                                .refuse(key, taken(host, key, port.get(), other), PORTS_REMEDY));
    }

    private static String taken(HostDraft host, String key, int port, HostDraft other) {
        var origin = host.section().has(key) ? "" : " (the default)";
        return "port %d%s is already used by %s".formatted(port, origin, other.label());
    }

    private static void checkDataDir(HostDraft host, List<HostDraft> earlier) {
        earlier.stream()
                .filter(other ->
                        other.dataDir()
                                .map(DataDirectory::path)
                                .filter(host::dataDirOverlaps)
                                .isPresent())
                .findFirst()
                .ifPresent(other ->
                        host.section()
                                .refuse(
                                        "dataDir",
                                        "%s overlaps the data directory of %s"
                                                .formatted(
                                                        host.dataDir()
                                                                .map(DataDirectory::path)
                                                                .orElseThrow(),
                                                        other.label()),
                                        "give each host on the same machine its own directory"));
    }
}

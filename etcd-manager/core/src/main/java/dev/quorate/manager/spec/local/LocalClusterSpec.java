package dev.quorate.manager.spec.local;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Generates specs for clusters whose members all run on this machine.
public final class LocalClusterSpec {
    /// The address of every generated host.
    public static final String ADDRESS = "127.0.0.1";

    private static final String NAME_PREFIX = "local-";
    private static final Pattern NUMBERED = Pattern.compile(NAME_PREFIX + "([1-9][0-9]{0,5})");
    private static final Set<Integer> MEMBERS = Set.of(1, 3, 5, 7);

    /// By default etcd keeps every revision until it reaches its quota and rejects writes. Few
    /// clients other than Kubernetes run compaction themselves.
    public static final Map<String, String> COMPACTION =
            Map.of("auto-compaction-mode", "periodic", "auto-compaction-retention", "12h");

    private final PortChooser ports;
    private final Set<Integer> assigned;

    /// @param assigned ports that belong to other clusters on this machine, even if unused now; see
    ///   [#portsOf]
    public LocalClusterSpec(PortChooser ports, Set<Integer> assigned) {
        this.ports = ports;
        this.assigned = Set.copyOf(assigned);
    }

    /// Returns all client and peer ports of the clusters.
    public static Set<Integer> portsOf(Collection<ClusterSpec> clusters) {
        return clusters.stream()
                .flatMap(cluster -> cluster.hosts().stream())
                .flatMap(host -> Stream.of(host.clientPort(), host.peerPort()))
                .collect(Collectors.toUnmodifiableSet());
    }

    /// Returns a spec with hosts `local-1` to `local-N`, one per member. It enables compaction
    /// after 12 hours, archiving, hourly snapshots and daily verification of 10% of the backups.
    ///
    /// @param members 1, 3, 5 or 7
    /// @param dataRoot the absolute parent of the data directories, which are named after the hosts
    /// @throws OperatorException (bad input) if the name, member count or directory is invalid
    public ManagedSpec create(String name, int members, EtcdVersion version, Path dataRoot)
            throws IOException {
        checkName(name);
        if (!MEMBERS.contains(members)) {
            throw ErrorCode.USAGE.error(
                    "cannot create a cluster with %d members".formatted(members),
                    Remedy.check("use --local 1, 3, 5 or 7"));
        }
        var defaults = SpecReader.defaults().withFlags(COMPACTION);
        return new ManagedSpec(
                name,
                version,
                members,
                hosts(1, members, dataRoot, assigned),
                defaults.etcd(),
                defaults.tls(),
                List.of(),
                defaults.replacement(),
                defaults.policies());
    }

    /// Returns a copy with additional local hosts, numbered after the highest existing one. The
    /// member count is unchanged.
    ///
    /// @param dataRoot as for [#create]
    public ManagedSpec withMoreLocalHosts(ManagedSpec spec, int count, Path dataRoot)
            throws IOException {
        var taken = new HashSet<>(assigned);
        taken.addAll(portsOf(List.of(spec)));
        var hosts = new ArrayList<>(spec.hosts());
        hosts.addAll(hosts(highestNumber(spec) + 1, count, dataRoot, taken));
        return spec.withHosts(hosts);
    }

    /// Returns a host with free ports and a data directory that is named after it.
    public HostSpec host(String name, Path dataRoot) throws IOException {
        var pair = ports.choose(1, assigned).getFirst();
        return new HostSpec(
                name, ADDRESS, "", true, pair.client(), pair.peer(), dataDir(dataRoot, name));
    }

    private List<HostSpec> hosts(int first, int count, Path dataRoot, Set<Integer> taken)
            throws IOException {
        var pairs = ports.choose(count, taken);
        var hosts = new ArrayList<HostSpec>();
        for (var i = 0; i < count; i++) {
            var name = NAME_PREFIX + (first + i);
            var pair = pairs.get(i);
            hosts.add(
                    new HostSpec(
                            name,
                            ADDRESS,
                            "",
                            true,
                            pair.client(),
                            pair.peer(),
                            dataDir(dataRoot, name)));
        }
        return hosts;
    }

    private static int highestNumber(ClusterSpec spec) {
        return spec.hosts().stream()
                .map(host -> NUMBERED.matcher(host.name()))
                .filter(Matcher::matches)
                .mapToInt(matcher -> Integer.parseInt(matcher.group(1)))
                .max()
                .orElse(0);
    }

    private static void checkName(String name) {
        try {
            DnsLabel.parse(name);
        } catch (IllegalArgumentException e) {
            throw ErrorCode.USAGE.error(
                    "invalid cluster name: " + e.getMessage(), Remedy.check(DnsLabel.REMEDY));
        }
    }

    private static Path dataDir(Path dataRoot, String name) {
        try {
            return DataDirectory.parse(dataRoot.resolve(name).toString()).path();
        } catch (IllegalArgumentException e) {
            throw ErrorCode.USAGE.error(
                    "invalid data directory: " + e.getMessage(),
                    Remedy.check(
                            "set QUORATE_HOME to an absolute path without spaces or special"
                                    + " characters, outside system directories"));
        }
    }
}

package dev.quorate.app.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.ssh.HostKey;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/// Generates the spec of a new cluster from the servers of `--ssh`.
///
/// The first three servers get a member, or the first five if there are that many. The others are
/// spares. A host's address is the one that ssh connects to, because an alias means nothing to a
/// peer. The host keeps the alias for SSH, so that a jump host still applies.
public final class ServerSpec {
    private ServerSpec() {}

    /// A server and the IP address or DNS name for its member.
    public record Server(SshTarget ssh, String address) {}

    /// Looks up the addresses in OpenSSH's configuration. Does not connect.
    public static List<Server> resolve(Clusters clusters, List<SshTarget> targets)
            throws IOException, InterruptedException {
        var servers = new ArrayList<Server>();
        for (HostSpec host : HostTrust.of(clusters, targets).hosts()) {
            String address = HostKey.hostName(new SshConnection(host, clusters.sshRoot()));
            servers.add(new Server(host.ssh().orElseThrow(), address));
        }
        return servers;
    }

    /// Returns a spec with automatic compaction and otherwise the defaults of a spec file.
    ///
    /// @throws OperatorException if there are two servers, or an address is unusable or repeated
    public static ManagedSpec of(String name, EtcdVersion version, List<Server> servers) {
        List<HostAddress> addresses = addresses(servers);
        List<String> names = names(servers);
        ManagedSpec defaults = SpecReader.defaults().withFlags(LocalClusterSpec.COMPACTION);
        HostSpec standard = defaults.hosts().getFirst();
        var hosts = new ArrayList<HostSpec>();
        for (int i = 0; i < servers.size(); i++) {
            hosts.add(
                    new HostSpec(
                            names.get(i),
                            addresses.get(i).text(),
                            "",
                            Optional.of(servers.get(i).ssh()),
                            standard.clientPort(),
                            standard.peerPort(),
                            new HostPath("/var/lib/etcd/" + name),
                            false));
        }
        return new ManagedSpec(
                name,
                version,
                members(servers.size()),
                hosts,
                defaults.etcd(),
                defaults.tls(),
                List.of(),
                defaults.replacement(),
                defaults.policies());
    }

    /// Writes a spec to a new file.
    ///
    /// @throws OperatorException if the file exists
    public static void save(ManagedSpec spec, Path file) throws IOException {
        try (OutputStream out =
                Channels.newOutputStream(DurableFiles.create(file.toAbsolutePath()))) {
            out.write(SpecWriter.yaml(spec).getBytes(StandardCharsets.UTF_8));
        } catch (FileAlreadyExistsException _) {
            throw ErrorCode.USAGE.error(
                    file + " already exists", Remedy.check("pass another file to --save-spec"));
        }
    }

    private static int members(int servers) {
        if (servers == 2) {
            throw ErrorCode.USAGE.error(
                    "a cluster on 2 servers cannot tolerate a failure",
                    Remedy.check("pass at least 3 servers to --ssh, or 1 for a test"));
        }
        return servers >= 5 ? 5 : Math.min(servers, 3);
    }

    private static List<HostAddress> addresses(List<Server> servers) {
        var addresses = new ArrayList<HostAddress>();
        for (Server server : servers) {
            HostAddress address;
            try {
                address = HostAddress.parse(server.address());
            } catch (IllegalArgumentException invalid) {
                throw unusable(
                        "%s has no address for etcd: %s"
                                .formatted(label(server), invalid.getMessage()));
            }
            int earlier = addresses.indexOf(address);
            if (earlier >= 0) {
                throw unusable(
                        "%s and %s have the same address, %s"
                                .formatted(
                                        label(servers.get(earlier)),
                                        label(server),
                                        address.text()));
            }
            addresses.add(address);
        }
        return addresses;
    }

    private static String label(Server server) {
        return SshTarget.list(List.of(server.ssh()));
    }

    private static OperatorException unusable(String problem) {
        return ErrorCode.USAGE.error(
                "--ssh: " + problem,
                Remedy.check(
                                "name each server once, by an address that the other servers can"
                                        + " reach")
                        .or(
                                Remedy.check(
                                        "write a spec in which address and ssh.host differ; see"
                                                + " docs/reference/specification.md")));
    }

    /// Returns the first label of each alias or DNS name. If any is an IP address, or two are
    /// equal, the hosts are numbered instead.
    private static List<String> names(List<Server> servers) {
        List<String> labels =
                servers.stream()
                        .map(server -> server.ssh().host())
                        .filter(host -> !host.matches("[0-9.]+"))
                        .map(host ->
                                host.toLowerCase(Locale.ROOT)
                                        .replaceFirst("\\..*", "")
                                        .replace('_', '-'))
                        .filter(DnsLabel::isValid)
                        .distinct()
                        .toList();
        if (labels.size() == servers.size()) {
            return labels;
        }
        return IntStream.rangeClosed(1, servers.size()).mapToObj(number -> "h" + number).toList();
    }
}

package dev.quorate.tests.local.gameday;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHosts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The hosts of a game day, `h1` to at most `h5`.
public interface Site {
    List<Integer> HOSTS = IntStream.rangeClosed(1, 5).boxed().toList();

    /// Returns a spec with three members, to which more keys of `spec` can be appended.
    String spec();

    default List<Integer> hosts() {
        return HOSTS;
    }

    /// Returns whether Quorate has not created the cluster, and so has no CAs for it.
    default boolean adopted() {
        return false;
    }

    /// Creates or adopts the cluster.
    default void register(Manager manager, Path spec) throws IOException, InterruptedException {
        manager.run(List.of("cluster", "create", "prod", "-f", spec.toString())).expect(0);
    }

    Endpoint endpoint(int host);

    boolean hasData(int host);

    /// Kills the member on a host and destroys its data.
    ///
    /// @param whole whether everything else in its directory is lost too
    void wipe(int host, boolean whole) throws IOException;

    /// Loses a host for good, as far as this kind of host can be lost.
    ///
    /// @return whether the host is no longer usable
    boolean lose(int host) throws IOException;

    /// Starts the cluster's client.
    ///
    /// @param certificate the directory that `certs issue` wrote
    default Application connect(Path certificate) {
        return new RealApplication(this, certificate);
    }

    /// Kills the member on a host, and returns its data directory on this machine.
    default Path cutPower(int host) throws IOException {
        throw new UnsupportedOperationException("needs local hosts");
    }

    /// Processes on this machine, with their data outside the manager's state.
    record Local(Path data, List<Integer> ports) implements Site {
        public Local(Path data) {
            this(
                    data,
                    IntStream.range(0, 2 * HOSTS.size()).mapToObj(_ -> TestPorts.free()).toList());
        }

        @Override
        public String spec() {
            var lines = new ArrayList<String>();
            lines.add("apiVersion: quorate.dev/v1\nkind: EtcdCluster\nmetadata: {name: prod}");
            lines.add("spec:\n  version: %s\n  members: 3\n  hosts:".formatted(Fleet.VERSION));
            for (int host : HOSTS) {
                lines.add(
                        "    - {name: h%d, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}"
                                .formatted(
                                        host,
                                        endpoint(host).port(),
                                        ports.get(2 * host - 1),
                                        directory(host)));
            }
            return String.join("\n", lines) + "\n";
        }

        @Override
        public Endpoint endpoint(int host) {
            return new Endpoint("127.0.0.1", ports.get(2 * host - 2));
        }

        @Override
        public Path cutPower(int host) throws IOException {
            MemberProcess.on(directory(host)).orElseThrow().kill();
            return directory(host);
        }

        Path directory(int host) {
            return data.resolve("h" + host);
        }

        @Override
        public boolean hasData(int host) {
            return Files.exists(directory(host).resolve("member"));
        }

        @Override
        public void wipe(int host, boolean whole) throws IOException {
            MemberProcess.killAll(directory(host));
            Directories.delete(whole ? directory(host) : directory(host).resolve("member"));
        }

        @Override
        public boolean lose(int host) throws IOException {
            wipe(host, true);
            return false;
        }
    }

    /// Servers with systemd that are reached over SSH.
    record Servers(Fleet fleet) implements Site {
        private static final String DATA = "/var/lib/etcd/prod";

        @Override
        public String spec() {
            return fleet.spec("prod", 3, HOSTS.size());
        }

        @Override
        public Endpoint endpoint(int host) {
            return new Endpoint(fleet.host(host).address(), 2379);
        }

        @Override
        public boolean hasData(int host) {
            return fleet.host(host).run("test -d %s/member".formatted(DATA)).exitCode() == 0;
        }

        @Override
        public void wipe(int host, boolean whole) {
            fleet.host(host)
                    .succeed(
                            "systemctl kill -s STOP %1$s; rm -rf %2$s; systemctl kill -s KILL %1$s || true"
                                    .formatted(
                                            Fleet.unit("prod"), whole ? DATA : DATA + "/member"));
        }

        @Override
        public boolean lose(int host) {
            fleet.host(host).kill();
            return true;
        }
    }

    /// An adopted cluster of three systemd units.
    ///
    /// @param client the directory with the client certificate
    record Units(SystemdEtcd etcd, Path client) implements Site {
        @Override
        public boolean adopted() {
            return true;
        }

        @Override
        public String spec() {
            var hosts = etcd.hosts();
            return """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              external:
                endpoints: ["%1$s"]
                tls: {caFile: %2$s/ca.pem, certFile: %2$s/cert.pem, keyFile: %2$s/key.pem}
                systemd: {unit: etcd.service}
              ssh: {user: %3$s, identityFile: %4$s, knownHosts: %5$s}
              hosts: %6$s
            """
                    .formatted(
                            etcd.url(hosts.host(1), 2379),
                            client,
                            TestHosts.USER,
                            hosts.identityFile(),
                            hosts.knownHosts(),
                            hosts.all().stream()
                                    .map(at ->
                                            "{name: %s, address: %s}"
                                                    .formatted(at.name(), at.address()))
                                    .toList());
        }

        @Override
        public List<Integer> hosts() {
            return HOSTS.subList(0, etcd.nodes().size());
        }

        @Override
        public Endpoint endpoint(int host) {
            return new Endpoint(etcd.hosts().host(host).address(), 2379);
        }

        @Override
        public boolean hasData(int host) {
            return etcd.hosts()
                            .host(host)
                            .run("test -d %s/member".formatted(etcd.style().data))
                            .exitCode()
                    == 0;
        }

        @Override
        public void wipe(int host, boolean whole) {
            var node = etcd.hosts().host(host);
            // A lost host stays off.
            if (node.run("true").exitCode() == 0) {
                etcd.wipe(node);
                node.succeed(whole ? "rm -rf " + etcd.style().data : "true");
            }
        }

        @Override
        public boolean lose(int host) {
            etcd.hosts().host(host).kill();
            return true;
        }
    }
}

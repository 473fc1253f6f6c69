package dev.quorate.tests.gameday;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.fixture.Directories;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.Ports;
import dev.quorate.tests.servers.Fleet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The five hosts of a game day, `h1` to `h5`.
sealed interface Site {
    List<Integer> HOSTS = IntStream.rangeClosed(1, 5).boxed().toList();

    /// Returns a spec with three members, to which more keys of `spec` can be appended.
    String spec();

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

    /// Processes on this machine, with their data outside the manager's state.
    record Local(Path data, List<Integer> ports) implements Site {
        Local(Path data) {
            this(data, IntStream.range(0, 2 * HOSTS.size()).mapToObj(_ -> Ports.free()).toList());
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
}

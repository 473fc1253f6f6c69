package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.HostSpec;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

class HostsCheckTest {
    private static final Path FILE = Path.of("dev.yaml");
    private static final HostsCheck ON_A_DISK = new HostsCheck(FILE, _ -> "ext4");
    private static final HostsCheck ON_NFS = new HostsCheck(FILE, _ -> "nfs4");

    private static final HostSpec HERE = host("127.0.0.1");

    /// An address from the range reserved for documentation.
    private static final HostSpec ELSEWHERE = host("192.0.2.1");

    @Test
    void reportsAddressThatIsNotLocal() {
        assertThat(ON_A_DISK.problems(List.of(HERE, ELSEWHERE, host("localhost")), List.of()))
                .singleElement()
                .asString()
                .startsWith("dev.yaml: spec.hosts[1].address: 192.0.2.1 is not an address");
    }

    @Test
    void reportsDataDirectoryOnNetworkFileSystem() {
        assertThat(ON_NFS.problems(List.of(HERE), List.of()))
                .singleElement()
                .asString()
                .startsWith(
                        "dev.yaml: spec.hosts[0].dataDir: /srv/etcd is on a network file system"
                                + " (nfs4)");
    }

    @Test
    void skipsHostsThatTheClusterAlreadyHas() {
        assertThat(ON_NFS.problems(List.of(ELSEWHERE), List.of(ELSEWHERE))).isEmpty();
    }

    private static HostSpec host(String address) {
        return new HostSpec("h1", address, "", true, 2379, 2380, Path.of("/srv/etcd"));
    }
}

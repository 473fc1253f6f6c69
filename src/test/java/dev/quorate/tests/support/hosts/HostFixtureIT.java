package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that the faults of [TestHosts] have their intended effect.
class HostFixtureIT {
    @Test
    void hostsCanBeDisconnectedRestartedAndReplaced() throws Exception {
        Path key;
        String bridge;
        try (var hosts = TestHosts.start(2)) {
            key = hosts.identityFile();
            bridge = "qb" + hosts.subnet();
            var host = hosts.host(2);
            var connect = "timeout 2 bash -c 'exec 3<>/dev/tcp/%s/22'".formatted(host.address());
            host.ssh("sudo touch /var/lib/marker").expect(0);
            assertThat(hosts.host(1).succeed("ip route")).doesNotContain("default");

            host.disconnect();
            assertThat(hosts.host(1).run(connect).exitCode()).isNotZero();
            host.connect();
            hosts.host(1).succeed("ip neighbour flush all; " + connect);

            host.kill();
            assertThat(host.run("true").err()).contains("not running");
            host.start();
            assertThat(host.varLib("marker")).exists();

            var knownHosts = Files.readString(hosts.knownHosts());
            host.wipe();
            assertThat(host.varLib("marker")).doesNotExist();
            assertThat(hosts.knownHosts()).content().isNotEqualTo(knownHosts);
        }
        assertThat(key).doesNotExist();
        var leftovers =
                "find /sys/class/net /sys/fs/cgroup /run/netns -name %1$s -o -name '%1$sh*'";
        assertThat(Workstation.withoutTools(Script.ROOT).run(leftovers.formatted(bridge)).out())
                .isEmpty();
    }
}

package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Map;

/// Tests that `hosts.sh` hides no network and leaves nothing behind. Each test has its own routes
/// and state directory, so it cannot affect the hosts of other tests.
class HostCleanupIT {
    private static final String EMPTY_MACHINE =
            """
            mount -t sysfs sysfs /sys
            exec 3<"$SCRIPT"
            for directory in /var/lib /run /sys/fs/cgroup; do mount -t tmpfs tmpfs $directory; done
            install -D /dev/fd/3 /run/bin/hosts.sh
            PATH=/run/bin:$PATH
            cd /
            ip link set lo up
            ip route add default dev lo
            leftovers() {
                ip route show table all | grep -E '10.213|fd71' || true
                find /var/lib /sys/fs/cgroup -mindepth 1
                find /sys/class/net /run -name 'qb*'
            }
            start_lease() { coproc hosts.sh lease; lease=$!; read -r subnet <&${COPROC[0]}; }
            end_lease() { exec {COPROC[1]}>&-; }
            """;

    @BeforeAll
    static void requireHosts() {
        TestHosts.assumeSupported();
    }

    @Test
    void blocksTheSubnetOnlyDuringItsLease() {
        var afterDown = run("start_lease; HOSTS_NET=0 hosts.sh down; ip route get 10.213.0.11");
        assertThat(afterDown.err()).contains("No route to host");

        assertThat(output("start_lease; end_lease; wait $lease; leftovers")).isEmpty();
    }

    @Test
    void blocksTheSubnetUntilADaemonOfTheCallerHasExited() {
        var script =
                """
                cp /usr/bin/sleep /run/java
                /run/java infinity & daemon=$!
                start_lease
                end_lease
                until pgrep -f "tail .*--pid=$daemon" >/dev/null; do kill -0 $lease; done
                ip route show type unreachable
                kill $daemon
                wait $lease
                leftovers
                """;

        assertThat(output(script)).hasLineCount(1).contains("10.213.0.0/24");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "route add 10.213.0.0/24",
                "route add 10.213.0.128/25 table 7",
                "address add 10.213.0.7/32",
                "route add fd71:213:0:10::/64"
            })
    void avoidsASubnetThatIsInUse(String change) {
        var use = useNetwork(change);

        assertThat(output(use + "hosts.sh lease")).isEqualTo("1");
        assertThat(run(use + "HOSTS_NET=0 hosts.sh up 0").expect(1).err())
                .contains("subnet 0 is in use");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0/8", "fd00::/8"})
    void refusesAMachineWithARouteThatCoversAllSubnets(String network) {
        assertThat(run(useNetwork("route add " + network) + "hosts.sh check").expect(1).err())
                .contains("test hosts need a subnet", network);
    }

    @Test
    void cleanDeletesLeftoversButNoRouteOfTheOwner() {
        var script =
                """
                ip route add unreachable 10.213.1.0/24 metric 9999
                ip route add unreachable fd71:213:0:12::/64 metric 9999 || true
                ip link add qb3 type bridge
                ip netns add qb4h1
                mkdir -p /sys/fs/cgroup/qb5h1/init.scope /var/lib/quorate-test-hosts/255/h1
                touch /var/lib/quorate-test-hosts/6.lock
                ip route add unreachable 10.213.6.0/24 metric 5
                hosts.sh clean
                leftovers
                """;

        assertThat(output(script)).isEqualTo("unreachable 10.213.6.0/24 metric 5");
    }

    @Test
    void cleanKeepsALeasedSubnet() {
        var script =
                """
                start_lease
                ip link add qb0 type bridge
                mkdir -p /sys/fs/cgroup/qb0h1 /var/lib/quorate-test-hosts/0/h1
                hosts.sh clean
                leftovers
                """;

        assertThat(output(script)).contains("10.213.0.0/24", "net/qb0", "cgroup/qb0h1", "0/h1");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 65534})
    void cleanSucceedsSilentlyIfThereIsNothingToDelete(int user) {
        assertThat(output("setpriv --reuid %d hosts.sh clean 2>&1; leftovers".formatted(user)))
                .isEmpty();
    }

    private static String useNetwork(String change) {
        if (change.contains("::")) {
            assumeTrue(output("ip address").contains("::1"), "this kernel has no IPv6");
        }
        return "ip %s dev lo; ".formatted(change);
    }

    private static String output(String script) {
        return run(script).expect(0).out().strip();
    }

    private static CommandRun run(String script) {
        var hosts = Script.ROOT.resolve("src/test/hosts/hosts.sh");
        return new Script("/usr/bin/unshare", Map.of("SCRIPT", hosts.toString()))
                .run(
                        Path.of("/dev/null"),
                        "--net",
                        "--pid",
                        "--fork",
                        "--mount-proc",
                        "bash",
                        "-ec",
                        EMPTY_MACHINE + script);
    }
}

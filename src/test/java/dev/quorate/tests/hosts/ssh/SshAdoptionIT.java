package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests `cluster adopt --ssh` from a machine that is not a node.
class SshAdoptionIT {
    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @Test
    void refusesNodesThatCannotBelongToTheCluster(@TempDir Path store) throws Exception {
        try (var hosts = TestHosts.start(2)) {
            var key = hosts.identityFile();
            var adopt =
                    "cluster adopt pg --store %s --ssh-key %s --yes --ssh ops@"
                            .formatted(store, key);
            var first = hosts.host(1);
            var second = hosts.host(2);
            run("host trust --yes --ssh ops@%s,ops@%s:22"
                            .formatted(first.address(), second.address()))
                    .expect(0);
            run(adopt + first.address())
                    .expectRefusal(2, "found no etcd to adopt on " + first.address());

            hosts.all().forEach(host -> host.installPackages("etcd-server"));
            run(adopt + first.address()).expectRefusal(2, "advertises no client URL");

            for (var host : hosts.all()) {
                host.succeed(
                        "printf 'ETCD_%%s_CLIENT_URLS=http://%s:12379\\n' LISTEN ADVERTISE >>/etc/default/etcd; systemctl restart etcd"
                                .formatted(host.address()));
            }
            assertThat(run(adopt + first.address()).expect(0).err())
                    .contains("Debian package", "http://%s:12379".formatted(first.address()));
            run(adopt + second.address()).expectRefusal(2, "is not one of its known members");

            // A node that advertises the address of a recorded host must not replace that host.
            var spec = Files.readString(quorate.stateRoot().resolve("clusters/pg/cluster.yaml"));
            advertise(second, first.address() + ":12379");
            run(adopt + second.address()).expectRefusal(2, "which is the address of host");
            advertise(second, "224.0.0.1:12379");
            run(adopt + second.address()).expectRefusal(2, "is a multicast or broadcast address");
            assertThat(quorate.stateRoot().resolve("clusters/pg/cluster.yaml")).hasContent(spec);

            // A node that has moved keeps its host, and then the SSH settings that the command
            // omits.
            String moved = first.address().replaceFirst("\\d+$", "200");
            first.succeed(
                    "ip address add %s/24 dev eth0; sed -i '/^ETCD_LISTEN_CLIENT_URLS=/s|//.*:|//0.0.0.0:|' /etc/default/etcd"
                            .formatted(moved));
            advertise(first, moved + ":12379");
            run("host trust --yes --ssh ops@" + moved).expect(0);
            run(adopt + moved).expect(0);
            run("cluster adopt pg --yes --ssh " + moved).expect(0);
            assertThat(quorate.stateRoot().resolve("clusters/pg/cluster.yaml"))
                    .hasContent(spec.replace(first.address(), moved));

            // An adoption at another endpoint than the advertised one can be repeated.
            advertise(second, second.address() + ":12381");
            var direct =
                    "%s%s --endpoints http://%2$s:12379"
                            .formatted(adopt.replace(" pg ", " direct "), second.address());
            run(direct).expect(0);
            run(direct).expect(0);
        }
    }

    private static void advertise(TestHost host, String hostPort) {
        host.succeed(
                "sed -i 's|^ETCD_ADVERTISE_CLIENT_URLS=.*|ETCD_ADVERTISE_CLIENT_URLS=http://%s|' /etc/default/etcd; systemctl restart etcd"
                        .formatted(hostPort));
    }

    /// Also prints the command and its output, which the guide quotes.
    private CommandRun run(String command) {
        var run = quorate.run(command.split(" "));
        System.out.println(run);
        return run;
    }
}

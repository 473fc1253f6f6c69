package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;

/// Repairs and restores on Debian 11 with systemd 247, the oldest release on Debian's mirrors.
/// `SystemdVersionsTest` covers the output of version 239.
class OldSystemdIT extends SystemdScenario {
    @Test
    void repairsAndRestoresAUnitWhoseDataDirectoryIsInAVariable() throws Exception {
        etcd = SystemdEtcd.startOn("bullseye", Style.OPTIONS, AdoptedRelease.VERSION);
        assertThat(node(1).succeed("systemctl --version")).startsWith("systemd 247 ");
        etcd.adopt(quorate);
        put(1, "good");

        etcd.wipe(node(2));
        assertThat(run("member replace h2 -c prod --yes").expect(0).out())
                .contains("3/3 members healthy");
        assertServes("good", 2);

        run("backup now -c prod").expect(0);
        put(1, "bad");
        // Without a process, only the unit shows where the data is.
        node(3).succeed("systemctl stop etcd");
        assertThat(run(LATEST).expect(0).err()).contains("every member matches");

        assertServes("good", 1, 2, 3);
        for (TestHost node : etcd.nodes()) {
            node.succeed("ls %s/quarantine-*/member/snap/db".formatted(Style.OPTIONS.data));
            node.succeed("test ! -e /%s.etcd".formatted(node.name()));
        }
    }
}

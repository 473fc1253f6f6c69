package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;

import org.junit.jupiter.api.Test;

/// Tests an adopted cluster that serves on open connections after a certificate has expired.
class SystemdPreflightIT extends SystemdScenario {
    /// The server certificate must stay valid, or Quorate could not even connect.
    private static final String SEPARATE_PEER_CERTIFICATE =
            """
            set -e; cd /etc/ssl/etcd/ssl; cp -p member-h2.pem peer.pem
            sed -i '/^peer-transport/s/member-h2.pem/peer.pem/' /etc/main.yaml
            systemctl restart store@main.service
            """;

    private static final String EXPIRE =
            """
            set -e; cd /etc/ssl/etcd/ssl
            openssl x509 -in member-h2.pem -x509toreq -copy_extensions copyall -key member-h2-key.pem |
                openssl x509 -req -copy_extensions copyall -CA ca.pem -CAkey ca-key.pem -days -1 >peer.pem
            """;

    @Test
    void expiredPeerCertificateRefusesTheRestoreUntilItIsRenewed() throws Exception {
        start(Style.YAML_TLS, AdoptedRelease.VERSION);
        node(2).succeed(SEPARATE_PEER_CERTIFICATE);
        put(2, "good");
        run("backup now -c prod").expect(0);
        put(1, "bad");
        assertThat(run("cluster status -c prod").out()).contains("restore in place: ready");

        node(2).succeed(EXPIRE);

        assertThat(run("cluster status -c prod -o wide").out())
                .contains("restore in place: not ready");
        for (String command : new String[] {LATEST + " --dry-run", LATEST}) {
            run(command)
                    .expectRefusal(6, "the peer certificate of h2 expired", "--override preflight");
        }
        assertServes("bad", 1, 3);

        node(2).succeed("cd /etc/ssl/etcd/ssl; cat member-h2.pem >peer.pem");
        run(LATEST + " --dry-run").expect(0);
    }
}

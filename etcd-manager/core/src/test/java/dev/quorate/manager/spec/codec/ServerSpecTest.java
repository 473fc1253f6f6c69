package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.Optional;

/// Tests specs whose hosts are servers.
class ServerSpecTest {
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              members: 3
              hosts:
                - {name: h1, address: 192.0.2.11, zone: a}
                - {name: h2, address: "2001:db8::12", zone: b}
                - {name: h3, address: etcd3.example.com, zone: c}
                - {name: h4, address: 192.0.2.14, ssh: {host: h4.mgmt.example.com, port: 2222}}
              ssh: {user: ops, identityFile: /etc/quorate/id_ed25519}
            """;

    private static ClusterSpec read(String text) {
        return new SpecReader(Path.of("/store")).read("prod.yaml", text, SpecOrigin.USER).orThrow();
    }

    @Test
    void serversShareDefaultsAndInheritSshSettings() {
        var hosts = read(SPEC).hosts();

        assertThat(hosts)
                .allSatisfy(host -> {
                    assertThat(host.dataDir()).hasToString("/var/lib/etcd/prod");
                    assertThat(host.clientPort()).isEqualTo(2379);
                    assertThatIllegalStateException().isThrownBy(host::localDataDir);
                });
        assertThat(hosts.getLast().ssh())
                .contains(
                        new SshTarget(
                                "h4.mgmt.example.com",
                                Optional.of(2222),
                                Optional.of("ops"),
                                Optional.of(Path.of("/etc/quorate/id_ed25519")),
                                Optional.empty()));
    }

    @Test
    void spreadsTheInitialMembersOverZones() {
        var spec =
                read(
                        SPEC.replace("zone: b", "zone: a")
                                .replace("192.0.2.14,", "192.0.2.14, zone: b,"));
        assertThat(Placement.initial(((ManagedSpec) spec)))
                .extracting(placement -> placement.host())
                .containsExactly("h1", "h3", "h4");
    }

    @Test
    void readsBackWhatItWrites() {
        var spec = read(SPEC.replace("zone: a", "draining: true"));

        assertThat(read(SpecWriter.yaml(spec))).isEqualTo(spec);
    }

    @Test
    void rejectsOneAddressUnderTwoNames() {
        assertThat(new SpecText(SPEC.replace("192.0.2.14", "192.0.2.11")).problems().toString())
                .contains("is also the address of h1");
    }
}

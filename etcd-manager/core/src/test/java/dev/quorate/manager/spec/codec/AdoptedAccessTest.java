package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/// Tests the `external` section of a spec.
class AdoptedAccessTest {
    private static final SpecReader READER = new SpecReader(Path.of("/store"));
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              external:
                endpoints: ["https://etcd.example.com:2379", "https://[::1]:2379"]
                tls: {caFile: /pki/ca.crt, certFile: /pki/a b.crt, keyFile: /pki/a.key}
                auth: {user: root, passwordFile: /etc/password}
                installation: kubeadm
              ssh: {user: ops}
              hosts:
                - {name: cp1, address: cp1.example.com, local: true}
                - {name: cp2, address: 192.0.2.12, ssh: {port: 2222}}
            """;

    @Test
    void readsBackWhatItWrites() {
        var spec = READER.read("prod.yaml", SPEC, SpecOrigin.USER).orThrow();
        var written = SpecWriter.yaml(spec);

        assertThat(((AdoptedSpec) spec).access().endpoints())
                .endsWith(URI.create("https://[::1]:2379"));
        assertThat(spec.hosts()).isEmpty();
        assertThat(((AdoptedSpec) spec).access().hosts())
                .extracting(host ->
                        host.ssh()
                                .map(ssh ->
                                        ssh.user().orElseThrow() + ":" + ssh.port().orElseThrow()))
                .containsExactly(Optional.empty(), Optional.of("ops:2222"));
        assertThat(spec.backup().archive()).isPresent();
        assertThat(READER.read("prod.yaml", written, SpecOrigin.USER).orThrow()).isEqualTo(spec);
        assertThat(SpecSchema.accepts(written)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"{maxPerDay: 1}, false", "{automatic: true}, true"})
    void repairsOnlyIfTheSpecSaysSo(String replacement, boolean repairs) {
        var spec =
                READER.read("prod.yaml", SPEC + "  replacement: " + replacement, SpecOrigin.USER)
                        .orThrow();
        var written = SpecWriter.yaml(spec);

        assertThat(spec.repairsAutomatically()).isEqualTo(repairs);
        assertThat(READER.read("prod.yaml", written, SpecOrigin.USER).orThrow()).isEqualTo(spec);
        assertThat(SpecSchema.accepts(written)).isTrue();
    }

    @Test
    void writesNoReplacementByDefault() {
        assertThat(SpecWriter.yaml(READER.read("prod.yaml", SPEC, SpecOrigin.USER).orThrow()))
                .doesNotContain("replacement");
    }

    @Test
    void readsBackAStatefulSet() {
        var text =
                SPEC.replace(
                        "installation: kubeadm",
                        "statefulSet: {name: etcd, image: 'localhost/quorate:1', dataDir: /data,"
                                + " clusterToken: t}");
        var spec = READER.read("prod.yaml", text, SpecOrigin.USER).orThrow();
        var external = ((AdoptedSpec) spec).access();
        var written = SpecWriter.yaml(spec);

        assertThat(external.installation()).isEqualTo(InstallationKind.STATEFULSET);
        assertThat(external.statefulSet().orElseThrow().label()).isEqualTo("default/etcd");
        assertThat(READER.read("prod.yaml", written, SpecOrigin.USER).orThrow()).isEqualTo(spec);
        assertThat(SpecSchema.accepts(written)).isTrue();
    }

    @Test
    void showsAnAddedHostAsOneChange() {
        var before = READER.read("prod.yaml", SPEC, SpecOrigin.USER).orThrow();
        var added = SPEC + "    - {name: cp3, address: 192.0.2.13, ssh: {port: 2222}}\n";

        assertThat(
                        SpecDiff.between(
                                before, READER.read("prod.yaml", added, SpecOrigin.USER).orThrow()))
                .map(Object::toString)
                .containsExactly("+ hosts[cp3]: 192.0.2.13");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    https://etcd.example.com:2379 | https://root:secret@etcd:2379 | is not of the form
                    https://etcd.example.com:2379 | https://etcd                  | is not of the form
                    https://etcd.example.com      | http://etcd                   | mixes http and https
                    https://                      | http://                       | has no effect on http
                    , keyFile: /pki/a.key}        | }                             | keyFile
                    user: root                    | user: "root:secret"           | without a password
                    /etc/password                 | secret                        | is not an absolute path
                    kubeadm                       | talos                         | is not a known installation
                    kubeadm                       | statefulset                   | needs statefulSet.name
                    kubeadm                       | k3s~    statefulSet: {name: a} | contradicts statefulSet
                    installation: kubeadm         | statefulSet: {name: Etcd}     | is not valid
                    spec:                         | spec:~  members: 3            | does not apply to an adopted cluster
                    ssh: {port: 2222}             | dataDir: /data                | does not apply to an adopted cluster
                    ssh: {port: 2222}             | local: true                   | is the same machine as cp1
                    name: cp2                     | name: cp1                     | is already the name
                    """)
    void rejectsInvalidSettingsWithoutRepeatingSecrets(String from, String to, String problem) {
        var problems = new SpecText(SPEC.replace(from, to.replace('~', '\n'))).problems();

        assertThat(problems.toString()).contains(problem).doesNotContain("secret");
    }
}

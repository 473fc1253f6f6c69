package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URI;
import java.nio.file.Path;

/// Tests the `external` section of a spec.
class ExternalSpecTest {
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
            """;

    @Test
    void readsBackWhatItWrites() {
        var spec = READER.read("prod.yaml", SPEC, SpecOrigin.USER).orThrow();
        var written = SpecWriter.yaml(spec);

        assertThat(spec.external().orElseThrow().endpoints())
                .endsWith(URI.create("https://[::1]:2379"));
        assertThat(spec.backup().archive()).isPresent();
        assertThat(READER.read("prod.yaml", written, SpecOrigin.USER).orThrow()).isEqualTo(spec);
        assertThat(
                        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                                .getSchema(
                                        SpecText.resource("cluster-v1.schema.json"),
                                        InputFormat.JSON)
                                .validate(written, InputFormat.YAML))
                .isEmpty();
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
                    spec:                         | spec:~  members: 3            | does not apply to an external cluster
                    """)
    void rejectsInvalidSettingsWithoutRepeatingSecrets(String from, String to, String problem) {
        var problems = new SpecText(SPEC.replace(from, to.replace('~', '\n'))).problems();

        assertThat(problems.toString()).contains(problem).doesNotContain("secret");
    }
}

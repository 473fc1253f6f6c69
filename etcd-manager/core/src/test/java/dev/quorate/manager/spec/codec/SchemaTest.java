package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Checks that the JSON schema and the reader agree on keys and types. The reader may check more.
class SchemaTest {
    private static final Path PUBLISHED = Checkout.file("docs/reference/cluster-v1.schema.json");

    private static final String COMPLETE =
            SpecText.good()
                    .with(
                            "store: file:///srv/backups",
                            """
                            store: s3://bucket/prefix
                                s3:
                                  endpoint: https://s3.example.com
                                  region: eu-1
                                  pathStyle: true
                                  profile: backups
                                  kmsKeyId: alias/etcd
                                  sse: aws:kms
                                  storageClass: STANDARD_IA
                                  caFile: /etc/ssl/ca.pem\
                            """)
                    .with(
                            "  etcd:\n",
                            "  etcd:\n    clientPort: 1\n    peerPort: 2\n    dataDir: /d\n")
                    .with(
                            "  tls:\n",
                            """
                              replacement:
                                automatic: true
                                grace:
                                  dataLost: 10s
                                  hostLost: 1h
                                maxPerDay: 2
                              tls:
                            """)
                    .text();

    record Change(String title, String text) {
        @Override
        public String toString() {
            return title;
        }
    }

    /// Returns variants of a complete spec, each with one line omitted, one key misspelled or one
    /// value of the wrong type.
    static Stream<Change> structuralChanges() {
        var changes = new ArrayList<Change>();
        var lines = COMPLETE.lines().toList();
        for (var i = 0; i < lines.size(); i++) {
            var line = lines.get(i);
            var key = line.substring(0, line.indexOf(':'));
            var hasValue = !line.endsWith(":");
            changes.add(
                    change("misspelled key", lines, i, key + "x" + line.substring(key.length())));
            changes.add(change("list", lines, i, key + ": [[]]", hasValue));
            changes.add(change("mapping", lines, i, key + ": {x: {}}", hasValue));
            changes.add(change("no value", lines, i, key + ":", hasValue));
            changes.add(change("omitted", lines, i, "", hasValue && !line.contains("- ")));
        }
        return changes.stream().filter(change -> !change.text().isEmpty());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("structuralChanges")
    void agreesWithReaderOnKeysAndTypes(Change change) {
        var reader = new SpecText(change.text()).problems();

        assertThat(SpecSchema.accepts(change.text()))
                .describedAs("%s", reader)
                .isEqualTo(reader.isEmpty());
    }

    @Test
    void acceptsValidSpecs() {
        assertThat(SpecSchema.accepts(COMPLETE)).isTrue();
        assertThat(new SpecText(COMPLETE).problems()).isEmpty();
        assertThat(SpecSchema.accepts(SpecText.good().text())).isTrue();
    }

    @Test
    void everyKeyHasADescriptionAndACompleteRemedy() {
        assertThat(SpecWriter.DOCUMENT.mapping.all().skip(1))
                .allSatisfy(key -> {
                    assertThat(key.description).as(key.path).endsWith(".");
                    if (key instanceof Key<?> value) {
                        assertThat(value.remedy()).as(key.path).doesNotContain("{example}");
                    }
                });
    }

    /// After an intended change, rewrite the file with `-Dformat=apply`.
    @Test
    void publishedSchemaMatchesTheDeclarations() throws IOException {
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(PUBLISHED, SpecSchema.generate());
        }

        assertThat(PUBLISHED).hasContent(SpecSchema.generate());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    true  | EXTERNAL
                    true  | EXTERNAL, hosts: [{name: a, local: true}], ssh: {user: ops}
                    false | EXTERNAL, members: 1
                    false | EXTERNAL, tls: {}
                    false | EXTERNAL, ssh: {user: ops}
                    false | EXTERNAL, hosts: [{name: a, local: true, zone: a}]
                    false | external: {endpoints: ['https://a:1'], tls: {certFile: /a}}
                    false | external: {endpoints: ['https://a:1'], auth: {user: root}}
                    true  | MANAGED
                    false | members: 1
                    false | members: 8, hosts: [{name: a, address: 192.0.2.1}]
                    false | members: 1, hosts: [{name: a}]
                    false | MANAGED, ssh: {user: -oProxyCommand=x}
                    false | MANAGED, backup: {retention: {keep: 0}}
                    false | MANAGED, backup: {s3: {region: eu-1}}
                    false | MANAGED, backup: {secondary: {}}
                    true  | MANAGED, backup: {secondary: {enabled: false}}
                    false | MANAGED, maintenance: {defrag: {threshold: 30%}}
                    true  | MANAGED, drills: {enabled: false}
                    """)
    void agreesWithReaderOnRulesForSeveralKeys(boolean valid, String keys) {
        var spec =
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: a}, spec: {%s}}"
                        .formatted(keys)
                        .replace("EXTERNAL", "external: {endpoints: ['https://a:1']}")
                        .replace("MANAGED", "members: 1, hosts: [{name: a, address: 192.0.2.1}]");

        assertThat(new SpecText(spec).problems().isEmpty()).isEqualTo(valid);
        assertThat(SpecSchema.accepts(spec)).isEqualTo(valid);
    }

    private static Change change(String kind, List<String> lines, int at, String instead) {
        var changed = new ArrayList<>(lines);
        changed.set(at, instead);
        var title = "%s in line %d: %s".formatted(kind, at + 1, lines.get(at).strip());
        return new Change(title, String.join("\n", changed) + "\n");
    }

    private static Change change(
            String kind, List<String> lines, int at, String instead, boolean applies) {
        return applies ? change(kind, lines, at, instead) : new Change(kind, "");
    }

    @Test
    void rejectsKmsKeyWithAes256() {
        assertThat(new SpecText(COMPLETE.replace("aws:kms", "AES256")).problems().toString())
                .contains("spec.backup.s3.sse", "cannot use a KMS key");
    }
}

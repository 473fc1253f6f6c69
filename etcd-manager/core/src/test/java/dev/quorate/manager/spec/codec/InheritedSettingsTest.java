package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

/// Tests how a spec file is completed with the settings of the source of a restore.
class InheritedSettingsTest {
    private static final String RECIPIENT =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
    private static final SpecReader READER = new SpecReader(Path.of("/srv/store"));
    private static final ClusterSpec SOURCE =
            read(
                    READER,
                    """
                    etcd: {quota: 2GiB, flags: {snapshot-count: 5000}}
                    ssh: {user: old}
                    tls: {leafValidity: 30d, extraNames: [etcd.example.com]}
                    hooks: {endpointsChanged: [/bin/true]}
                    backup:
                      store: s3://backups/etcd
                      s3: {region: eu-central-1}
                      encryption: {recipients: [%1$s]}
                      escrow: {recipients: [%1$s]}
                      retention: {keep: 20, window: 60d}
                      verification: {enabled: false}
                    objectives: {rpo: 30s, rto: 5m}
                    drills: {cron: "0 3 * * *"}
                    """
                            .formatted(RECIPIENT));

    private static ClusterSpec read(SpecReader reader, String settings) {
        var text =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  members: 1
                  hosts: [{name: h1, address: 192.0.2.1}]
                """;
        return reader.read("new.yaml", text + settings.indent(2), SpecOrigin.USER).orThrow();
    }

    private static ClusterSpec restored(String settings) {
        return read(READER.inheriting(SOURCE), settings);
    }

    @Test
    void inheritsTheChoiceOfUnencryptedBackupsUnlessTheFileHasRecipients() {
        SpecReader reader = READER.inheriting(SOURCE.withoutEncryption());

        assertThat(read(reader, "").backup().encryptionDisabled()).isTrue();
        assertThat(
                        read(
                                        reader,
                                        "backup: {encryption: {recipients: [%s]}}"
                                                .formatted(RECIPIENT))
                                .backup())
                .isEqualTo(SOURCE.backup());
    }

    /// Earlier versions stored no section for unencrypted backups, whatever the operator wrote.
    @Test
    void takesNoChoiceFromASourceThatOnlyLacksRecipients() {
        String stored = SpecWriter.yaml(SOURCE.withRecipients(List.of()));
        ClusterSpec source = READER.readStored("cluster.yaml", stored).orThrow();

        assertThat(stored).doesNotContain("encryption");
        assertThat(read(READER.inheriting(source), "").backup().storesWithoutEncryptionChoice())
                .containsExactly(SOURCE.backup().store().orElseThrow());
    }

    @Test
    void inheritsTheSameSettingsAsAGeneratedSpec() {
        var spec = restored("");

        assertThat(spec).isEqualTo(((ManagedSpec) read(READER, "")).inheriting(SOURCE));
        assertThat(SpecDiff.between(SOURCE, spec))
                .extracting(SpecDiff.Change::field)
                .containsExactlyInAnyOrder("ssh.user", "tls.extraNames", "hooks.endpointsChanged");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    backup: {retention: {keep: 3}}          | ~backup.retention.keep
                    objectives: {rto: 1m}                   | ~objectives.rto
                    backup: {store: "s3://other"}           | ~backup.store
                    backup: {store: "azure://acme/other"}   | ~backup.store -backup.s3.region -backup.s3.pathStyle
                    backup: {store: "file:///srv/other"}    | ~backup.store -backup.s3.region -backup.s3.pathStyle
                    backup: {encryption: {enabled: false}}  | -backup.encryption.recipients +backup.encryption.enabled
                    backup: {escrow: {enabled: false}}      | -backup.escrow.recipients
                    drills: {enabled: false}                | -drills.cron -drills.timeZone
                    objectives: {enabled: false}            | -objectives.rpo -objectives.rto
                    etcd: {flags: {}}                       | -etcd.flags.snapshot-count
                    etcd: {flags: {max-txn-ops: 256}}       | -etcd.flags.snapshot-count +etcd.flags.max-txn-ops
                    """)
    void statedSettingWinsAndChangesNothingElse(String stated, String expected) {
        assertThat(SpecDiff.between(restored(""), restored(stated)))
                .map(change -> change.toString().charAt(0) + change.field())
                .containsExactlyInAnyOrderElementsOf(List.of(expected.split(" ")));
    }

    @Test
    void settingsForADisabledFeatureEnableIt() {
        assertThat(restored("backup: {verification: {share: 50%}}").backup().verification())
                .isPresent();
    }

    @Test
    void validatesStatedAndInheritedSettingsTogether() {
        assertThatThrownBy(() -> restored("backup: {archive: {flushEvery: 1m}}"))
                .hasMessageContaining("new.yaml: spec.objectives.rpo: cannot be met");
    }
}

package dev.quorate.backup.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.backup.repository.Successions;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.regex.Pattern;

/// Pins the bytes of the catalog's signed documents, and checks that malformed ones are rejected.
class SignedDocumentsTest {
    private static final SigningKey KEY = SigningKey.create();
    private static final String SHA256 = "0123456789abcdef".repeat(4);
    private static final String FENCING_TOKEN =
            """
            "fencingToken":{"claim":{"id":"0a0b0c","machine":"ops1","number":2},\
            "settings":{"cas":"111111","id":"3fa9c0","number":7,"recipients":"222222"}}\
            """;

    /// A field whose value is a string, a number or a boolean.
    private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":(\"[^\"]*\"|[-\\w]+)");

    enum Golden {
        MANIFEST(
                Manifest.class,
                """
                {"auth":{"enabled":true,"revision":3},"cluster":"prod","clusterId":"cdf818194e3a8c32",
                "clusterUid":"uid-1","compactRevision":-1,"compression":"zstd",
                "encryption":{"format":"age","keyCheck":"YWdl","recipients":["age1b","age1a"]},
                "etcdVersion":"3.6.16",FENCING_TOKEN,"format":1,"hashKv":4000000000,
                "id":"20260102T120000.250Z-47",
                "keys":9,"keyspace":{"digest":"00000000000000a1:f000000000000001","disputed":false,
                "writer":{"host":"ops1 (pid 7)","id":"0a0b0c0d"}},
                "kind":"snapshot","lineage":"cdf818194e3a8c32-00ff",
                "raw":{"bytes":20512,"sha256":"SHA256"},"revision":47,
                "source":{"barrierRevision":46,"member":"0e9e05c52164694d","name":"prod-2"},
                "storageVersion":"","stored":{"bytes":700,"sha256":"SHA256"},"suspicions":[{"cause":"KEY_COUNT","message":"weniger Schlüssel"}],
                "takenAt":"2026-01-02T12:00:00.250Z","toolVersion":"0.1.0",
                "verifiedAt":"2026-01-02T12:01:00.123456789Z"}
                """),
        CLUSTER(
                ClusterManifest.class,
                """
                {"caCertificates":{"client":"A","peer":"B"},"cluster":"prod",FENCING_TOKEN,"format":1,
                "lineage":"cdf818194e3a8c32-00ff",
                "members":[{"id":"8e9e05c52164694d","name":"prod-1","peerUrls":["https://127.0.0.1:2380"]}],
                "spec":"kind: EtcdCluster\\n","uid":"uid-1","updatedAt":"2026-01-02T12:00:00Z"}
                """),
        FIRST_LINEAGE(
                LineageManifest.class,
                """
                {"clusterId":"cdf818194e3a8c32","format":1,"incarnation":"prod-00ff",
                "lineage":"cdf818194e3a8c32-00ff","openedAt":"2026-01-02T12:00:00Z"}
                """),
        LINEAGE(
                LineageManifest.class,
                """
                {"clusterId":"cdf818194e3a8c32","format":1,"incarnation":"prod-00ff",
                "lineage":"cdf818194e3a8c32-00ff","openedAt":"2026-01-02T12:00:00Z",
                "parent":{"cluster":"old","forkRevision":12,"lineage":"00000000000000ff-ab"}}
                """),
        CHOICE(
                BranchChoice.class,
                """
                {"abandoned":["cdf818194e3a8c32-11ee"],"at":"2026-01-02T12:00:00.250Z",
                "chosen":"cdf818194e3a8c32-00ff","format":1,"sequence":2,"user":"ops"}
                """),
        CONTROL_PLANE(
                ControlPlaneFiles.Version.class,
                """
                {"check":"SHA256","cluster":"prod","content":"YWdl","format":1,"node":"h1",
                "recipients":["age1a"],"savedAt":"2026-01-02T12:00:00.250Z"}
                """),
        GAP(
                Gap.class,
                """
                {"acceptedAt":"2026-01-03T12:00:00Z","firstRevision":5,"format":1,"kind":"LOST","lastRevision":8,
                "lineage":"cdf818194e3a8c32-00ff","reason":"compacted","recordedAt":"2026-01-02T12:00:00Z"}
                """),
        STRUCTURE(
                VerificationRecord.class,
                """
                {"at":"2026-01-02T12:00:00Z","format":1,"id":"20260102T120000.250Z-47","level":"structure",
                "lineage":"cdf818194e3a8c32-00ff","stored":{"bytes":700,"sha256":"SHA256"},"toolVersion":"0.1.0"}
                """),
        MISMATCH(
                VerificationRecord.class,
                """
                {"at":"2026-01-02T12:00:00Z","evidence":{"compactRevision":-1,"members":["000000000000000a"],
                "revision":50,"sampledAt":"2026-01-02T11:00:00Z"},"format":1,"id":"20260102T120000.250Z-47",
                "level":"corrupt","lineage":"cdf818194e3a8c32-00ff","problem":"differs",
                "stored":{"bytes":700,"sha256":"SHA256"},"toolVersion":"0.1.0"}
                """),
        RESTORED(
                VerificationRecord.class,
                """
                {"at":"2026-01-02T12:00:00Z","evidence":{"etcdVersion":"3.6.16","keys":9,"millis":5000,
                "revision":50},"format":1,"id":"20260102T120000.250Z-47","level":"restored",
                "lineage":"cdf818194e3a8c32-00ff","stored":{"bytes":700,"sha256":"SHA256"},"toolVersion":"0.1.0"}
                """),
        HOLD(
                RetentionHold.Stored.class,
                """
                {"format":1,"id":"20260102T120000.250Z-47","reason":"audit"}
                """),
        CLAIM(
                StoreClaims.Stored.class,
                """
                {FENCING_TOKEN,"format":1,"spec":"kind: EtcdCluster\\n","uid":"uid-1"}
                """),
        ACCEPTANCE(
                Suspicion.Acceptance.class,
                """
                {"at":"2026-01-02T12:00:00Z","format":1,"id":"20260102T120000.250Z-47","keys":9,
                "lineage":"cdf818194e3a8c32-00ff","stored":{"bytes":700,"sha256":"SHA256"},"user":"ops"}
                """),
        MATCH(
                ArchiveMatch.class,
                """
                {"digest":"00000000000000a1:f000000000000001","format":1,"lineage":"cdf818194e3a8c32-00ff",
                "revision":47,"writer":"0a0b0c0d"}
                """),
        AUTH_CHANGE(
                AuthChange.class,
                """
                {"auth":{"enabled":true,"revision":8},"before":{"at":"2026-01-02T11:59:30Z",
                "auth":{"enabled":false,"revision":7}},"format":1,"lineage":"cdf818194e3a8c32-00ff",
                "revision":47,"seenAt":"2026-01-02T12:00:00Z","writer":"0a0b0c0d"}
                """),
        SUCCESSION(
                Successions.Stored.class,
                """
                {"format":1,"predecessors":["a2V5"]}
                """),
        ESCROW(
                Escrow.Position.class,
                """
                {"bytes":700,"createdAt":"2026-01-02T12:00:00Z",FENCING_TOKEN,"format":1,"sequence":4,
                "sha256":"SHA256","writtenAt":"2026-01-02T13:00:00.500Z"}
                """),
        KUBERNETES_DRILL(
                DrillRecord.class,
"""
{"at":"2026-01-02T12:00:00Z","base":"20260102T120000.250Z-47","cluster":"prod",
"etcdVersion":"3.6.16","format":1,"hashKv":7,"keys":40,"kubernetes":{"decoded":20,"decrypted":6,
"files":[{"node":"h1","savedAt":"2026-01-01T12:00:00Z"}],"kms":1,"objects":30,"retired":5,
"unchecked":2,"undecodable":3,"undecryptable":4},"lineage":"cdf818194e3a8c32-00ff","members":3,
"milliseconds":{"compare":6,"fetch":1,"install":3,"rebuild":2,"start":4,"verify":5},
"revision":50,"storedBytes":700,"target":"latest","toolVersion":"0.1.0"}
"""),
        DRILL(
                DrillRecord.class,
                """
                {"at":"2026-01-02T12:00:00Z","base":"20260102T120000.250Z-47","cluster":"prod",
                "etcdVersion":"3.6.16","format":1,"hashKv":7,"keys":9,"lineage":"cdf818194e3a8c32-00ff","members":3,
                "milliseconds":{"compare":6,"fetch":1,"install":3,"rebuild":2,"start":4,"verify":5},
                "problem":"timed out","revision":50,"storedBytes":700,"target":"latest","toolVersion":"0.1.0"}
                """);

        private final Class<? extends Record> type;
        private final String json;

        Golden(Class<? extends Record> type, String json) {
            this.type = type;
            this.json =
                    json.replace("\n", "")
                            .replace("SHA256", SHA256)
                            .replace("FENCING_TOKEN", FENCING_TOKEN);
        }

        Record read(String text) throws DocumentException {
            return SignedJson.read(text.getBytes(UTF_8)).as(type);
        }
    }

    @ParameterizedTest
    @EnumSource
    void writesAndSignsTheGoldenBytes(Golden golden) throws Exception {
        var written = SignedJson.write(golden.read(golden.json), KEY);

        assertThat(SignedJson.read(written).signatureStatus().isSignedBy(KEY.verifyingKey()))
                .isTrue();
        assertThat(new String(written, UTF_8).replaceAll(",\"signature\":.*?}", ""))
                .isEqualTo(golden.json);
    }

    @ParameterizedTest
    @EnumSource
    void rejectsANewerFormat(Golden golden) {
        rejects(
                golden,
                golden.json.replace("\"format\":1", "\"format\":2"),
                "written by a newer Quorate version");
    }

    @ParameterizedTest
    @EnumSource
    void ignoresUnknownFields(Golden golden) throws Exception {
        var extended = golden.json.replaceAll("\\{(?!\"client)", "{\"added\":[1],");

        assertThat(golden.read(extended)).isEqualTo(golden.read(golden.json));
    }

    @ParameterizedTest
    @EnumSource
    void rejectsMissingFieldsWrongTypesAndNegativeNumbers(Golden golden) {
        for (var field : FIELD.matcher(golden.json).results().toList()) {
            var name = field.group(1);

            var value = field.group(2);
            var others =
                    value.startsWith("\"")
                            ? List.of("1", "true", "[]", "{}")
                            : List.of("\"" + value + "\"", "-2", "1.0", "[]", "{}");
            var before = golden.json.substring(0, field.start());
            var after = golden.json.substring(field.end());
            for (var other : others) {
                rejects(golden, before + "\"" + name + "\":" + other + after, "");
            }
            if (!List.of("problem", "client", "peer", "acceptedAt").contains(name)) {
                rejects(golden, before + "\"" + name + "\":null" + after, "");
                rejects(golden, before + "\"other\":" + value + after, "");
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    MANIFEST | "format":1 | "format":0 | format is 0, but must be at least 1
                    MANIFEST | "keys":9, | '' | keys is missing
                    MANIFEST | "name":"prod-2" | "x":1 | source.name is missing
                    MANIFEST | "bytes":700 | "bytes":0 | stored.bytes is 0, but must be at least 1
                    MANIFEST | zstd | lz4 | lz4
                    MANIFEST | "age" | "gpg" | gpg
                    MANIFEST | Z-47 | Z-48 | Z-48
                    MANIFEST | 00.250Z" | 00.2501Z" | not truncated to milliseconds
                    MANIFEST | -00ff | -00FF | lineage is invalid: invalid lineage ID
                    MANIFEST | "age1b" | 1 | recipients
                    MANIFEST | "age1b" | null | encryption
                    CLUSTER | "B" | null | ''
                    CLUSTER | "members":[ | "members":[null, | ''
                    LINEAGE | :12 | :0 | parent.forkRevision is 0, but must be at least 1
                    GAP | "lastRevision":8 | "lastRevision":4 | invalid revision range 5 to 4
                    MISMATCH | corrupt | restored | ''
                    RESTORED | "restored" | "hashkv" | ''
                    RESTORED | "revision":50 | "revision":0 | evidence.revision is 0
                    DRILL | "members":3 | "members":0 | members is 0
                    DRILL | Z-47 | Z | not a valid backup ID
                    """)
    void namesTheInvalidField(Golden golden, String valid, String invalid, String message) {
        rejects(golden, golden.json.replace(valid, invalid), message);
    }

    private static void rejects(Golden golden, String json, String message) {
        assertThatThrownBy(() -> golden.read(json), "%s", json)
                .isInstanceOf(DocumentException.class)
                .hasMessageContaining(message);
    }
}

package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class SpecReaderTest {
    private static final String SMALLEST =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: dev}
            spec:
              members: 1
              hosts: [{name: here, local: true, dataDir: /srv/etcd}]
            """;

    @Test
    void readsEveryField() {
        assertThat(SpecText.good().spec())
                .isEqualTo(
                        new ManagedSpec(
                                "prod",
                                EtcdVersion.parse("3.6.18"),
                                3,
                                List.of(
                                        host("h1", "a", 23790),
                                        host("h2", "", 23792),
                                        host("h3", "", 23794)),
                                new EtcdSettings(
                                        8L << 30,
                                        Map.of(
                                                "heartbeat-interval",
                                                "100",
                                                "election-timeout",
                                                "1000")),
                                new TlsSettings(Duration.ofDays(90), Duration.ofDays(3_650)),
                                List.of(),
                                new ReplacementSettings(
                                        true, Duration.ofSeconds(10), Duration.ofMinutes(60), 2),
                                new ClusterSpec.Policies(
                                        new BackupSettings(
                                                Optional.of(
                                                        StoreAddress.parse("file:///srv/backups")),
                                                Optional.empty(),
                                                List.of(),
                                                false,
                                                List.of(),
                                                Optional.of(schedule("0 * * * *", "Europe/Berlin")),
                                                Optional.of(
                                                        new FlushSettings(
                                                                Duration.ofSeconds(5), 4L << 20)),
                                                new RetentionSettings(
                                                        7,
                                                        Duration.ofDays(14),
                                                        Duration.ofDays(2),
                                                        30,
                                                        12),
                                                Optional.of(
                                                        new VerificationSettings(
                                                                schedule("30 4 * * *", "UTC"),
                                                                10))),
                                        new ObjectiveSettings(
                                                Optional.of(Duration.ofSeconds(30)),
                                                Optional.of(Duration.ofMinutes(10))),
                                        Optional.of(schedule("0 2 * * 0", "Europe/Berlin")),
                                        Optional.empty())));
    }

    @Test
    void appliesDefaults() {
        assertThat(new SpecText(SMALLEST).spec())
                .isEqualTo(
                        new ManagedSpec(
                                "dev",
                                EtcdVersion.DEFAULT,
                                1,
                                List.of(
                                        new HostSpec(
                                                "here",
                                                "127.0.0.1",
                                                "",
                                                true,
                                                2379,
                                                2380,
                                                Path.of("/srv/etcd"))),
                                new EtcdSettings(8L << 30, Map.of()),
                                new TlsSettings(Duration.ofDays(90), Duration.ofDays(3_650)),
                                List.of(),
                                new ReplacementSettings(
                                        true, Duration.ofSeconds(10), Duration.ofMinutes(60), 2),
                                new ClusterSpec.Policies(
                                        new BackupSettings(
                                                Optional.empty(),
                                                Optional.empty(),
                                                List.of(),
                                                false,
                                                List.of(),
                                                Optional.of(schedule("0 * * * *", "UTC")),
                                                Optional.of(
                                                        new FlushSettings(
                                                                Duration.ofSeconds(5), 4L << 20)),
                                                new RetentionSettings(
                                                        7,
                                                        Duration.ofDays(14),
                                                        Duration.ofDays(2),
                                                        30,
                                                        12),
                                                Optional.of(
                                                        new VerificationSettings(
                                                                schedule("30 4 * * *", "UTC"),
                                                                10))),
                                        ObjectiveSettings.NONE,
                                        Optional.empty(),
                                        Optional.empty())));
    }

    private static CronSchedule schedule(String cron, String zone) {
        return new CronSchedule(Cron.parse(cron), ZoneId.of(zone));
    }

    @Test
    void specWithOnlyAStoreGetsSnapshotsArchivingAndVerification() {
        var store = "file:///srv/backups";
        var spec = new SpecText(SMALLEST + "  backup: {store: '%s'}\n".formatted(store)).spec();
        assertThat(spec)
                .isEqualTo(new SpecText(SMALLEST).spec().withStore(StoreAddress.parse(store)));
    }

    @Test
    void cronIsOptionalForSnapshotsAndVerification() {
        var backup =
                new SpecText(
                                SMALLEST
                                        + "  backup: {snapshots: {timeZone: Asia/Tokyo},"
                                        + " verification: {enabled: true, share: 50%}}\n")
                        .spec()
                        .backup();
        assertThat(backup.snapshots()).contains(schedule("0 * * * *", "Asia/Tokyo"));
        assertThat(backup.verification())
                .contains(new VerificationSettings(schedule("30 4 * * *", "UTC"), 50));
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshots", "archive", "verification"})
    void disablesOnlyTheNamedFeatureAndStoresThatChoice(String feature) {
        var spec =
                new SpecText(SMALLEST + "  backup: {%s: {enabled: false}}\n".formatted(feature))
                        .spec();
        assertThat(spec.backup().snapshots().isEmpty()).isEqualTo(feature.equals("snapshots"));
        assertThat(spec.backup().archive().isEmpty()).isEqualTo(feature.equals("archive"));
        assertThat(spec.backup().verification().isEmpty())
                .isEqualTo(feature.equals("verification"));
        assertThat(new SpecText(SpecWriter.yaml(spec)).read(SpecOrigin.STORED).orThrow())
                .isEqualTo(spec);
    }

    @Test
    void schedulesDefaultToUtc() {
        var spec =
                new SpecText(
                                SMALLEST
                                        + "  backup: {snapshots: {cron: 0 0/15 * ? * MON-FRI *},"
                                        + " verification: {cron: 0 4 * * *}}\n")
                        .spec();

        assertThat(spec.backup().snapshots()).contains(schedule("0 0/15 * ? * MON-FRI *", "UTC"));
        assertThat(spec.backup().verification())
                .contains(new VerificationSettings(schedule("0 4 * * *", "UTC"), 10));
    }

    @Test
    void readsReplacementSettings() {
        var spec =
                new SpecText(
                                SMALLEST
                                        + "  replacement: {automatic: false, maxPerDay: 5, grace:"
                                        + " {dataLost: 2s, hostLost: 5m}}\n")
                        .spec();

        assertThat(spec.replacement())
                .isEqualTo(
                        new ReplacementSettings(
                                false, Duration.ofSeconds(2), Duration.ofMinutes(5), 5));
    }

    @Test
    void hostsInheritPortsAndDataDirFromEtcdSection() {
        var spec =
                new SpecText(
                                SMALLEST.replace(", dataDir: /srv/etcd", "")
                                        + "  etcd: {dataDir: /srv/x, clientPort: 1, peerPort: 2}\n")
                        .spec();

        assertThat(spec.hosts())
                .containsExactly(
                        new HostSpec("here", "127.0.0.1", "", true, 1, 2, Path.of("/srv/x")));
    }

    @Test
    void readsS3Options() {
        var s3 =
                SpecText.good()
                        .with(
                                "store: file:///srv/backups",
                                "store: s3://etcd-backups/prod\n"
                                        + "    s3: {endpoint: https://s3.example.com, region: eu-1,"
                                        + " pathStyle: true, caFile: /etc/ssl/ca.pem}")
                        .spec();

        assertThat(s3.backup().store())
                .contains(
                        new S3Address(
                                "etcd-backups",
                                "prod",
                                new S3Options(
                                        Optional.of(URI.create("https://s3.example.com")),
                                        Optional.of("eu-1"),
                                        true,
                                        Optional.of(Path.of("/etc/ssl/ca.pem")))));
    }

    @Test
    void letsHostsShareAPortOnDifferentAddresses() {
        var shared =
                SpecText.good()
                        .with("clientPort: 23792", "address: 127.0.0.2\n      clientPort: 23790")
                        .with("clientPort: 23794", "address: ::1\n      clientPort: 23790");

        assertThat(shared.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"yes\"", "'123'", "p", "0x", "a-1", "x--y"})
    void acceptsNamesThatAreUnambiguousInYaml(String name) {
        assertThat(SpecText.good().with("name: prod", "name: " + name).problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "4", "6"})
    void acceptsEvenMemberCountOnlyInStoredSpecs(String members) {
        var even =
                SpecText.good()
                        .with("members: 3", "members: " + members)
                        .with(
                                "  etcd:\n",
                                """
                                    - {name: a, local: true, clientPort: 1, peerPort: 2, dataDir: /a}
                                    - {name: b, local: true, clientPort: 3, peerPort: 4, dataDir: /b}
                                    - {name: c, local: true, clientPort: 5, peerPort: 6, dataDir: /c}
                                  etcd:
                                """);

        assertThat(((ManagedSpec) even.read(SpecOrigin.STORED).orThrow()).members())
                .isEqualTo(Integer.parseInt(members));
        assertThat(even.problems())
                .singleElement()
                .asString()
                .contains("tolerate no more failures");
    }

    @Test
    void shrinksRunningClusterByAtMostOneStep() {
        var reader = new SpecReader(SpecText.DEFAULT_STORE);
        var three = SpecText.good().text();
        var now = reader.read("prod.yaml", three, SpecOrigin.USER).orThrow();

        assertThat(
                        reader.withCurrentSpec(((ManagedSpec) now).withMembers(5))
                                .read("prod.yaml", three, SpecOrigin.USER)
                                .orThrow())
                .isEqualTo(now);
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        reader.withCurrentSpec(((ManagedSpec) now).withMembers(7))
                                .read("prod.yaml", three, SpecOrigin.USER)
                                .orThrow())
                .withMessageMatching(
                        "prod.yaml:\\d+:\\d+: spec.members: shrinking from 7 to 3 members is more"
                            + " than one step; if this is intended, run: quorate cluster scale 3 -c"
                            + " prod");
    }

    @Test
    void rejectsDataDirInsideDefaultStore() {
        var within = new SpecText(SMALLEST.replace("/srv/etcd", SpecText.DEFAULT_STORE + "/etcd"));

        assertThat(within.problems())
                .singleElement()
                .asString()
                .contains("overlaps the backup store " + SpecText.DEFAULT_STORE);
    }

    @Test
    void explainsYamlSyntaxErrors() {
        assertThat(new SpecText(SMALLEST.replace("local", "address: ::1, local")).problems())
                .containsExactly(
                        "6:33: invalid YAML: expected the node content, but found ':'; check"
                            + " indentation and brackets on this line and the previous one; quote"
                            + " values that contain a colon or start with *, such as IPv6 addresses"
                            + " and cron expressions");
        assertThat(new SpecText("a: b: c\n").problems())
                .singleElement()
                .asString()
                .startsWith("1:5: invalid YAML: mapping values are not allowed here;");
    }

    @Test
    void reportsAllProblemsInFileOrder() {
        var bad =
                SpecText.good()
                        .with("quorate.dev/v1", "quorate.dev/v9")
                        .with("name: prod", "name: Prod")
                        .with("zone: a", "zone: &z a")
                        .with("clientPort: 23792", "clientPort: 23790")
                        .with("quota: 8GiB", "quota: lots")
                        .with("keep: 7", "keeps: 7");

        assertThat(bad.problems())
                .map(problem -> problem.substring(0, problem.indexOf(": ")))
                .containsExactly("1:13", "4:9", "11:13", "18:19", "27:12", "37:7");
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> bad.read().orThrow())
                .satisfies(refused -> {
                    assertThat(refused.failure()).isEqualTo(Failure.BAD_INPUT);
                    assertThat(refused.code()).isEqualTo(ErrorCode.SPEC_INVALID);
                    assertThat(refused.problem().lines())
                            .hasSize(6)
                            .allMatch(line -> line.startsWith("spec.yaml:"));
                    assertThat(refused.unchanged()).isEqualTo("Nothing was changed.");
                    assertThat(refused.remedy().text()).startsWith("fix spec.yaml");
                });
    }

    @Test
    void neverEchoesPasswords() {
        var secret =
                SpecText.good()
                        .with("address: 127.0.0.1", "address: https://u:hunter2@x")
                        .with("zone: a", "zone: u:hunter2@x")
                        .with("file:///srv/backups", "https://u:hunter2@s3")
                        .with("heartbeat-interval: 100ms", "discovery-password: hunter2");

        assertThat(secret.problems())
                .hasSizeGreaterThanOrEqualTo(4)
                .noneMatch(line -> line.contains("hunter2"));
    }

    private static HostSpec host(String name, String zone, int clientPort) {
        return new HostSpec(
                name,
                "127.0.0.1",
                zone,
                true,
                clientPort,
                clientPort + 1,
                Path.of("/var/lib/etcd", name));
    }
}

package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/// Tests `daemon run --spec --signing-key` and `cluster adopt -f`, with files that are laid out as
/// the kubelet mounts a Secret.
class StatelessDaemonIT {
    private static final JsonMapper JSON = new JsonMapper();

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    private final int port = TestPorts.free();
    private Path secret;
    private Path store;
    private String fingerprint;

    @BeforeEach
    void createKey() throws IOException {
        secret = Files.createDirectory(directory.resolve("secret"));
        store = Files.createDirectory(directory.resolve("store"));
        fingerprint =
                quorate.succeed("certs", "signing-key", "--to-file", path("key.pem")).out().strip();
        mount(directory.resolve("key.pem"));
    }

    @Test
    void continuesTheRepositoryFromAnEmptyStateDirectory() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, "");
            var first = quorate.start(daemon());
            await("the first backup", this::backups, backups -> !backups.isEmpty());
            awaitArchived(put(etcd));
            lose(first);

            long missed = put(etcd);
            writeSpec(etcd, "  objectives: {rpo: 1h}");
            var second = quorate.start(daemon());
            var window = awaitArchived(missed);

            assertThat(window.path("gaps")).isEmpty();
            assertThat(window.path("items")).hasSize(1);
            assertThat(backups()).hasSize(1);
            await(
                    "the metrics of the new spec and of the earlier backup",
                    this::metrics,
                    text ->
                            text.contains("quorate_rpo_objective_seconds{")
                                    && text.contains(
                                            "quorate_backup_last_success_timestamp_seconds{"));
            assertThat(runs()).isEmpty();
            assertThat(log(second)).anyMatch(line -> line.contains(fingerprint));
            assertThat(log(first)).noneMatch(line -> line.startsWith("condition began"));
        }
    }

    @Test
    void fileThatOmitsSettingsWeakensNothing() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, "    retention: {window: 200d}\n" + encryption());
            var first = quorate.start(daemon());
            await("the first backup", this::backups, backups -> !backups.isEmpty());
            lose(first);

            writeSpec(etcd, "");
            var second = quorate.start(daemon());
            await(
                    "the values to write",
                    this::status,
                    text ->
                            text.contains("`backup.retention.window: 14d`")
                                    && text.contains("`backup.encryption.enabled: false`"));
            awaitArchived(put(etcd));
            quorate.run("backup", "now", "-c", "prod", "--wait").expect(3);
            quorate.run("backup", "prune", "-c", "prod", "--yes").expectRefusal(6, "200d -> 14d");
            assertOnlyEncryptedData();
            lose(second);

            writeSpec(etcd, "    retention: {window: 14d}\n" + encryption());
            quorate.start(daemon());
            await(
                    "the new settings",
                    () -> Files.readString(store.resolve("prod/claim.json")),
                    text -> text.contains("window: 14d"));
            quorate.succeed("backup", "prune", "-c", "prod", "--yes", "--wait");
        }
    }

    @Test
    void machineThatOnlyRestoresLeavesTheDaemonInCharge() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, encryption());
            quorate.start(daemon());
            await("the first backup", this::backups, backups -> !backups.isEmpty());
            Path claim = store.resolve("prod/claim.json");
            String settings = Files.readString(claim);

            writeSpec(etcd, "");
            var laptop = new InProcessCli(directory.resolve("laptop"), InstantSource.system());
            laptop.succeed(
                    "cluster", "adopt", "-f", path("prod.yaml"), "--signing-key", path("key.pem"));
            put(etcd);
            laptop.succeed("backup", "now", "-c", "prod");
            laptop.run("backup", "prune", "-c", "prod", "--yes").expectRefusal(6, "only restores");

            assertThat(laptop.run("cluster", "status", "-c", "prod", "-o", "json").out())
                    .contains("RestoreOnly")
                    .doesNotContain("daemon install");
            assertThat(laptop.succeed("cluster", "take-over", "-c", "prod", "--dry-run").err())
                    .contains("Backups    encrypted for age1")
                    .doesNotContain("weakens");
            assertThat(laptop.succeed("cluster", "adopt", "-c", "prod", "--dry-run").err())
                    .doesNotContain("not encrypted");
            assertThat(claim).hasContent(settings);
            quorate.succeed("backup", "now", "-c", "prod", "--wait");
            awaitArchived(put(etcd));
            assertOnlyEncryptedData();
        }
    }

    @Test
    void machineThatOnlyRestoresIgnoresSettingsThatWerePutBack() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, "");
            var first = quorate.start(daemon());
            await("the first backup", this::backups, backups -> !backups.isEmpty());
            lose(first);
            var plain = new HashMap<Path, byte[]>();
            for (String name : List.of("prod/claim.json", "prod/cluster.json")) {
                plain.put(store.resolve(name), Files.readAllBytes(store.resolve(name)));
            }
            writeSpec(etcd, encryption());
            var second = quorate.start(daemon());
            awaitArchived(put(etcd));
            quorate.succeed("backup", "now", "-c", "prod", "--wait");
            lose(second);
            for (var object : plain.entrySet()) {
                Files.delete(object.getKey());
                Files.write(object.getKey(), object.getValue());
            }

            writeSpec(etcd, "");
            adopt().expect(0);

            assertThat(quorate.succeed("backup", "now", "-c", "prod").out()).contains("encrypted");
        }
    }

    @Test
    void startsDuringAnOutageAndUsesRenewedSecrets() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, "");
            etcd.member(1).kill();
            Files.delete(store);
            var daemon = quorate.start(daemon());
            await(
                    "both causes in the log",
                    () -> String.join("\n", log(daemon)),
                    text ->
                            text.contains("condition began: no member is responding")
                                    && text.contains(
                                            "condition began: cannot use the backup store"));

            Files.createDirectory(store);
            etcd.replaceCa();
            mount(etcd);

            awaitArchived(put(etcd));
            assertThat(daemon.isRunning()).isTrue();
        }
    }

    @Test
    void catchesUpOnlyTheJobsThatNoDaemonRan() throws Exception {
        try (var etcd = startEtcd()) {
            var drills = "  drills: {cron: \"%s\"}";
            writeSpec(etcd, drills.formatted(daily(Duration.ofHours(-20))));
            adopt().expect(0);
            var past = InstantSource.offset(InstantSource.system(), Duration.ofHours(-15));
            new InProcessCli(quorate.stateRoot(), past).succeed("backup", "now", "-c", "prod");
            deleteState();

            // The snapshot and the verification were due after that backup, and the drill before.
            var first = quorate.start(daemon());
            await("two jobs", this::runs, runs -> runs.size() >= 2);
            assertThat(runs()).containsExactlyInAnyOrder("snapshot", "verification");
            lose(first);

            writeSpec(etcd, drills.formatted(daily(Duration.ofHours(-2))));
            var second = quorate.start(daemon());
            // A deferred attempt is listed as a run too, and leaves nothing in the store.
            await(
                    "a drill that has passed",
                    this::schedules,
                    jobs -> jobs.toString().contains("passed: revision"));
            assertThat(runs()).containsExactly("drill");
            lose(second);

            quorate.start(daemon());
            await(
                    "the result of the earlier drill",
                    this::metrics,
                    text -> text.contains("quorate_drill_last_passed{cluster=\"prod\"} 1"));
            assertThat(schedules())
                    .allSatisfy(job ->
                            assertThat(Instant.parse(job.path("next").asString())).isInTheFuture());
            assertThat(runs()).isEmpty();
        }
    }

    @Test
    void imageDrillsABackupOfThePreviousMinorVersion() throws Exception {
        try (var etcd = startEtcd()) {
            writeSpec(etcd, "");
            adopt().expect(0);
            put(etcd);
            quorate.succeed("backup", "now", "-c", "prod");
            var bundled = EtcdTestBinaries.of("3.7.5").directory();
            var container =
                    new InProcessCli(
                            quorate.stateRoot(),
                            InstantSource.system(),
                            Map.of(
                                    "QUORATE_CONTAINER",
                                    "true",
                                    "QUORATE_CACHE",
                                    path("cache"),
                                    "QUORATE_ETCD_BIN",
                                    "",
                                    "QUORATE_ETCD_MIRROR",
                                    "http://127.0.0.1:" + port,
                                    "PATH",
                                    bundled.toString()));

            assertThat(container.succeed("dr", "drill", "-c", "prod").out())
                    .contains("Drill passed", "on etcd 3.7.5 and verified 1 key");
        }
    }

    @Test
    void logsAStartupErrorAsJson() throws Exception {
        var failed = quorate.start(daemon()).await().expect(2);

        var line = JSON.readTree(failed.err().lines().toList().getLast());
        assertThat(line.path("level").asString()).isEqualTo("error");
        assertThat(line.path("message").asString()).contains("prod.yaml");
    }

    /// The derived values are part of the repository format.
    @Test
    void derivesTheIdentityFromTheKeyAndTheName() throws IOException {
        var zeros = HexFormat.of().parseHex("302e020100300506032b657004220420" + "00".repeat(32));
        Files.writeString(
                directory.resolve("key.pem"),
                "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
                        .formatted(Base64.getEncoder().encodeToString(zeros)));
        mount(directory.resolve("key.pem"));
        writeSpec("endpoints: [\"http://127.0.0.1:%d\"]".formatted(port), "");
        Files.delete(store);

        assertThat(adopt().expect(0).out()).contains("Cluster \"prod\" registered");

        var cluster = quorate.stateRoot().resolve("clusters/prod");
        var record = JSON.readTree(cluster.resolve("record.json"));
        assertThat(record.path("uid").asString()).isEqualTo("1377ff51-cc9c-3a09-85c4-35b9137aa212");
        assertThat(record.path("incarnation").asString()).isEqualTo("prod-1377ff51cc9c3a09");
        assertThat(Files.getPosixFilePermissions(cluster.resolve("pki/signer/key.pem")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void acceptsAChangedSpecButNotAnotherKey() throws IOException {
        var endpoints = "endpoints: [\"http://127.0.0.1:%d\"]".formatted(port);
        writeSpec(endpoints, "");
        adopt().expect(0);
        writeSpec(endpoints, "  objectives: {rpo: 7h}");
        adopt().expect(0);
        var stored = quorate.stateRoot().resolve("clusters/prod/cluster.yaml");
        assertThat(stored).content().contains("7h");

        Files.delete(directory.resolve("key.pem"));
        quorate.succeed("certs", "signing-key", "--to-file", path("key.pem"));
        mount(directory.resolve("key.pem"));
        writeSpec(endpoints, "");

        adopt().expectRefusal(6, "is registered with the signing key " + fingerprint);
        assertThat(stored).content().contains("7h");
    }

    @Test
    void refusesBadInputBeforeRegisteringAnything() throws Exception {
        var key = Files.readString(directory.resolve("key.pem"));
        quorate.run("certs", "signing-key", "--to-file", path("key.pem"))
                .expectRefusal(6, "never overwritten");
        assertThat(directory.resolve("key.pem")).hasContent(key);
        quorate.run("daemon", "run", "--spec", path("prod.yaml"))
                .expectRefusal(2, "must be used together");
        quorate.run("cluster", "adopt", "-f", path("prod.yaml"))
                .expectRefusal(2, "-f and --signing-key");
        quorate.run("cluster", "adopt", "-f", "a", "--signing-key", "b", "--user", "root")
                .expectRefusal(2, "come from the spec");

        writeSpec("endpoints: [\"http://127.0.0.1:%d\"]".formatted(port), "");
        var spec = directory.resolve("prod.yaml");
        Files.writeString(spec, Files.readString(spec).replaceAll(" +store: .*\n", ""));
        adopt().expectRefusal(2, "spec.backup.store");

        Files.writeString(directory.resolve("key.pem"), "not a key");
        mount(directory.resolve("key.pem"));
        adopt().expectRefusal(2, "key.pem", "quorate certs signing-key --to-file FILE");
        assertThat(quorate.stateRoot().resolve("clusters")).doesNotExist();
    }

    private String encryption() throws IOException {
        Path identity = directory.resolve("identity.txt");
        if (!Files.exists(identity)) {
            AgeKeys.generate(identity);
        }
        return "    encryption: {recipients: [%s]}".formatted(AgeKeys.recipientOf(identity));
    }

    private void assertOnlyEncryptedData() throws IOException {
        assertThat(backups())
                .hasSizeGreaterThan(1)
                .allMatch(backup -> backup.at("/encryption/recipients").size() == 1);
        try (BackupStore opened = Stores.open(new StoreAddress.Directory(store))) {
            VerifyingKey key = SigningKey.loadGiven(directory.resolve("key.pem")).verifyingKey();
            assertThat(BackupRepository.open(opened, "prod").log(key).catalog().segments())
                    .isNotEmpty()
                    .allMatch(entry -> entry.segment().encryption().isPresent());
        }
    }

    private String status() {
        return quorate.run("cluster", "status", "-c", "prod", "-o", "json").out();
    }

    private CommandRun adopt() {
        return quorate.run(
                "cluster",
                "adopt",
                "-f",
                path("prod.yaml"),
                "--signing-key",
                path("secret/key.pem"));
    }

    private String[] daemon() {
        return new String[] {
            "daemon",
            "run",
            "--spec",
            path("prod.yaml"),
            "--signing-key",
            path("secret/key.pem"),
            "--log-format",
            "json",
            "--listen",
            "127.0.0.1:" + port
        };
    }

    private void lose(RunningCommand daemon) throws IOException {
        daemon.kill();
        deleteState();
    }

    private void deleteState() throws IOException {
        for (var name : List.of("clusters", "daemon", "instance.json")) {
            DurableFiles.deleteTree(quorate.stateRoot().resolve(name));
        }
    }

    private UnmanagedEtcd startEtcd() throws IOException, InterruptedException {
        var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.MUTUAL_TLS);
        mount(etcd.enableAuth());
        return etcd;
    }

    private void mount(UnmanagedEtcd etcd) throws IOException {
        mount(
                directory.resolve("key.pem"),
                etcd.caFile(),
                etcd.certFile(),
                etcd.keyFile(),
                etcd.passwordFile());
    }

    /// Publishes a new version of the Secret, and deletes the previous one.
    private void mount(Path... files) throws IOException {
        var data = secret.resolve("..data");
        var version = Files.createTempDirectory(secret, "..version");
        for (var file : files) {
            var name = file.getFileName();
            Files.setPosixFilePermissions(
                    Files.copy(file, version.resolve(name)),
                    PosixFilePermissions.fromString("r--r--r--"));
            if (!Files.isSymbolicLink(secret.resolve(name))) {
                Files.createSymbolicLink(secret.resolve(name), Path.of("..data").resolve(name));
            }
        }
        var previous = Files.exists(data) ? data.toRealPath() : secret.resolve("none");
        Files.move(
                Files.createSymbolicLink(secret.resolve("..next"), version.getFileName()),
                data,
                StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.deleteTree(previous);
    }

    private void writeSpec(UnmanagedEtcd etcd, String more) throws IOException {
        writeSpec(
                """
                endpoints: ["%s"], tls: {caFile: %s, certFile: %s, keyFile: %s}, \
                auth: {user: root, passwordFile: %s}\
                """
                        .formatted(
                                etcd.urls().getFirst(),
                                secret.resolve(etcd.caFile().getFileName()),
                                secret.resolve(etcd.certFile().getFileName()),
                                secret.resolve(etcd.keyFile().getFileName()),
                                secret.resolve(etcd.passwordFile().getFileName())),
                more);
    }

    private void writeSpec(String external, String more) throws IOException {
        Files.writeString(
                directory.resolve("prod.yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external: {%s}
                  backup:
                    store: file://%s
                    archive: {flushEvery: 1s}
                    snapshots: {cron: "%3$s"}
                    verification: {cron: "%3$s"}
                %4$s
                """
                        .formatted(external, store, daily(Duration.ofHours(12)), more));
    }

    private static String daily(Duration fromNow) {
        var time = ZonedDateTime.now(ZoneOffset.UTC).plus(fromNow);
        return "%d %d * * *".formatted(time.getMinute(), time.getHour());
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private static long put(UnmanagedEtcd etcd) throws IOException, InterruptedException {
        return JSON.readTree(etcd.etcdctl("put", "key", "value", "-w", "json"))
                .at("/header/revision")
                .asLong();
    }

    private JsonNode awaitArchived(long revision) {
        return await(
                "revision " + revision + " in the store",
                () -> quorate.run("backup", "status", "-c", "prod", "-o", "json").json(),
                window -> window.at("/items/0/lastRevision").asLong(0) >= revision);
    }

    private JsonNode backups() {
        return quorate.run("backup", "list", "-c", "prod", "-o", "json").json().path("items");
    }

    /// Omits retention, which may run during any test because its time of day is fixed.
    private List<JsonNode> schedules() {
        return quorate.run("backup", "schedule", "list", "-c", "prod", "-o", "json")
                .json()
                .path("items")
                .valueStream()
                .filter(job -> !job.path("name").asString().equals("retention"))
                .toList();
    }

    /// Returns the jobs that have run in this state directory.
    private List<String> runs() {
        return schedules().stream()
                .filter(job -> !job.path("runs").isEmpty())
                .map(job -> job.path("name").asString())
                .toList();
    }

    private String metrics() {
        try {
            return AdoptedEtcd.get("http://127.0.0.1:%d/metrics".formatted(port));
        } catch (IOException notListening) {
            return "";
        }
    }

    /// Returns the messages, and fails if a line is not JSON.
    private static List<String> log(RunningCommand daemon) throws IOException {
        var text = daemon.output() + daemon.errors();
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .map(line -> JSON.readTree(line).required("message").asString())
                .toList();
    }
}

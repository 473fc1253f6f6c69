package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.Checkout;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Attacks a locked bucket with the daemon's own credentials, which have the policy of the guide.
@Timeout(900)
class RansomwareIT {
    private static final String BUCKET = "etcd-backups";
    private static final String CREDENTIALS_PROPERTY = "aws.sharedCredentialsFile";
    private static final String HOOK_SECRET = "token-of-the-load-balancer";
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;
    private MinioServer server;
    private AwsSessionCredentials stolen;
    private CreatedCluster cluster;

    private Path identity;

    @BeforeEach
    void createCluster() throws Exception {
        server = new MinioServer(directory.resolve("minio"));
        server.createLockedBucket(BUCKET);
        var guide = Files.readString(Checkout.file("docs/guide/ransomware.md"));
        stolen = server.credentials(first("(?s)```json\n(.*?)```", guide));
        Files.writeString(
                directory.resolve("credentials"),
                """
                [daemon]
                aws_access_key_id = %s
                aws_secret_access_key = %s
                aws_session_token = %s
                """
                        .formatted(
                                stolen.accessKeyId(),
                                stolen.secretAccessKey(),
                                stolen.sessionToken()));
        System.setProperty(CREDENTIALS_PROPERTY, directory.resolve("credentials").toString());
        identity = directory.resolve("identity");
        assertThat(new ProcessBuilder("age-keygen", "-o", identity.toString()).start().waitFor())
                .isZero();
        var spec =
                Files.writeString(
                        directory.resolve("prod.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: prod}
                        spec:
                          version: 3.6.18
                          members: 1
                          hosts: [{name: a, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}]
                          hooks: {endpointsChanged: [/bin/true, %s]}
                          backup:
                            store: s3://%s
                            s3: {endpoint: "%s", pathStyle: true, profile: daemon}
                            encryption: {enabled: false}
                            escrow: {recipients: [%s]}
                            archive: {flushEvery: 1s}
                        """
                                .formatted(
                                        TestPorts.free(),
                                        TestPorts.free(),
                                        quorate.stateRoot().resolve("data/prod/a"),
                                        HOOK_SECRET,
                                        BUCKET,
                                        server.endpoint(),
                                        first("(age1\\w+)", Files.readString(identity))));
        run("cluster create -f " + spec).expect(0);
        cluster = quorate.cluster("prod", "3.6.18");
    }

    @AfterEach
    void stopServer() {
        System.clearProperty(CREDENTIALS_PROPERTY);
        if (server != null) {
            server.close();
        }
    }

    private static String first(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(pattern + " not in " + text))
                .group(1);
    }

    private CommandRun run(String line) {
        return quorate.run(line.split(" "));
    }

    private CommandRun onNewMachine(String line, Object time) throws Exception {
        var trust =
                ClusterPki.open(cluster.directory().resolve("pki"))
                        .signer()
                        .verifyingKey()
                        .fingerprint();
        return new InProcessCli(directory.resolve("new-machine"))
                .run(
                        "%s -c prod --store s3://%s --s3-endpoint %s --s3-path-style --s3-profile daemon --trust %s --store-time %s"
                                .formatted(line, BUCKET, server.endpoint(), trust, time)
                                .split(" "));
    }

    private RunningCommand startDaemon() throws Exception {
        return quorate.startThrough(
                List.of(
                        "env",
                        "AWS_SHARED_CREDENTIALS_FILE=" + directory.resolve("credentials"),
                        "QUORATE_JAVA_OPTS=-XX:TieredStopAtLevel=1"),
                "daemon",
                "run",
                "--listen",
                "off");
    }

    /// Writes a key, and returns its revision once that is archived.
    private long archive(String value) throws Exception {
        var answer =
                cluster.etcdctl(cluster.endpoints().getFirst(), "put", "/key", value, "-w", "json");
        long revision = new JsonMapper().readTree(answer).at("/header/revision").asLong();
        await("archived")
                .atMost(DEADLINE)
                .until(() ->
                        cluster.status().at("/protection/archivedRevision").asLong() >= revision);
        return revision;
    }

    private void awaitFirstBackup() {
        await("the first backup is scanned")
                .atMost(DEADLINE)
                .until(() -> cluster.status().at("/protection/windowStart").isString());
    }

    private List<String> keys(String prefix) {
        return server
                .admin()
                .listObjectsV2(request -> request.bucket(BUCKET).prefix(prefix))
                .contents()
                .stream()
                .map(S3Object::key)
                .toList();
    }

    private String loss() {
        return cluster.status()
                .path("conditions")
                .valueStream()
                .filter(each -> each.path("reason").asString().equals("BackupsMissing"))
                .map(JsonNode::toString)
                .findFirst()
                .orElse("");
    }

    private String awaitLoss() {
        return await("BackupsMissing").atMost(DEADLINE).until(this::loss, text -> !text.isEmpty());
    }

    private void deleteAndOverwriteEverything() {
        try (var attacker = server.client(stolen)) {
            for (var version :
                    attacker.listObjectVersions(request -> request.bucket(BUCKET)).versions()) {
                assertThatThrownBy(() ->
                                attacker.deleteObject(request ->
                                        request.bucket(BUCKET)
                                                .key(version.key())
                                                .versionId(version.versionId())))
                        .isInstanceOf(S3Exception.class);
                attacker.deleteObject(request -> request.bucket(BUCKET).key(version.key()));
                attacker.putObject(
                        request -> request.bucket(BUCKET).key(version.key()),
                        RequestBody.fromString("pay"));
            }
        }
    }

    @Test
    void newMachineRestoresEveryRevisionFromBeforeTheAttack() throws Exception {

        var daemon = startDaemon();
        awaitFirstBackup();
        var values = new TreeMap<Long, String>();
        for (var value : List.of("first", "second", "third")) {
            values.put(archive(value), value);
        }
        assertThat(run("cluster status -c prod -o wide").out())
                .contains("versioned, locked for 30 days")
                .doesNotContain("CRITICAL");
        assertThat(run("doctor").out())
                .containsPattern("bucket etcd-backups +OK +versioned, locked for 30 days");
        daemon.kill();
        var before = Instant.now();

        deleteAndOverwriteEverything();
        startDaemon();

        assertThat(awaitLoss())
                .contains("critical", "backup 2")
                .containsPattern("revision.* " + values.lastKey());
        var status = run("cluster status -c prod").expect(4);
        run(first("quorate (backup status .*?)\\s+#", status.out() + status.err())).expect(0);
        for (var revision : values.keySet()) {
            var file = directory.resolve(revision + ".db");
            onNewMachine(
                            "restore run --to-revision %d --to-file %s".formatted(revision, file),
                            before)
                    .expect(0);
            var content = new String(Files.readAllBytes(file), ISO_8859_1);
            assertThat(content).contains(values.get(revision));
            values.tailMap(revision, false)
                    .values()
                    .forEach(later -> assertThat(content).doesNotContain(later));
        }
        onNewMachine("backup verify --all", before).expect(0);
        assertThat(
                        onNewMachine("backup copy --to file://" + directory.resolve("copy"), before)
                                .expect(0)
                                .out())
                .startsWith("Copied 1 backup");

        var spec = directory.resolve("prod.yaml");
        Files.writeString(spec, Files.readString(spec).replace(BUCKET, BUCKET + "/new"));
        run("cluster apply -c prod --wait --confirm prod -f " + spec).expect(0);
        run("backup now -c prod --wait").expect(0);
        assertThat(loss()).isEmpty();
    }

    /// MinIO takes a version's time from the writer. On AWS, a slow multipart upload has this
    /// effect.
    @Test
    void readsTheOriginalsBehindBackdatedVersions() throws Exception {
        var daemon = startDaemon();
        awaitFirstBackup();
        long revision = archive("genuine");
        daemon.kill();
        var before = Instant.now().plusSeconds(1);
        try (var attacker = server.client(stolen)) {
            for (S3Object object : attacker.listObjectsV2(list -> list.bucket(BUCKET)).contents()) {
                var request = PutObjectRequest.builder().bucket(BUCKET).key(object.key());
                String backdated = object.lastModified().plusMillis(2).toString();
                request.overrideConfiguration(
                        http -> http.putHeader("X-Minio-Source-Mtime", backdated));
                attacker.putObject(
                        request.build(),
                        RequestBody.fromBytes(new byte[Math.toIntExact(object.size())]));
            }
        }
        await().until(() -> Instant.now().isAfter(before));
        Path file = directory.resolve("restored.db");

        onNewMachine("backup verify --all", before).expect(0);
        onNewMachine("restore run --to-revision %d --to-file %s".formatted(revision, file), before)
                .expect(0);
        onNewMachine("backup copy --to file://" + directory.resolve("copy"), before).expect(0);
        run("backup verify --all -c prod --store-time " + before).expect(0);

        assertThat(file).content(ISO_8859_1).contains("genuine");
    }

    @Test
    void runningDaemonReportsForeignDeletionsButNotPruning() throws Exception {
        startDaemon();
        awaitFirstBackup();
        for (var value : List.of("first", "second", "third")) {
            archive(value);
            run("backup now -c prod --wait").expect(0);
        }
        assertThat(run("backup accept-loss -c prod").out()).contains("Nothing is missing");
        var snapshots = keys("prod/snapshots/");
        var segments = keys("prod/log/");

        run("backup prune -c prod --keep 1 --window 1s --wait --yes --confirm prod").expect(0);

        assertThat(keys("prod/snapshots/")).hasSizeLessThan(snapshots.size());
        assertThat(keys("prod/log/")).hasSizeLessThan(segments.size());
        assertThat(run("backup accept-loss -c prod").out()).contains("Nothing is missing");

        keys("prod/snapshots/")
                .forEach(key ->
                        server.admin().deleteObject(request -> request.bucket(BUCKET).key(key)));

        assertThat(awaitLoss()).containsPattern("backup \\d{8}T");
        run("backup now -c prod --wait").expect(0);
        run("backup accept-loss -c prod").expectRefusal(7, "confirmation required");
        assertThat(loss()).containsPattern("backup \\d{8}T");
        run("backup accept-loss -c prod --yes").expect(0);
        assertThat(run("backup accept-loss -c prod").out()).contains("Nothing is missing");

        var data = keys("prod/snapshots/").stream().filter(key -> key.contains("/data.")).toList();
        data.forEach(key ->
                server.admin()
                        .putObject(
                                request -> request.bucket(BUCKET).key(key),
                                RequestBody.fromString("x")));
        assertThat(awaitLoss()).containsPattern("backup \\d{8}T");
    }

    @Test
    void readingThePastChangesNeitherTheStoreNorTheState() throws Exception {
        var daemon = startDaemon();
        awaitFirstBackup();
        archive("first");
        var before = Instant.now();
        archive("second");
        daemon.kill();
        run("backup now -c prod --wait").expect(0);
        var versions =
                server.admin().listObjectVersions(request -> request.bucket(BUCKET)).versions();
        var cache = cluster.directory().resolve("records/segments");
        Files.deleteIfExists(cache);
        var past = " -c prod --store-time " + before;

        // The newer backup and segment would be reported as lost if the high watermarks applied.
        run("backup verify --all" + past).expect(0);
        run("dr drill" + past).expect(0);
        var plan = run("restore plan --latest" + past);

        assertThat(plan.out() + plan.err())
                .containsPattern("quorate restore run .*--store-time " + before);
        assertThat(cache).doesNotExist();
        assertThat(cluster.status().at("/protection/lastDrill").isObject()).isFalse();
        for (var command :
                List.of(
                        "backup now",
                        "backup prune",
                        "backup hold 2",
                        "backup release 2",
                        "backup import x.db")) {
            run(command + past).expectRefusal(2, "--store-time is read-only");
        }
        run("backup list -c prod --store-time 2999-01-01T00:00:00Z")
                .expectRefusal(2, "is in the future");
        assertThat(server.admin().listObjectVersions(request -> request.bucket(BUCKET)).versions())
                .isEqualTo(versions);
    }

    @Test
    void recoversManagerWithItsHookWhichOnlyTheEscrowHas() throws Exception {
        run("backup now -c prod").expect(0);
        assertThat(
                        server.admin()
                                .getObjectAsBytes(
                                        request -> request.bucket(BUCKET).key("prod/cluster.json"))
                                .asUtf8String())
                .contains("flushEvery")
                .doesNotContain(HOOK_SECRET);
        var before = Instant.now();
        deleteAndOverwriteEverything();

        onNewMachine("dr recover-manager --yes --identity " + identity, before).expect(0);

        assertThat(directory.resolve("new-machine/clusters/prod/cluster.yaml"))
                .content()
                .contains(HOOK_SECRET, "s3://etcd-backups");
    }
}

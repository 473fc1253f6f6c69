package dev.quorate.tests.local.store;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.SigningKey;
import dev.quorate.tests.support.AdjustableClock;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tests a real cluster whose bucket throttles downloads or moves objects to cold storage, and
/// whose daemon's clock jumps.
class UnreliableBoundariesIT {
    private static final Map<String, String> CREDENTIALS =
            Map.of("AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any");

    @RegisterExtension private static final Quorate OWNER = Quorate.forTheClass(CREDENTIALS);
    @RegisterExtension private static final Quorate NEW_MACHINE = Quorate.forTheClass(CREDENTIALS);

    @TempDir private static Path root;
    private static S3Server server;
    private static FaultyProxy proxy;
    private static UnmanagedEtcd etcd;

    private String name = "";

    @BeforeAll
    static void start() throws Exception {
        server = S3Server.startWithoutSignatures(root.resolve("s3"));
        server.createBucket("backups");
        proxy = FaultyProxy.inFrontOf(server.endpoint());
        etcd =
                UnmanagedEtcd.start(
                        "3.6.18", root.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN);
    }

    @AfterAll
    static void stop() throws Exception {
        etcd.close();
        proxy.close();
        server.close();
    }

    @AfterEach
    void forget() throws Exception {
        proxy.setBehavior(Action.Forward::new);
        OWNER.succeed("cluster", "forget", name, "--yes");
    }

    private static String store() {
        return " --store s3://backups/etcd --s3-path-style --s3-endpoint " + proxy.endpoint();
    }

    /// Returns the fingerprint of the signing key.
    private String adopt(String cluster) throws Exception {
        name = cluster;
        put();
        var command =
                "cluster adopt %s --yes --no-encryption %s%s"
                        .formatted(name, String.join(" ", etcd.adoptFlags()), store());
        OWNER.succeedInSubprocess(command.split(" "));
        return SigningKey.load(
                        OWNER.stateRoot().resolve("clusters/" + name + "/pki/signer/key.pem"))
                .verifyingKey()
                .fingerprint();
    }

    private CommandRun run(Quorate machine, String command) throws Exception {
        return machine.start((command + " -c " + name).split(" ")).await();
    }

    private static long put() throws Exception {
        return new JsonMapper()
                .readTree(etcd.etcdctl("put", "/k", "v", "-w", "json"))
                .at("/header/revision")
                .asLong();
    }

    private JsonNode status() {
        return OWNER.run("cluster", "status", name, "-o", "json").json();
    }

    private List<String> conditions() {
        return status().path("conditions").findValuesAsString("reason");
    }

    private static boolean isDownload(FaultyProxy.Request request) {
        return request.method().equals("GET") && !request.target().contains("?");
    }

    @Test
    void throttledVerificationMarksNothingAsCorrupt() throws Exception {
        var key = adopt("throttled");
        proxy.setBehavior(request ->
                isDownload(request) && request.target().contains("/snapshots/")
                        ? new Action.Answer(503, "SlowDown")
                        : new Action.Forward(request));

        var verified = run(OWNER, "backup verify --all").expectRefusal(11, "503 SlowDown");

        proxy.setBehavior(Action.Forward::new);
        assertThat(verified.toString()).doesNotContainIgnoringCase("corrupt");
        assertThat(conditions()).doesNotContain("BackupsMissing", "NoRestorePoint");
        run(
                        NEW_MACHINE,
                        "restore run --latest --yes --to-file %s --trust %s%s"
                                .formatted(root.resolve("throttled.db"), key, store()))
                .expect(0);
    }

    @Test
    void coldStorageIsNamedAndStopsNoBackup() throws Exception {
        var elsewhere = " --trust " + adopt("cold") + store();
        Set<String> warm = ConcurrentHashMap.newKeySet();
        proxy.setBehavior(request -> {
            boolean exists = Files.exists(root.resolve("s3/data" + request.target()));
            if (request.method().equals("PUT") && !(exists && request.has("If-None-Match"))) {
                warm.add(request.target());
            }
            if (isDownload(request) && exists && !warm.contains(request.target())) {
                return new Action.Answer(403, "InvalidObjectState");
            }
            return new Action.Forward(request);
        });
        run(NEW_MACHINE, "restore plan --latest" + elsewhere)
                .expectRefusal(
                        11,
                        "cold storage",
                        "--prefix 'etcd/cold/'",
                        "restore-object --bucket backups");
        NEW_MACHINE
                .start(
                        ("cluster adopt cold --yes "
                                        + String.join(" ", etcd.adoptFlags())
                                        + elsewhere)
                                .split(" "))
                .await()
                .expectRefusal(11, "cold storage");
        long revision = put();

        run(OWNER, "backup now").expect(0);

        assertThat(run(OWNER, "backup verify --all").expect(3).toString())
                .contains("cold storage")
                .doesNotContainIgnoringCase("corrupt");
        var plan = run(NEW_MACHINE, "restore plan --latest -o json" + elsewhere).expect(0).json();
        assertThat(plan.at("/target/revision").asLong()).isEqualTo(revision);
    }

    @Test
    void restoreToATimeIsExactAfterTheClockWasAhead() throws Exception {
        adopt("jumped");
        var clock = AdjustableClock.in(root);
        var daemon = OWNER.start(clock, "daemon", "run", "--listen", "off");
        awaitArchived(put());
        clock.set(Duration.ofHours(2));
        awaitArchived(put());
        awaitArchived(put());
        await("the warning", this::conditions, types -> types.contains("ClockSkew"));
        clock.set(Duration.ZERO);
        long wanted = put();
        awaitArchived(wanted);
        var time = Instant.now();
        awaitArchived(put());

        var plan = run(OWNER, "restore plan -o json --to-time " + time).expect(0).json();

        assertThat(plan.at("/target/revision").asLong()).isEqualTo(wanted);
        daemon.kill();
    }

    private void awaitArchived(long revision) {
        await(
                "revision " + revision + " in the store",
                this::status,
                status -> status.findPath("archivedRevision").asLong(0) >= revision);
    }
}

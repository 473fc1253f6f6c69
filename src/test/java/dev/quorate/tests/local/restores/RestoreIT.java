package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.StoredKey;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Tests restores from a backup store into real etcd clusters, through the CLI.
class RestoreIT {
    private static final int KEYS = 50;
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir private static Path root;
    private static InProcessCli owner;
    private static InProcessCli otherManager;
    private static String store;
    private static JsonNode backup;

    @BeforeAll
    static void backUpFiftyKeys() throws Exception {
        owner = new InProcessCli(root.resolve("owner"));
        otherManager = new InProcessCli(root.resolve("other-manager"));
        store = "file://" + Files.createDirectory(root.resolve("store"));
        owner.succeed("cluster", "create", "dev", "--local", "1");
        try (var cluster = open(owner, "dev");
                var values = values(cluster)) {
            for (int i = 0; i < KEYS; i++) {
                values.put("key/" + i, value(i));
            }
        }
        backup = owner.succeed("backup", "now", "-c", "dev", "--store", store, "-o", "json").json();
    }

    @AfterAll
    static void tearDown() {
        owner.run("cluster", "destroy", "dev", "--confirm", "dev");
    }

    private static byte[] value(int number) {
        return ("value " + number).getBytes(StandardCharsets.UTF_8);
    }

    private static Cluster open(InProcessCli manager, String name) throws Exception {
        var stateRoot = ManagerState.open(manager.stateRoot());
        return ClusterConnector.system(InstantSource.system())
                .open(stateRoot, stateRoot.cluster(name).orElseThrow());
    }

    private static KeyValueClient values(Cluster cluster) throws Exception {
        return KeyValueClient.of(
                cluster.spec().hosts().stream().map(Observer::endpoint).toList(),
                ManagedCluster.tls(cluster.pki()),
                DEADLINE);
    }

    private static String fingerprint() {
        var refusal =
                otherManager.run(
                        "restore",
                        "plan",
                        "-c",
                        "dev",
                        "--store",
                        store,
                        "--latest",
                        "--as",
                        "x",
                        "--local",
                        "1");
        refusal.expectRefusal(12, "--trust FINGERPRINT");
        return StoredKey.fingerprint(store, "dev");
    }

    @Test
    void newManagerRestoresFromBackupStoreAlone() throws Exception {
        var restored =
                otherManager
                        .succeed(
                                "restore",
                                "run",
                                "-c",
                                "dev",
                                "--store",
                                store,
                                "--latest",
                                "--trust",
                                fingerprint(),
                                "--as",
                                "again",
                                "--local",
                                "3",
                                "--yes",
                                "-o",
                                "json")
                        .json();
        try (var cluster = open(otherManager, "again");
                var values = values(cluster)) {
            assertThat(restored.get("verification").get("keys").asLong()).isEqualTo(KEYS);
            assertThat(restored.get("members").asInt()).isEqualTo(3);
            assertThat(restored.get("revision").asLong())
                    .isEqualTo(backup.get("revision").asLong() + 1_000_000_000L);
            for (int i = 0; i < KEYS; i++) {
                assertThat(TestKeys.get(values, "key/" + i)).hasValue(value(i));
            }
            assertThat(values.put("after", value(0)))
                    .isEqualTo(restored.get("revision").asLong() + 1);
            var ids =
                    owner.succeed("cluster", "status", "-c", "dev", "-o", "json")
                            .json()
                            .get("clusterId")
                            .asString();
            assertThat(restored.get("verification").get("clusterId").asString()).isNotEqualTo(ids);
        } finally {
            otherManager.succeed("cluster", "destroy", "again", "--confirm", "again");
        }
    }

    @Test
    void noBumpKeepsSourceRevision() {
        try {
            var restored =
                    owner.succeed(
                                    "restore",
                                    "run",
                                    "-c",
                                    "dev",
                                    "--store",
                                    store,
                                    "--to-backup",
                                    backup.get("id").asString(),
                                    "--as",
                                    "same",
                                    "--local",
                                    "1",
                                    "--no-bump",
                                    "--yes",
                                    "-o",
                                    "json")
                            .json();

            assertThat(restored.get("revision").asLong())
                    .isEqualTo(backup.get("revision").asLong());
            assertThat(restored.get("verification").get("compactRevision").asLong())
                    .isEqualTo(backup.get("revision").asLong());
        } finally {
            owner.succeed("cluster", "destroy", "same", "--confirm", "same");
        }
    }

    @Test
    void writesFileThatEtcdutlAcceptsAndNeverOverwrites() throws Exception {
        var file = root.resolve("dev.db");
        owner.succeed(
                "restore",
                "run",
                "-c",
                "dev",
                "--store",
                store,
                "--latest",
                "--to-file",
                file.toString(),
                "--yes");

        var tool = EtcdTestBinaries.of("3.6.18").directory().resolve("etcdutl");
        var status =
                new ProcessBuilder(
                                tool.toString(),
                                "snapshot",
                                "status",
                                file.toString(),
                                "-w",
                                "json")
                        .redirectErrorStream(true)
                        .start();
        var output = new String(status.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(status.waitFor()).as(output).isZero();
        assertThat(output)
                .contains("\"revision\":" + (backup.get("revision").asLong() + 1_000_000_000L));

        owner.run(
                        "restore",
                        "run",
                        "-c",
                        "dev",
                        "--store",
                        store,
                        "--latest",
                        "--to-file",
                        file.toString(),
                        "--yes")
                .expectRefusal(6, "exists");
    }

    @Test
    void restoresEmptyCluster() {
        owner.succeed("cluster", "create", "empty", "--local", "1");
        try {
            owner.succeed("backup", "now", "-c", "empty", "--store", store);

            var restored =
                    owner.succeed(
                                    "restore",
                                    "run",
                                    "-c",
                                    "empty",
                                    "--store",
                                    store,
                                    "--latest",
                                    "--as",
                                    "emptied",
                                    "--local",
                                    "1",
                                    "--yes",
                                    "-o",
                                    "json")
                            .json();

            assertThat(restored.get("verification").get("keys").asLong()).isZero();
            assertThat(restored.get("revision").asLong()).isEqualTo(1_000_000_001L);
        } finally {
            owner.run("cluster", "destroy", "empty", "--confirm", "empty");
            owner.run("cluster", "destroy", "emptied", "--confirm", "emptied");
        }
    }

    @Test
    void planShowsBackupAndChangesNothing() {
        var plan =
                owner.succeed(
                                "restore",
                                "plan",
                                "-c",
                                "dev",
                                "--store",
                                store,
                                "--latest",
                                "--as",
                                "x",
                                "--local",
                                "3",
                                "-o",
                                "json")
                        .json();

        assertThat(plan.get("restorable").asBoolean()).isTrue();
        assertThat(plan.get("base").get("id").asString()).isEqualTo(backup.get("id").asString());
        assertThat(plan.get("notes").toString()).contains("gets new CAs");
        owner.run("cluster", "status", "-c", "x").expectRefusal(5, "x");
    }

    private static StoreAddress demoStore(S3Server server) {
        var options =
                new S3Options(
                        Optional.of(server.endpoint()),
                        Optional.of("us-east-1"),
                        true,
                        Optional.empty());
        return new S3Address("story", "demo", options);
    }

    @Test
    void planAndRunUseSpecOfNewCluster() throws Exception {
        var file =
                Files.writeString(
                        root.resolve("newer.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: newer}
                        spec:
                          version: 3.7.5
                          members: 1
                          hosts:
                            - {name: one, local: true, clientPort: %d, peerPort: %d, dataDir: %s}
                        """
                                .formatted(
                                        TestPorts.free(), TestPorts.free(), root.resolve("newer")));
        for (var verb : List.of("plan", "run")) {
            var shown = owner.run(restoreOf(verb, "newer", "-f", file.toString())).expect(0);

            assertThat(shown.out() + shown.err()).contains("new cluster newer", ", etcd 3.7.5");
        }
        owner.run(restoreOf("plan", "other", "-f", file.toString())).expectRefusal(2, "'newer'");
        owner.run(restoreOf("plan", "other", "--local", "2")).expectRefusal(2, "1, 3, 5 or 7");
    }

    private static String[] restoreOf(String verb, String name, String... place) {
        var line =
                new ArrayList<>(
                        List.of("restore", verb, "-c", "dev", "--store", store, "--latest"));
        line.addAll(List.of("--as", name));
        line.addAll(List.of(place));
        if (verb.equals("run")) {
            line.add("--dry-run");
        }
        return line.toArray(String[]::new);
    }

    @Test
    void refusesUnknownBackupOlderVersionAndMissingDestination() {
        owner.run(
                        "restore",
                        "run",
                        "-c",
                        "dev",
                        "--store",
                        store,
                        "--to-backup",
                        "1999",
                        "--as",
                        "x",
                        "--local",
                        "1",
                        "--yes")
                .expectRefusal(5, "1999");
        owner.run(
                        "restore",
                        "plan",
                        "-c",
                        "dev",
                        "--store",
                        store,
                        "--latest",
                        "--as",
                        "x",
                        "--local",
                        "1",
                        "--etcd-version",
                        "3.4.23")
                .expectRefusal(6, "3.4.23");
        owner.run("restore", "run", "-c", "dev", "--store", store, "--latest").expect(2);
    }

    @Test
    void demoRunsWithS3Store() throws Exception {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
        try (var server = S3Server.shared()) {
            server.createBucket("story");

            var demo =
                    owner.succeed(
                            "demo",
                            "--store",
                            "s3://story/demo",
                            "--s3-endpoint",
                            server.endpoint().toString(),
                            "--s3-region",
                            "us-east-1",
                            "--s3-path-style");

            try (var store = Stores.open(demoStore(server));
                    var left = store.list("")) {
                assertThat(left).as(demo.err()).isEmpty();
            }
            var demoDirectory = demoDirectory(demo.out());
            assertThat(MemberProcess.under(demoDirectory)).as(demo.err()).isEmpty();
            assertThat(demoDirectory).as(demo.err()).doesNotExist();
            assertThat(demo.out())
                    .containsPattern("All \\d{3,} acknowledged writes are in the restored cluster")
                    .containsSubsequence(
                            "$ quorate cluster create",
                            "$ quorate backup now",
                            "The daemon replaced demo-",
                            "$ quorate revert -c demo --prefix config/ --revisions ",
                            "the junk is gone",
                            "$ quorate restore run -c demo --latest");
        }
    }

    /// Extracts the demo's temporary directory from the command that deletes a member's data.
    private static Path demoDirectory(String demo) {
        var deletion = Pattern.compile("\\$ rm -rf (\\S*/quorate-demo-[^/]+)/").matcher(demo);
        assertThat(deletion.find()).as(demo).isTrue();
        return Path.of(deletion.group(1));
    }
}

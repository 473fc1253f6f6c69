package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests the backup commands on a cluster created with `cluster create`.
class BackupIT {
    private static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir private static Path root;
    private static Endpoint endpoint;
    private static Cluster cluster;
    private static S3Server server;

    /// The exit code and output of a command.
    private record Result(int code, String out, String err) {
        JsonNode json() {
            return JsonMapper.builder().build().readTree(out);
        }

        Result expect(int expected) {
            assertThat(code).as(out + err).isEqualTo(expected);
            return this;
        }
    }

    @BeforeAll
    static void create() throws Exception {
        quorate(
                        "cluster",
                        "create",
                        "dev",
                        "--local",
                        "1",
                        "--etcd-version",
                        VERSION,
                        "--no-encryption")
                .expect(0);
        var stateRoot = ManagerState.open(root.resolve("home"));
        cluster =
                ClusterConnector.system(InstantSource.system())
                        .open(stateRoot, stateRoot.cluster("dev").orElseThrow());
        var host = cluster.spec().hosts().getFirst();
        endpoint = new Endpoint(host.address(), host.clientPort());
        server = S3Server.shared();
        server.createBucket("snapshots");
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
    }

    @AfterAll
    static void destroy() {
        quorate("cluster", "destroy", "dev", "--confirm", "dev").expect(0);
        cluster.close();
    }

    private static Result quorate(String... arguments) {
        return quorate(root.resolve("home"), arguments);
    }

    private static Result quorate(Path stateRoot, String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        var environment =
                new Environment(
                        Map.of(
                                "QUORATE_HOME",
                                stateRoot.toString(),
                                "QUORATE_CACHE",
                                root.resolve("cache").toString(),
                                "QUORATE_ETCD_BIN",
                                EtcdTestBinaries.of(VERSION).directory().toString()),
                        false,
                        new BufferedReader(Reader.nullReader()),
                        InstantSource.system());
        int code =
                Main.commandLine(environment, arguments)
                        .setOut(new PrintWriter(out, true))
                        .setErr(new PrintWriter(err, true))
                        .execute(arguments);
        return new Result(code, out.toString(), err.toString());
    }

    private static String[] with(List<String> store, String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(store);
        return all.toArray(String[]::new);
    }

    private static List<String> directoryStore(String name) throws IOException {
        return List.of("--store", "file://" + Files.createDirectory(root.resolve(name)));
    }

    private static List<String> s3Store(String prefix) {
        return s3Store(server.endpoint(), prefix);
    }

    private static List<String> s3Store(URI endpoint, String prefix) {
        return List.of(
                "--store",
                "s3://snapshots/" + prefix,
                "--s3-endpoint",
                endpoint.toString(),
                "--s3-region",
                "us-east-1",
                "--s3-path-style");
    }

    private static void put(String prefix, int keys) throws Exception {
        var tls = ManagedCluster.tls(cluster.pki());
        try (var values = KeyValueClient.of(List.of(endpoint), tls, DEADLINE)) {
            for (int i = 0; i < keys; i++) {
                values.put(prefix + "/" + i, ("value " + i).getBytes(StandardCharsets.UTF_8));
            }
        }
    }

    @Test
    void warnsWhenServerIgnoresConditionalWrites() throws Exception {
        var directory = Files.createDirectory(root.resolve("unconditional"));
        try (var unconditional = S3Server.startWithoutSignatures(directory);
                var proxy = FaultyProxy.inFrontOf(unconditional.endpoint())) {
            unconditional.createBucket("snapshots");
            proxy.setBehavior(request -> new Action.Forward(request.without("If-None-Match")));

            var store = s3Store(proxy.endpoint(), "dev");
            var taken = quorate(with(store, "backup", "now", "-c", "dev")).expect(0);

            assertThat(taken.err()).contains("ignores conditional writes for single-part uploads");
        }
        assertThat(
                        quorate(with(s3Store("conditional"), "backup", "now", "-c", "dev"))
                                .expect(0)
                                .err())
                .doesNotContain("conditional writes");
    }

    @Test
    void statusShowsTheLineageOfTheBackups() throws Exception {
        var store = directoryStore("lineages");
        quorate(with(store, "backup", "now", "-c", "dev")).expect(0);

        var listed = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).out();
        var status = quorate("cluster", "status", "-c", "dev", "-o", "json").out();

        assertThat(lineage(status)).isNotEmpty().isEqualTo(lineage(listed));
    }

    private static String lineage(String document) {
        var found = Pattern.compile("\"lineage\" : \"([^\"]+)\"").matcher(document);
        return found.find() ? found.group(1) : "";
    }

    @Test
    void exportFromDirectoryIsReadableByEtcdutl() throws Exception {
        roundTrip(directoryStore("round-trip"));
    }

    @Test
    void exportFromS3IsReadableByEtcdutl() throws Exception {
        roundTrip(s3Store("round/trip"));
    }

    private void roundTrip(List<String> store) throws Exception {
        put("round-trip", 50);
        var taken =
                quorate(with(store, "backup", "now", "-c", "dev", "-o", "json")).expect(0).json();
        put("later", 1);
        var id = taken.path("id").asString();
        var file = root.resolve(id + ".db");

        var listed = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).expect(0);
        var shown = quorate(with(store, "backup", "show", id, "-c", "dev")).expect(0);
        var verified =
                quorate(with(store, "backup", "verify", "--all", "-c", "dev", "-o", "json"))
                        .expect(0)
                        .json();
        quorate(with(store, "backup", "export", id, "--to-file", file.toString(), "-c", "dev"))
                .expect(0);

        assertThat(listed.json().path("items").get(0).path("id").asString()).isEqualTo(id);
        assertThat(shown.out()).contains("Verified   hashkv").contains("Signer     own");
        assertThat(verified.path("items").get(0).path("passed").asBoolean()).isTrue();
        var status = officialStatus(file);
        assertThat(status.path("revision").asLong()).isEqualTo(taken.path("revision").asLong());
        assertThat(status.path("totalKey").asLong()).isEqualTo(taken.path("keys").asLong());
        assertThat(taken.path("revision").asLong())
                .isGreaterThanOrEqualTo(taken.path("barrierRevision").asLong());
    }

    private static JsonNode officialStatus(Path file) throws IOException, InterruptedException {
        var tool = EtcdTestBinaries.of(VERSION).directory().resolve("etcdutl").toString();
        var process =
                new ProcessBuilder(tool, "snapshot", "status", file.toString(), "-w", "json")
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        var out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).isZero();
        return JsonMapper.builder().build().readTree(out);
    }

    @Test
    void readsBackupsOfClusterThatIsNotInStateDirectory() throws Exception {
        var store = directoryStore("shared");
        var taken =
                quorate(with(store, "backup", "now", "-c", "dev", "-o", "json")).expect(0).json();
        var otherState = root.resolve("other-state");

        var listed =
                quorate(otherState, with(store, "backup", "list", "-c", "dev", "-o", "json"))
                        .expect(3);
        var key = taken.path("signerFingerprint").asString();
        quorate(otherState, with(store, "backup", "verify", "-c", "dev", "--trust", key)).expect(0);
        quorate(otherState, with(store, "backup", "list", "-c", "missing")).expect(5);
        quorate(otherState, with(store, "backup", "list", "-c", "../dev")).expect(2);
        quorate(otherState, with(store, "backup", "now", "-c", "dev")).expect(5);

        assertThat(listed.json().path("items").get(0).path("id")).isEqualTo(taken.path("id"));
        assertThat(listed.err()).contains("the result is unverified").doesNotContain(key);
    }

    @Test
    void reportsCorruptBackupAndRefusesToExportIt() throws Exception {
        var store = directoryStore("damaged");
        var taken =
                quorate(with(store, "backup", "now", "-c", "dev", "-o", "json")).expect(0).json();
        var id = taken.path("id").asString();
        Path data;
        try (var files = Files.walk(root.resolve("damaged"))) {
            data = files.filter(file -> file.endsWith("data.zst")).findFirst().orElseThrow();
        }
        var bytes = Files.readAllBytes(data);
        bytes[bytes.length / 2] ^= 4;
        Files.delete(data);
        Files.write(data, bytes);
        var file = root.resolve("damaged.db");

        var verified =
                quorate(with(store, "backup", "verify", "-c", "dev", "-o", "json")).expect(13);
        var exported =
                quorate(
                                with(
                                        store,
                                        "backup",
                                        "export",
                                        id,
                                        "--to-file",
                                        file.toString(),
                                        "-c",
                                        "dev"))
                        .expect(13);
        var listed = quorate(with(store, "backup", "list", "-c", "dev")).expect(0);

        var item = verified.json().path("items").get(0);
        assertThat(item.path("passed").asBoolean()).isFalse();
        assertThat(item.path("problem").asString()).contains("data.zst").contains("sha256");
        assertThat(item.path("affects").get(0).asString()).isEqualTo(id);
        assertThat(exported.err()).contains("is corrupt").contains("Nothing was written");
        assertThat(file).doesNotExist();
        assertThat(listed.out()).contains("corrupt");
    }

    @Test
    void pruneShowsPlanAndRetainsNewestBackup() throws Exception {
        var store = directoryStore("pruned");
        for (int i = 0; i < 3; i++) {
            quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
        }
        var rule = new String[] {"backup", "prune", "-c", "dev", "--keep", "1", "--window", "0s"};

        var planned = quorate(with(concat(store, "--dry-run"), rule)).expect(0);
        assertThat(quorate(with(concat(store, "--yes"), rule)).expect(7).err())
                .contains("keeps less than the spec");
        var before = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();
        quorate(with(concat(store, "--confirm=dev"), rule)).expect(0);
        var after = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();

        assertThat(planned.out()).contains("Would remove 2 of 3 backups");
        assertThat(planned.err()).contains("newest verified backup of its lineage");
        assertThat(before.path("items")).hasSize(3);
        assertThat(after.path("items")).hasSize(1);
        assertThat(after.path("items").get(0)).isEqualTo(before.path("items").get(2));
    }

    @Test
    void retainsGoodBackupsAfterClusterLosesItsKeys() throws Exception {
        var store = directoryStore("emptied");
        put("precious", 1_000);
        for (int i = 0; i < 2; i++) {
            quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
        }
        var good = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();
        new Etcdctl(EtcdTestBinaries.of(VERSION), ManagedCluster.tls(cluster.pki()))
                .run(endpoint, "", "del", "--prefix", "precious/");

        var taken = quorate(with(store, "backup", "now", "-c", "dev")).expect(3);
        quorate(with(store, "backup", "now", "-c", "dev")).expect(3);
        quorate(
                        with(
                                concat(store, "--confirm=dev"),
                                "backup",
                                "prune",
                                "-c",
                                "dev",
                                "--keep",
                                "1",
                                "--window",
                                "0s"))
                .expect(0);
        var retained = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();

        var last = good.path("items").get(1).path("id").asString();
        assertThat(taken.err())
                .contains("suspect: the key count dropped by more than half: ")
                .contains("next:  quorate restore plan -c dev ", " --to-backup " + last);
        assertThat(retained.path("items")).hasSize(4).containsAll(good.path("items"));
        var plan =
                quorate(
                                with(
                                        store,
                                        "restore",
                                        "plan",
                                        "-c",
                                        "dev",
                                        "--latest",
                                        "--as",
                                        "new",
                                        "--local",
                                        "1"))
                        .expect(6);
        assertThat(plan.err())
                .contains(
                        "cannot tell which point is the latest",
                        "@%d  # for the earlier data"
                                .formatted(good.path("items").get(1).path("revision").asLong()));
    }

    /// `--yes` is not sufficient, because no later backup contains the revisions before a
    /// compaction.
    @Test
    void requiresClusterNameToShrinkRecoveryWindow() throws Exception {
        var store = directoryStore("shrunk");
        quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
        put("shrunk", 2);
        var status = quorate("cluster", "status", "-c", "dev", "-o", "json").json();
        new Etcdctl(EtcdTestBinaries.of(VERSION), ManagedCluster.tls(cluster.pki()))
                .run(endpoint, "", "compaction", status.path("revision").asString());
        quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
        var rule = new String[] {"backup", "prune", "-c", "dev", "--keep", "1", "--window", "0s"};

        var unnamed = quorate(with(concat(store, "--yes"), rule)).expect(7);
        var misnamed = quorate(with(concat(store, "--confirm=prod"), rule)).expect(7);
        var before = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();
        quorate(with(concat(store, "--confirm=dev"), rule)).expect(0);
        var after = quorate(with(store, "backup", "list", "-c", "dev", "-o", "json")).json();

        assertThat(unnamed.err())
                .contains("would be lost from the spec's recovery window", "--confirm dev");
        assertThat(misnamed.err()).contains("'prod' does not match the cluster name 'dev'");
        assertThat(before.path("items")).hasSize(2);
        assertThat(after.path("items")).hasSize(1);
    }

    private static List<String> concat(List<String> store, String flag) {
        var all = new ArrayList<>(store);
        all.add(flag);
        return all;
    }

    @Test
    void refusesConcurrentBackup() throws Exception {
        var store = directoryStore("held");
        try (var _ = cluster.lock(Role.BACKUP, "backup now -c dev", "alice")) {
            var second = quorate(with(store, "backup", "now", "-c", "dev")).expect(9);

            assertThat(second.err()).contains("backup now -c dev by alice");
        }
        quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
    }

    @Test
    void refusesRepositoryOfAnotherCluster() throws Exception {
        var store = directoryStore("foreign");
        quorate(with(store, "backup", "now", "-c", "dev")).expect(0);
        var card = root.resolve("foreign/dev/cluster.json");
        var text = Files.readString(card);
        var others = text.replaceFirst("\"uid\":\"[^\"]*\"", "\"uid\":\"another\"");
        Files.delete(card);
        Files.writeString(card, others);

        // Anyone with write access can forge `cluster.json`, but the signed backups identify the
        // owner.
        var warned = quorate(with(store, "backup", "now", "-c", "dev")).expect(3);
        assertThat(warned.err()).contains("dev/cluster.json").contains("has been replaced");

        DurableFiles.deleteTree(root.resolve("foreign/dev/snapshots"));
        Files.delete(card);
        Files.writeString(card, others);

        var refused = quorate(with(store, "backup", "now", "-c", "dev")).expect(6);

        assertThat(refused.err()).contains("another cluster").contains("--store");
    }

    @Test
    void statusShowsLastBackup() throws Exception {
        // etcd reports no HashKV at a compacted revision, and another test compacts the latest one.
        put("status", 1);
        quorate("backup", "now", "-c", "dev").expect(0);

        assertThat(quorate("cluster", "status", "dev").out().replaceAll("\\s+", " "))
                .contains("; last ")
                .contains("ago")
                .contains("(verified: hashkv)");
        assertThat(root.resolve("home/store/dev/cluster.json")).exists();
        try (var left = Files.list(root.resolve("home/clusters/dev/scratch"))) {
            assertThat(left).isEmpty();
        }
    }
}

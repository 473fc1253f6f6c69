package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.adopt;
import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.ClusterArchiver;
import dev.quorate.backup.archiver.TestArchiveSettings;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Tests `cluster adopt`, `cluster forget` and the other commands on an adopted cluster.
class AdoptionIT {
    private static final String VERSION = AdoptedRelease.VERSION;

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    private Path store;

    @BeforeEach
    void createStore() throws IOException {
        store = Files.createDirectories(directory.resolve("store"));
    }

    private UnmanagedEtcd etcd(Transport transport, String... flags) throws IOException {
        return UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, transport, flags);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("journey")
    void takesAVerifiedBackupThatAnotherMachineCanRestore(Transport transport) throws Exception {
        try (var etcd = etcd(transport)) {
            etcd.etcdctl("put", "key", "value");

            var run = quorate.succeed(adopt(etcd.adoptFlags(), store));

            assertThat(run.out())
                    .contains(
                            "Cluster \"prod\" adopted",
                            "revision 2 (verified: hashkv)",
                            "Signing key: SHA256:");
            // A directory needs no choice of encryption.
            assertThat(run.err()).doesNotContain("--no-encryption");
            assertThat(run.err().contains("plain HTTP")).isEqualTo(transport == Transport.PLAIN);
            var command =
                    run.out()
                            .lines()
                            .map(String::strip)
                            .filter(line -> line.startsWith("quorate restore run"))
                            .findFirst()
                            .orElseThrow();
            shell("QUORATE_HOME=%s %s".formatted(directory.resolve("empty"), command));
            assertThat(
                            quorate.succeed(
                                            "snapshot",
                                            "verify",
                                            directory.resolve("prod.db").toString())
                                    .out())
                    .contains("revision 1000000002, 1 key");
        }
    }

    @Test
    void savesAPasswordFromTheEnvironmentOnlyInItsOwnFile() throws Exception {
        try (var etcd = etcd(Transport.PLAIN).enableAuth()) {
            etcd.etcdctl("put", "key", "value");
            var cli =
                    new InProcessCli(
                            quorate.stateRoot(),
                            InstantSource.system(),
                            Map.of(
                                    "ETCDCTL_ENDPOINTS",
                                    etcd.urls().getFirst().toString(),
                                    "ETCDCTL_USER",
                                    "root:" + UnmanagedEtcd.PASSWORD));

            var run = cli.succeed(adopt(List.of(), store, "-v"));

            assertThat(run.toString()).doesNotContain(UnmanagedEtcd.PASSWORD);
            var saved = quorate.stateRoot().resolve("clusters/prod/password");
            assertThat(filesContaining(UnmanagedEtcd.PASSWORD, quorate.stateRoot(), store))
                    .containsExactly(saved);
            quorate.succeed("etcdctl", "-c", "prod", "--", "put", "key", "changed");
            assertThat(etcd.etcdctl("get", "key")).contains("changed");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(saved)))
                    .isEqualTo("rw-------");
            quorate.succeed("dr", "drill", "-c", "prod");
            quorate.succeed(
                    "restore",
                    "run",
                    "-c",
                    "prod",
                    "--latest",
                    "--etcd-version",
                    AdoptedRelease.QUORATE_VERSION,
                    "--as",
                    "copy",
                    "--local",
                    "1",
                    "--yes");
            quorate.succeed("certs", "renew", "-c", "copy", "--all", "--yes");
            quorate.succeed("backup", "now", "-c", "copy");

            quorate.succeed("cluster", "forget", "prod", "--yes");
            assertThat(saved).doesNotExist();
        }
    }

    @Test
    void encryptsBackupsForARecipient() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "value");
            var recipient =
                    shell("age-keygen -o identity.txt 2>/dev/null; age-keygen -y identity.txt")
                            .strip();

            var run =
                    quorate.succeed(
                            adopt(
                                    etcd.adoptFlags(),
                                    store,
                                    "--recipient",
                                    recipient,
                                    "-o",
                                    "json"));

            assertThat(run.err()).contains(", encrypted");
            assertThat(
                            run.json()
                                    .path("backup")
                                    .path("encryption")
                                    .path("recipients")
                                    .get(0)
                                    .asString())
                    .isEqualTo(recipient);
            shell(
                    "QUORATE_HOME=%s %s"
                            .formatted(
                                    directory.resolve("empty"),
                                    run.json()
                                            .path("restoreCommand")
                                            .asString()
                                            .replace(" FILE", " identity.txt")));
            assertThat(directory.resolve("prod.db")).isNotEmptyFile();
        }
    }

    @Test
    void registersNothingIfACheckFails() throws Exception {
        try (var etcd = etcd(Transport.PLAIN).enableAuth()) {
            var wrong =
                    new InProcessCli(
                            quorate.stateRoot(),
                            InstantSource.system(),
                            Map.of("ETCDCTL_USER", "root", "ETCDCTL_PASSWORD", "not-the-password"));
            var endpoint = List.of("--endpoints=" + etcd.urls().getFirst());
            var identity = "AGE-SECRET-KEY-1" + "Q".repeat(58);

            wrong.run(adopt(endpoint, store))
                    .expectRefusal(2, "wrong user name or password", "Nothing was registered.");
            quorate.run(adopt(List.of("--endpoints=127.0.0.1:" + TestPorts.free()), store))
                    .expectRefusal(10, "Nothing was registered.");
            var missing = quorate.run(adopt(etcd.adoptFlags(), directory.resolve("missing")));
            assertThat(missing.exitCode()).isNotZero();
            assertThat(missing.err()).contains("missing", "Nothing was registered.");
            assertThat(
                            quorate.run(adopt(etcd.adoptFlags(), store, "--recipient", identity))
                                    .expect(2)
                                    .err())
                    .doesNotContain(identity);
            quorate.run(
                            Stream.of(adopt(etcd.adoptFlags(), store))
                                    .filter(word -> !word.equals("--yes"))
                                    .toArray(String[]::new))
                    .expectRefusal(7, "--yes");
            quorate.succeed(adopt(etcd.adoptFlags(), store, "--dry-run"));

            assertThat(quorate.stateRoot().resolve("clusters")).doesNotExist();
            assertThat(filesContaining("not-the-password", quorate.stateRoot())).isEmpty();
            assertThat(store).isEmptyDirectory();

            new InProcessCli(directory.resolve("elsewhere"))
                    .succeed(adopt(etcd.adoptFlags(), store));
            quorate.run(adopt(etcd.adoptFlags(), store))
                    .expectRefusal(6, "already has backups", "Nothing was registered.");
            assertThat(quorate.stateRoot().resolve("clusters")).doesNotExist();
        }
    }

    @Test
    void removesAStuckLearnerThroughTheApiUnlessTheMembersArePods() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            quorate.succeed(
                    adopt(etcd.adoptFlags(), Files.createDirectories(directory.resolve("store"))));
            String id = addLearner(etcd, "http://127.0.0.1:" + TestPorts.free());

            quorate.succeed("member", "remove", id, "-c", "prod", "--yes");

            assertThat(etcd.etcdctl("member", "list")).doesNotContain("unstarted");
            // A Unix socket has the form of a pod's URL, but causes no DNS query.
            id = addLearner(etcd, "unix://etcd-1.etcd.shop.svc:2380");
            quorate.run("member", "remove", id, "-c", "prod", "--yes")
                    .expectRefusal(6, "the members are pods");
        }
    }

    private static String addLearner(UnmanagedEtcd etcd, String peerUrl) throws Exception {
        return etcd.etcdctl("member", "add", "new", "--learner", "--peer-urls=" + peerUrl)
                .replaceAll("(?s)Member +(\\w+) added.*", "$1");
    }

    @Test
    void refusesCommandsThatNeedOwnership() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            var spec =
                    Files.writeString(
                            directory.resolve("prod.yaml"),
                            """
                            apiVersion: quorate.dev/v1
                            kind: EtcdCluster
                            metadata: {name: prod}
                            spec:
                              external: {endpoints: ["%s"], installation: k3s}
                              backup: {store: "%s"}
                            """
                                    .formatted(etcd.urls().getFirst(), quorate.localStore()));
            quorate.succeed("cluster", "create", "-f", spec.toString());
            assertThat(quorate.succeed("cluster", "endpoints", "prod").out().lines())
                    .containsExactlyInAnyOrderElementsOf(
                            etcd.urls().stream().map(Object::toString).toList());

            for (var command :
                    List.of(
                            "cluster apply",
                            "cluster apply --dry-run",
                            "cluster scale 3",
                            "cluster destroy --confirm prod",
                            "cluster pause --reason test",
                            "cluster resume",
                            "restore run --latest --in-place",
                            "restore undo",
                            "dr recover-quorum",
                            "member add",
                            "member remove m1",
                            "member replace m1",
                            "member promote m1",
                            "member start",
                            "member stop m1",
                            "member restart",
                            "member logs m1",
                            "member quarantine list",
                            "certs renew")) {
                quorate.run((command + " -c prod").split(" "))
                        .expectRefusal(6, "is adopted", "k3s");
            }

            assertThat(etcd.member(1).isRunning()).isTrue();
            assertThat(
                            quorate.succeed("etcdctl", "-c", "prod", "--", "endpoint", "health")
                                    .exitCode())
                    .isZero();
            assertThat(quorate.succeed("dr", "runbook", "-c", "prod").out())
                    .contains("k3s server --cluster-reset", "server/token")
                    .doesNotContain("member replace");
            assertThat(quorate.succeed("backup", "schedule", "list", "-c", "prod").out())
                    .contains("snapshot", "verification", "retention");
        }
    }

    @Test
    void printsTheOwnersProcedureInsteadOfRestoringInPlace() throws Exception {
        var procedures =
                Map.of(
                        "k3s", "k3s server --cluster-reset",
                        "rke2", "rke2 server --cluster-reset",
                        "kubespray", "--name m1",
                        "debian", "DATA=/var/lib/etcd/default",
                        "other", "STOP_ETCD");
        try (var etcd = etcd(Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var inPlace = "restore run -c prod --latest --in-place ";
            var installation = "other";
            for (var procedure : procedures.entrySet()) {
                prod.edit("installation: " + installation, "installation: " + procedure.getKey());
                installation = procedure.getKey();

                for (var option : List.of("--dry-run", "--confirm prod")) {
                    var run = quorate.run((inPlace + option).split(" "));

                    run.expectRefusal(6, "is adopted (%s)".formatted(installation));
                    assertThat(run.out())
                            .containsSubsequence(
                                    "quorate restore run -c prod --latest --to-file"
                                            + " prod-restored.db\n",
                                    procedure.getValue());
                }
            }
            var json = quorate.run((inPlace + "-o json").split(" ")).expect(6).json();
            assertThat(json.findPath("procedure").path(1).asString())
                    .endsWith("--to-file prod-restored.db");

            prod.edit("installation: " + installation, "installation: kubeadm");
            quorate.run((inPlace + "--dry-run").split(" "))
                    .expectRefusal(
                            6, "lists no hosts", "quorate cluster adopt -c prod --ssh 127.0.0.1");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ops@-oProxyCommand",
                "ops@",
                "a b",
                "ops@127.0.0.1:70000",
                "$(id)@127.0.0.1"
            })
    void rejectsAnInvalidSshDestination(String destination) {
        quorate.run("cluster", "adopt", "prod", "--ssh=" + destination)
                .expectRefusal(2, "is not of the form");
    }

    @Test
    void forgetsAClusterButKeepsItsBackups() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            prod.assertArchivesWrites();
            var data = prod.live();
            var lineage = prod.lineage();
            assertThat(prod.metrics())
                    .contains(
                            "quorate_cluster_has_quorum{cluster=\"prod\"} 1",
                            "quorate_member_healthy{cluster=\"prod\",member=\"m1\"} 1")
                    .doesNotContain("quorate_cluster_members_desired{");

            quorate.succeed("cluster", "forget", "prod", "--yes");

            await(
                    "the daemon to drop the cluster",
                    prod::metrics,
                    text -> !text.contains("cluster=\"prod\""));
            prod.status().expectRefusal(5, "was forgotten");
            assertThat(quorate.succeed("cluster", "list", "--all").out()).contains("FORGOTTEN");
            assertThat(prod.restored("--latest")).isEqualTo(data);

            quorate.succeed(adopt(etcd.adoptFlags(), store));
            quorate.succeed(adopt(etcd.adoptFlags(), store));

            prod.assertArchivesWrites();
            assertThat(prod.lineage()).isEqualTo(lineage);
        }
    }

    @Test
    void writesNothingAndRarelyHashes() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            var lease = etcd.etcdctl("lease", "grant", "3600").split(" ")[1];
            etcd.etcdctl("put", "compacted", "value");
            etcd.etcdctl("put", "leased", "value", "--lease", lease);
            etcd.etcdctl("compact", "3");
            etcd.etcdctl("put", "key", "value");
            var before = state(etcd);

            var prod = new AdoptedEtcd(quorate, etcd, directory);
            prod.startDaemon();
            quorate.succeed("backup", "now", "-c", "prod", "--wait");
            quorate.succeed("backup", "verify", "-c", "prod", "--all");
            quorate.succeed("backup", "prune", "-c", "prod", "--yes");
            quorate.succeed("dr", "drill", "-c", "prod");
            prod.status().expect(0);

            assertThat(state(etcd)).isEqualTo(before);
            // Status tests its permission with a future revision, which etcd rejects without
            // hashing.
            long rejected =
                    metric(
                            etcd,
                            "grpc_server_handled_total\\{grpc_code=\"OutOfRange\",grpc_method=\"HashKV\"[^}]*}");
            assertThat(metric(etcd, calls("HashKV")) - rejected)
                    .as("one per snapshot")
                    .isEqualTo(backups());

            etcd.etcdctl("del", "key");
            quorate.succeed(
                    "restore",
                    "keys",
                    "-c",
                    "prod",
                    "--prefix",
                    "key",
                    "--to-revision",
                    "4",
                    "--into",
                    "prod",
                    "--yes");
            assertThat(prod.live()).containsEntry("key", "value");
        }
    }

    @Test
    void doesNotSampleHashKvOnTheOnlyMember() throws Exception {
        try (var etcd = etcd(Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var address = new StoreAddress.Directory(store);
            var services = TestServices.system(quorate.environment(), InstantSource.system());
            var often =
                    TestArchiveSettings.withPolling(
                            ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(100), 1 << 20),
                            Duration.ofMillis(20),
                            Duration.ofMillis(20));
            try (var cluster = services.clusters().open("prod");
                    var opened = Stores.open(address);
                    var archiving =
                            ClusterArchiver.of(
                                    cluster,
                                    new ClusterArchiver.Context(
                                            opened,
                                            address,
                                            "test",
                                            "test",
                                            () -> {},
                                            services.ports().clock()),
                                    often,
                                    ChangeListener.NONE);
                    var thread = Executors.newSingleThreadExecutor()) {
                var running =
                        thread.submit(() -> {
                            archiving.archiver().run();
                            return null;
                        });
                try {
                    prod.assertArchivesWrites();
                    var polls = metric(etcd, calls("Range"));
                    await(
                            "many polls",
                            () -> metric(etcd, calls("Range")),
                            count -> count > polls + 50);
                } finally {
                    archiving.archiver().stop();
                }
                running.get();
            }
            assertThat(metric(etcd, calls("HashKV"))).as("one per snapshot").isEqualTo(backups());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void backsUpAndRestoresToAFileWithoutAnyEtcdBinary(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)
                        .enableAuth()) {
            etcd.etcdctl("put", "key", "value");
            var cache = directory.resolve("cache");
            var bare =
                    new InProcessCli(
                            quorate.stateRoot(),
                            InstantSource.system(),
                            Map.of(
                                    "QUORATE_CACHE",
                                    cache.toString(),
                                    "QUORATE_ETCD_BIN",
                                    "",
                                    "PATH",
                                    ""));

            bare.succeed(adopt(etcd.adoptFlags(), store));
            // Root copies the member's binaries at adoption.
            if (Files.exists(cache)) {
                Directories.delete(cache);
            }
            bare.succeed("backup", "now", "-c", "prod");
            bare.succeed(
                    "restore",
                    "run",
                    "-c",
                    "prod",
                    "--latest",
                    "--to-file",
                    directory.resolve("x.db").toString(),
                    "--yes");

            assertThat(cache).doesNotExist();
            quorate.succeed("dr", "drill", "-c", "prod");
        }
    }

    /// Returns the revision, the compaction point, the leases and the alarms.
    private static List<Object> state(UnmanagedEtcd etcd) throws Exception {
        var header =
                new JsonMapper().readTree(etcd.etcdctl("get", "key", "-w", "json")).path("header");
        return List.of(
                header.path("revision").asLong(),
                metric(etcd, "etcd_debugging_mvcc_compact_revision"),
                etcd.etcdctl("lease", "list"),
                etcd.etcdctl("alarm", "list"));
    }

    private int backups() {
        return quorate.succeed("backup", "list", "-c", "prod", "-o", "json")
                .json()
                .path("items")
                .size();
    }

    private static String calls(String method) {
        return "grpc_server_started_total\\{grpc_method=\"%s\"[^}]*}".formatted(method);
    }

    private static long metric(UnmanagedEtcd etcd, String series) throws IOException {
        var matcher =
                Pattern.compile("(?m)^" + series + " (\\d+)$")
                        .matcher(AdoptedEtcd.get(etcd.urls().getFirst() + "/metrics"));
        assertThat(matcher.find()).as(series).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    private static List<Path> filesContaining(String text, Path... roots) throws IOException {
        var found = new ArrayList<Path>();
        for (var root : roots) {
            try (var files = Files.walk(root)) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    if (Files.readString(file, ISO_8859_1).contains(text)) {
                        found.add(file);
                    }
                }
            }
        }
        return found;
    }

    /// Runs a command line as printed, in the test's directory.
    private String shell(String command) throws IOException, InterruptedException {
        var builder =
                new ProcessBuilder("sh", "-ec", command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true);
        builder.environment().putAll(quorate.environment());
        builder.environment()
                .merge("PATH", Quorate.binDirectory().toString(), (path, bin) -> bin + ":" + path);
        var process = builder.start();
        var output = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
        assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
        return output;
    }
}

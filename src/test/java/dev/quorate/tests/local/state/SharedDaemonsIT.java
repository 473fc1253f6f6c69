package dev.quorate.tests.local.state;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.app.wiring.Services;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.local.repair.DaemonTestCluster;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.Relay;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.StateEtcd;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests two daemons that have their state in etcd and share only the backup store.
class SharedDaemonsIT {
    private static final Duration OUTAGE = Duration.ofMinutes(1);
    private static final String THREE_MEMBERS = "three-state-members";

    @TempDir private Path directory;

    private final List<UnmanagedEtcd> clusters = new ArrayList<>();
    private final List<RunningCommand> daemons = new ArrayList<>();
    private final int secondPort = TestPorts.free();
    private StateEtcd state;
    private Quorate first;
    private Quorate second;

    @BeforeEach
    void startState(TestInfo test) throws Exception {
        state =
                StateEtcd.start(
                        directory.resolve("state"), test.getTags().contains(THREE_MEMBERS) ? 3 : 1);
        clusters.add(state.etcd());
        var variables = state.variables();
        first = Quorate.forTheClass(variables);
        second = Quorate.forTheClass(variables);
    }

    @AfterEach
    void stopAll() throws IOException {
        for (var daemon : daemons) {
            System.out.println(daemon.errors());
        }
        first.remove();
        second.remove();
        clusters.forEach(UnmanagedEtcd::close);
    }

    @Test
    void takesOverAnExternalClusterFromAKilledDaemon() throws Exception {
        var etcd = etcd("prod", Transport.MUTUAL_TLS);
        var prod = new AdoptedEtcd(first, etcd, directory);
        addOperations(200);
        var active = start(first);
        awaitArchiver(active);
        await(
                "a pruned journal",
                this::journal,
                text -> text.contains("prune") && text.split("OPENED", -1).length < 110);
        try (var receiver = new Receiver();
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            Files.writeString(
                    second.stateRoot().resolve("daemon.yaml"),
                    "heartbeat: {url: '%s'}\n".formatted(receiver.url("/idle")));
            var standby = start(second);
            await(
                    "the heartbeat of the idle daemon",
                    () -> receiver.wasCalled("/idle"),
                    called -> called);
            active.kill();

            awaitArchiver(standby);

            assertAllRestorable(prod, writer);
        }
    }

    /// Each member fails once, so the leader and the member that each daemon uses are among them.
    @ParameterizedTest(name = "frozen: {0}")
    @ValueSource(booleans = {false, true})
    @Tag(THREE_MEMBERS)
    void worksAndTakesOverWhileTheStateClusterLacksAMember(boolean frozen) throws Exception {
        var etcd = etcd("prod", Transport.MUTUAL_TLS);
        var prod = new AdoptedEtcd(first, etcd, directory);
        var active = start(first);
        awaitArchiver(active);
        try (var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            for (var number = 1; number <= 3; number++) {
                var standby = start(number % 2 == 1 ? second : first);
                var member = state.etcd().member(number);
                var survivor = state.etcd().member(number % 3 + 1);
                if (frozen) {
                    member.freeze();
                } else {
                    member.kill();
                }
                Awaitility.await("a leader")
                        .atMost(OUTAGE)
                        .ignoreExceptions()
                        .until(() ->
                                state.etcd().etcdctl(survivor, "put", "probe", "1").contains("OK"));

                second.succeed("backup", "now", "-c", "prod");
                active.kill();
                awaitArchiver(standby);
                active = standby;

                member.kill();
                member.start();
                state.etcd().awaitReady();
            }
            assertAllRestorable(prod, writer);
        }
    }

    @Test
    void pausedDaemonLeavesTheClusterAndItsAlertsToItsSuccessor() throws Exception {
        var etcd =
                UnmanagedEtcd.start(Fleet.VERSION, directory.resolve("prod"), 3, Transport.PLAIN);
        clusters.add(etcd);
        var prod = new AdoptedEtcd(first, etcd, directory);
        try (var receiver = new Receiver();
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            notify(first, receiver.url("/first"));
            notify(second, receiver.url("/second"));
            var active = start(first);
            awaitArchiver(active);
            var standby = start(second);
            etcd.member(3).stop();
            receiver.await("/first", "QuorateMemberUnhealthy", "firing");
            DaemonTestCluster.signal(active.pid(), "STOP");
            try {
                awaitArchiver(standby);
            } finally {
                DaemonTestCluster.signal(active.pid(), "CONT");
            }
            awaitRegistered(active);
            etcd.member(3).start();

            receiver.await("/second", "QuorateMemberUnhealthy", "resolved");
            assertThat(receiver.alerts("/first", "QuorateMemberUnhealthy")).hasSize(1);
            assertAllRestorable(prod, writer);
            assertThat(owners()).containsExactly(standby.pid());
        }
    }

    @Test
    void keepsArchivingAndRaisesAConditionWhileTheStateIsUnavailable() throws Exception {
        var etcd = etcd("prod", Transport.MUTUAL_TLS);
        var prod = new AdoptedEtcd(first, etcd, directory);
        try (var receiver = new Receiver();
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            notify(second, receiver.url("/hook"));
            var active = start(second);
            awaitArchiver(active);
            start(first);
            long lines = active.errors().lines().count();
            long end = System.nanoTime() + OUTAGE.toNanos();
            state.member().kill();

            receiver.await("/hook", "QuorateStateUnavailable", "firing");
            assertThat(get("/metrics", ""))
                    .containsPattern("quorate_cluster_condition.*StateUnavailable.* 1");
            do {
                long revision = prod.put("/outage", "value");
                await("revision " + revision, this::lastStoredRevision, last -> last >= revision);
            } while (System.nanoTime() - end < 0);
            assertThat(active.errors().lines().skip(lines)).hasSizeLessThan(5);
            state.member().start();
            state.etcd().awaitReady();

            receiver.await("/hook", "QuorateStateUnavailable", "resolved");
            assertAllRestorable(prod, writer);
        }
    }

    @Test
    void dividesClustersAndLeavesThoseWithUnreadableCredentials() throws Exception {
        var secured = etcd("a", Transport.MUTUAL_TLS);
        var etcds = Map.of("a", secured, "b", etcd("b", Transport.PLAIN));
        var store = Files.createDirectories(directory.resolve("store"));
        etcds.forEach((name, etcd) -> {
            var adopt = new ArrayList<>(List.of("cluster", "adopt", name, "--yes"));
            adopt.add("--store=file://" + store);
            adopt.addAll(etcd.adoptFlags());
            first.succeed(adopt.toArray(String[]::new));
        });
        try (var receiver = new Receiver()) {
            notify(second, receiver.url("/hook"));
            var one = start(first);
            await("both clusters", this::owners, List.of(one.pid(), one.pid())::equals);
            var two = start(second);

            await("one cluster each", this::owners, List.of(two.pid(), one.pid())::equals);
            var token = second.succeed("ui", "--token").out().strip();
            await(
                    "both clusters in one dashboard",
                    () -> new JsonMapper().readTree(get("/api/v1/clusters", token)),
                    list -> list.toString().split("healthy", -1).length == 3);
            assertThat(second.succeed("ui").out()).contains(":" + secondPort);
            var status = first.run("daemon", "status").out();

            assertThat(status)
                    .containsPattern("\\(pid %d\\) +a\n".formatted(two.pid()))
                    .containsPattern("\\(pid %d\\) +b\n".formatted(one.pid()));
            CommandRun alerting = first.run("daemon", "status");
            assertThat(alerting.out())
                    .contains("Notifications: ")
                    .doesNotContain("Notifications: unknown");
            assertThat(alerting.err()).contains("the channels of other daemons are unknown");

            var key = secured.keyFile();
            var moved = Files.move(key, directory.resolve("moved.key"));
            two.kill();
            two = start(second);
            var alert = receiver.await("/hook", "QuorateNotMonitored", "firing");
            assertThat(alert.toString()).contains(key.toString());
            assertThat(owners().getFirst()).isZero();
            assertThat(first.run("daemon", "status").expect(3).out())
                    .containsPattern("a +not monitored");

            Files.move(moved, key);
            await("all clusters monitored", this::owners, pids -> !pids.contains(0L));
            receiver.await("/hook", "QuorateNotMonitored", "resolved");
        }
    }

    @Test
    void takesOverManyClustersWithoutSnapshotsWhileTheFirstOneHangs() throws Exception {
        var hanging = etcd("hanging", Transport.PLAIN);
        var healthy = etcd("healthy", Transport.PLAIN);
        healthy.etcdctl("put", "key", "value");
        var store = Files.createDirectories(directory.resolve("store"));
        for (var i = 10; i <= 22; i++) {
            var endpoint = (i == 10 ? hanging : healthy).urls().getFirst();
            first.succeed(
                    "cluster",
                    "adopt",
                    "c" + i,
                    "--endpoints=" + endpoint,
                    "--store=file://" + store,
                    "--yes");
        }
        first.succeed("backup", "schedule", "pause", "snapshot", "-c", "c11", "--reason", "test");
        var active = start(first);
        await("all clusters", this::owners, pids -> !pids.contains(0L));

        active.kill();
        hanging.member(1).freeze();
        try {
            start(second);
            await(
                    "the archivers of the other clusters",
                    () ->
                            get("/metrics", "")
                                    .lines()
                                    .filter(line ->
                                            line.matches(
                                                    "quorate_archive_state.*\"streaming\"} 1.*"))
                                    .count(),
                    streaming -> streaming == 12);
        } finally {
            hanging.member(1).thaw();
        }

        assertThat(first.succeed("backup", "list", "-c", "c11", "-o", "json").json().path("items"))
                .hasSize(1);
    }

    @Test
    void takesOverFromADaemonThatIsCutOffFromTheState() throws Exception {
        var etcd = etcd("prod", Transport.PLAIN);
        var prod = new AdoptedEtcd(first, etcd, directory);
        var connected = new AtomicBoolean(true);
        try (var relay =
                        Relay.to(
                                state.member().endpoint(),
                                _ -> _ -> Optional.of(Duration.ZERO).filter(_ -> connected.get()));
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            var active =
                    first.startThrough(
                            List.of(
                                    "env",
                                    "QUORATE_STATE=etcd://%s/quorate".formatted(relay.endpoint())),
                            "daemon",
                            "run",
                            "--listen",
                            "off");
            daemons.add(active);
            awaitArchiver(active);
            var standby = start(second);
            connected.set(false);

            awaitArchiver(standby);
            connected.set(true);

            awaitLog(active, "switching to standby");
            awaitRegistered(active);
            assertAllRestorable(prod, writer);
            assertThat(owners()).containsExactly(standby.pid());
        }
    }

    @Test
    void takesAClusterFromADaemonThatCannotArchiveIt() throws Exception {
        var etcd = etcd("prod", Transport.PLAIN);
        var broken = start(second);
        awaitLog(broken, "%s has no clusters".formatted(state.url("quorate")));
        Files.createFile(
                Files.createDirectories(second.stateRoot().resolve("clusters/prod"))
                        .resolve("spool"));
        var prod = new AdoptedEtcd(first, etcd, directory);
        awaitLog(broken, "ArchiveFailing");
        try (var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            awaitArchiver(start(first));

            assertAllRestorable(prod, writer);
        }
    }

    @Test
    void daemonThatLacksTheBackupStoreGetsNoShare() throws Exception {
        assumeTrue(
                new ProcessBuilder("unshare", "-m", "true").start().waitFor() == 0,
                "needs root to hide a directory");
        var hidden = Files.createDirectories(directory.resolve("hidden"));
        var etcd = etcd("prod", Transport.PLAIN);
        for (var name : List.of("a", "b", "c")) {
            var store =
                    name.equals("c") ? Files.createDirectories(directory.resolve("store")) : hidden;
            first.succeed(
                    "cluster",
                    "adopt",
                    name,
                    "--endpoints=" + etcd.urls().getFirst(),
                    "--store=file://" + store,
                    "--yes");
        }
        long one = start(first).pid();
        await("all clusters", this::owners, List.of(one, one, one)::equals);

        var two =
                second.startThrough(
                        List.of(
                                "unshare",
                                "-m",
                                "sh",
                                "-c",
                                "mount -t tmpfs none $0 && exec \"$@\"",
                                hidden.toString()),
                        "daemon",
                        "run",
                        "--listen",
                        "off");
        daemons.add(two);

        assertThat(await("a share", this::owners, pids -> pids.contains(two.pid())))
                .containsExactly(one, one, two.pid());
    }

    @Test
    void finishesTheReplacementOfAKilledDaemon() throws Exception {
        var cluster = createOnServers();
        var active = start(first);
        awaitArchiver(active);
        start(second);
        try (var writer = RecordingWriter.to(cluster)) {
            wipeSecondMember();
            awaitLog(active, "as a learner");

            active.kill();

            assertThat(healthy(cluster)).isLessThan(3);
            assertReplacedOnce(cluster, writer);
        }
    }

    @Test
    void daemonThatWakesInTheMiddleOfAReplacementChangesNothing() throws Exception {
        var cluster = createOnServers();
        var active = start(first);
        awaitArchiver(active);
        var standby = start(second);
        try (var writer = RecordingWriter.to(cluster)) {
            wipeSecondMember();
            awaitLog(active, "as a learner");
            DaemonTestCluster.signal(active.pid(), "STOP");
            String journal;
            String process;
            try {
                assertThat(healthy(cluster)).isLessThan(3);
                await("three healthy voters", () -> healthy(cluster), count -> count == 3);
                journal =
                        await(
                                "the end of the operation",
                                this::journal,
                                text ->
                                        text.lines().filter(line -> line.contains("OPENED")).count()
                                                == text.lines()
                                                        .filter(line -> line.contains("CLOSED"))
                                                        .count());
                process = secondMemberProcess();
            } finally {
                DaemonTestCluster.signal(active.pid(), "CONT");
            }

            awaitLog(active, "switching to standby");
            awaitRegistered(active);
            assertReplacedOnce(cluster, writer);
            assertThat(owners()).containsExactly(standby.pid());
            // The woken daemon exits only after its interrupted step has ended.
            DaemonTestCluster.signal(active.pid(), "TERM");
            active.await().expect(0);
            assertThat(journal()).isEqualTo(journal);
            assertThat(secondMemberProcess()).isEqualTo(process);
        }
    }

    @Test
    void defersRepairAndPruningUntilTheStateReturns() throws Exception {
        var cluster = createOnServers();
        var past = InstantSource.offset(InstantSource.system(), Duration.ofDays(-3));
        for (var clock : List.of(past, past, InstantSource.system())) {
            new InProcessCli(first.stateRoot(), clock, state.variables())
                    .succeed("backup", "now", "-c", "prod");
        }
        var snapshots = storedSnapshots();
        var endpoint = cluster.endpoints().getFirst();
        var etcdctl = new Etcdctl(cluster.programs(), cluster.tls());
        var members = etcdctl.run(endpoint, "", "member", "list");
        try (var writer = RecordingWriter.to(cluster)) {
            var services = context();
            var prod = services.clusters().managerState().clusterDirectory("prod");
            // An older cluster has missed its daily pruning. The lock defers it until the outage.
            var record = (ObjectNode) JsonFormat.mapper().valueToTree(prod.record());
            prod.write(
                    JsonFormat.mapper()
                            .treeToValue(
                                    record.put("createdAt", past.instant().toString()),
                                    ClusterRecord.class));
            var _ = prod.locks().take(Role.BACKUP, "test", "ops");
            var active = start(first);
            awaitArchiver(active);
            start(second);
            DaemonTestCluster.signal(active.pid(), "STOP");
            try {
                services.clusters().close();
                state.member().kill();
            } finally {
                DaemonTestCluster.signal(active.pid(), "CONT");
            }
            long end = System.nanoTime() + OUTAGE.toNanos();
            awaitLog(active, "is unavailable");
            wipeSecondMember();

            do {
                long last = lastStoredRevision();
                await("more revisions", this::lastStoredRevision, stored -> stored > last);
                assertThat(etcdctl.run(endpoint, "", "member", "list")).isEqualTo(members);
                assertThat(storedSnapshots()).isEqualTo(snapshots);
            } while (System.nanoTime() - end < 0);
            state.member().start();
            state.etcd().awaitReady();

            assertReplacedOnce(cluster, writer);
            await(
                    "the deferred pruning",
                    this::storedSnapshots,
                    left -> !left.containsAll(snapshots));
        }
    }

    @Test
    void managesAClusterThatChangedAfterTheBackupOfTheState() throws Exception {
        var cluster = createOnServers();
        var backup = directory.resolve("state.db");
        state.etcd().etcdctl("snapshot", "save", backup.toString());
        second.succeed("member", "replace", "prod-2", "-c", "prod", "--yes");
        state.etcd().restore(backup, "--bump-revision=100000", "--mark-compacted");

        first.succeed("member", "restart", "prod-4", "-c", "prod", "--yes");

        state.etcd().etcdctl("snapshot", "save", backup.toString());
        first.succeed("certs", "rotate-ca", "start", "-c", "prod", "--yes");
        first.succeed("certs", "rotate-ca", "finish", "-c", "prod", "--confirm", "prod");
        String currentCa = Files.readString(cluster.tls().caFile().orElseThrow());
        state.etcd().restore(backup, "--bump-revision=100000", "--mark-compacted");
        var status = first.run("cluster", "status", "prod");
        assertThat(status.words()).contains("is outdated", "with other CAs");
        assertThat(status.err()).contains("TLS failed");

        // The procedure of the guide.
        var repair = directory.resolve("repair");
        first.succeed("state", "migrate", "--to", "file://" + repair, "--yes");
        var keys = repair.resolve("clusters/prod/pki");
        Files.move(keys, repair.resolve("pki.old"));
        try (var saved = Files.list(first.stateRoot().resolve("quarantine"))) {
            Files.move(saved.findAny().orElseThrow().resolve("clusters/prod/pki"), keys);
        }
        new InProcessCli(repair, InstantSource.system(), state.credentials())
                .succeed("state", "migrate", "--to", state.url("quorate"), "--yes");
        String takeOver = "cluster take-over -c prod --override newer-settings --reason restored";
        first.succeed((takeOver + " --confirm prod").split(" "));

        assertThat(healthy(cluster)).isEqualTo(3);
        assertThat(cluster.tls().caFile().orElseThrow()).hasContent(currentCa);
        second.succeed("member", "restart", "prod-1", "-c", "prod", "--yes");
    }

    private Services context() {
        var variables = new HashMap<>(state.variables());
        variables.putAll(first.environment());
        return TestServices.system(variables, InstantSource.system());
    }

    private void addOperations(int count) throws IOException {
        var services = context();
        try {
            var journal = services.clusters().managerState().clusterDirectory("prod").journal();
            for (var i = 0; i < count; i++) {
                var now = Instant.now();
                journal.beginUnplanned("keys", "ops", "restore keys", 0, now).close("done", now);
            }
        } finally {
            services.clusters().close();
        }
    }

    private CreatedCluster createOnServers() throws Exception {
        return Fleet.shared()
                .reset()
                .create(
                        first,
                        "prod",
                        3,
                        3,
                        "backup: {store: 'file://%s', retention: {keep: 1, window: 1h, daily: 0, weekly: 0}}"
                                .formatted(Files.createDirectories(directory.resolve("store"))),
                        "replacement: {grace: {dataLost: 1s}}");
    }

    private static void wipeSecondMember() throws Exception {
        Fleet.shared()
                .host(2)
                .succeed(
                        "rm -rf /var/lib/etcd/prod/member; systemctl kill -s KILL"
                                + " quorate-etcd-prod");
    }

    private static String secondMemberProcess() throws Exception {
        return Fleet.shared()
                .host(2)
                .succeed("systemctl show -p MainPID -p ActiveState quorate-etcd-prod");
    }

    private static int healthy(CreatedCluster cluster) {
        return cluster.status().at("/quorum/healthy").asInt(0);
    }

    private static void awaitLog(RunningCommand daemon, String text) {
        assertThat(daemon.awaitCondition(() -> daemon.errors().contains(text))).as(text).isTrue();
    }

    private String journal() throws Exception {
        return state.etcd()
                .etcdctl(
                        "get",
                        "--prefix",
                        "/quorate/data/clusters/prod/journal/",
                        "--print-value-only");
    }

    private List<String> storedSnapshots() {
        return withoutState("backup", "list").findValuesAsString("id");
    }

    /// Checks that the cluster has three voters, and that it and the archive have every write.
    private void assertReplacedOnce(CreatedCluster cluster, RecordingWriter writer)
            throws Exception {
        await("three healthy voters", () -> healthy(cluster), count -> count == 3);
        assertThat(CreatedCluster.each(cluster.status(), "name"))
                .containsExactly("prod-1", "prod-3", "prod-4");
        writer.awaitProgress();
        writer.verifyAllPresent(cluster);
        var file = directory.resolve("keys.jsonl");
        await(
                "all acknowledged writes in the archive",
                () -> {
                    Files.deleteIfExists(file);
                    second.succeed(
                            "restore",
                            "keys",
                            "-c",
                            "prod",
                            "--latest",
                            "--prefix",
                            "writer/",
                            "--to-file",
                            file.toString());
                    return Files.readString(file);
                },
                restored -> writer.keys().stream().allMatch(key -> restored.contains(key + "\"")));
        assertThat(
                        second.succeed("backup", "status", "-c", "prod", "-o", "json")
                                .json()
                                .required("gaps"))
                .isEmpty();
    }

    private UnmanagedEtcd etcd(String name, Transport transport) throws IOException {
        clusters.add(UnmanagedEtcd.start(Fleet.VERSION, directory.resolve(name), 1, transport));
        return clusters.getLast();
    }

    private RunningCommand start(Quorate manager) throws IOException {
        var listen = manager.equals(second) ? "127.0.0.1:" + secondPort : "off";
        daemons.add(manager.start("daemon", "run", "--listen", listen));
        awaitRegistered(daemons.getLast());
        return daemons.getLast();
    }

    private static void notify(Quorate manager, String url) throws IOException {
        Files.writeString(
                manager.stateRoot().resolve("daemon.yaml"),
                "notifications:\n  - webhook: {url: '%s'}\n".formatted(url));
    }

    private JsonNode status() {
        return first.run("daemon", "status", "-o", "json").json();
    }

    /// Returns the pid of each cluster's daemon, or 0.
    private List<Long> owners() {
        return status().path("clusters")
                .valueStream()
                .map(each -> each.at("/daemon/pid").asLong(0))
                .toList();
    }

    private void awaitRegistered(RunningCommand daemon) {
        await(
                "daemon " + daemon.pid(),
                () -> {
                    assertThat(daemon.isRunning()).as(daemon.errors()).isTrue();
                    return status().path("daemons").valueStream();
                },
                all -> all.anyMatch(each -> each.path("pid").asLong() == daemon.pid()));
    }

    private void awaitArchiver(RunningCommand daemon) {
        await("the lock of daemon " + daemon.pid(), this::owners, List.of(daemon.pid())::equals);
        var locked = Instant.now();
        await(
                "the archiver of daemon " + daemon.pid(),
                () ->
                        first.run("backup", "status", "-c", "prod", "-o", "json")
                                .json()
                                .path("archive")
                                .path("archiver"),
                archiver ->
                        Instant.parse(
                                                archiver.path("currentAsOf")
                                                        .asString(Instant.EPOCH.toString()))
                                        .isAfter(locked)
                                && archiver.path("state").asString().equals("streaming"));
    }

    /// Reads the backup store without any state.
    private JsonNode withoutState(String group, String command) {
        return new InProcessCli(directory.resolve("no-state"))
                .run(
                        group,
                        command,
                        "-c",
                        "prod",
                        "--store",
                        "file://" + directory.resolve("store"),
                        "-o",
                        "json")
                .expect(3)
                .json();
    }

    private long lastStoredRevision() {
        return withoutState("backup", "status").findValues("lastRevision").stream()
                .mapToLong(JsonNode::asLong)
                .max()
                .orElseThrow();
    }

    private void assertAllRestorable(AdoptedEtcd prod, RecordingWriter writer) throws Exception {
        writer.awaitProgress();
        writer.stop();
        prod.assertArchivesWrites();
        assertThat(prod.restored("--latest").keySet()).containsAll(writer.keys());
        assertThat(prod.window().path("gaps")).isEmpty();
        second.succeed("backup", "status", "-c", "prod");
    }

    private String get(String path, String token) throws IOException {
        var connection =
                URI.create("http://127.0.0.1:" + secondPort + path).toURL().openConnection();
        connection.setRequestProperty("Authorization", "Bearer " + token);
        try (var in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}

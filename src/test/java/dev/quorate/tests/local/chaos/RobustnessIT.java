package dev.quorate.tests.local.chaos;

import static dev.quorate.tests.support.CreatedCluster.each;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.local.repair.DaemonTestCluster;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.PlainMember;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Lets etcd's robustness tests judge Quorate. Their clients run while Quorate changes the cluster,
/// their validator checks the history, and their model says what each restore and rescue must
/// contain.
///
/// The seed chooses the members and the restored revisions. The clients' requests differ in every
/// run.
@Tag("explore")
class RobustnessIT {
    private static final String NAME = "judged";
    private static final String OLD = "3.6.18";
    private static final String NEW = "3.7.5";
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    /// The time between two operations, which is not counted for either.
    private static final String PAUSE = "pause";

    private static final int PAUSE_REVISIONS = 100;

    /// With these flags, a new member starts from a snapshot, as it does in an old cluster.
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: %s}
            spec:
              version: %s
              members: 3
              hosts:
                - {name: h1, local: true}
                - {name: h2, local: true}
                - {name: h3, local: true}
                - {name: h4, local: true}
                - {name: h5, local: true}
              etcd:
                flags: {snapshot-count: 200, snapshot-catchup-entries: 100}
              replacement: {grace: {dataLost: 1s}}
            """
                    .formatted(NAME, OLD);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path scratch;

    private final Random random = new Random(TestTier.seed(1));
    private final CreatedCluster cluster = quorate.cluster(NAME, OLD);
    private final DaemonTestCluster fixture = new DaemonTestCluster(quorate, cluster);

    /// A revision that the leader had reached before it was killed.
    private long revisionBeforeKill;

    private interface Action {
        void run() throws Exception;
    }

    private record Operation(String name, Action action) {}

    private record Snapshot(Path file, long revision) {}

    private final List<Operation> operations =
            List.of(
                    new Operation("certificate renewal", this::renewCertificates),
                    new Operation("defragmentation", this::defragment),
                    new Operation("repair of the wiped leader", this::wipeLeader),
                    new Operation("member replacement", this::replaceMember),
                    new Operation("scaling to 5", () -> scale(5)),
                    new Operation("scaling to 3", () -> scale(3)),
                    new Operation("upgrade", this::upgrade));

    @Test
    void historyRestoresAndRescuesAgreeWithEtcdsModel() throws Exception {
        var oracle = new Oracle(quorate.stateRoot().resolve("oracle"));
        quorate.succeed(
                "cluster",
                "create",
                "-f",
                Files.writeString(scratch.resolve("spec.yaml"), SPEC).toString(),
                "--yes");
        var daemon = fixture.startDaemon();
        awaitArchived(1);

        JsonNode recording = recordOperations(oracle);
        System.out.println("robustness: " + recording);
        long lastRevision = recording.path("lastRevision").asLong();
        awaitArchived(lastRevision);
        List<Path> survivors =
                each(cluster.status(), "host").stream().map(cluster::dataDirectory).toList();
        daemon.kill();
        MemberProcess.killTogether(cluster.memberProcesses());

        assertHistoryIsValid(oracle);
        assertPlantedFaultsAreFound(oracle);
        for (var operation : operations) {
            JsonNode phase = phase(recording, operation);
            assertThat(phase.path("reads").asInt()).as("reads in %s", phase).isPositive();
            assertThat(phase.path("writes").asInt()).as("writes in %s", phase).isPositive();
            assertMatchesModel(oracle, restore(anyRevisionOf(phase)), oracle.clusterLogs());
        }
        assertMatchesModel(oracle, restore(lastRevision), oracle.clusterLogs());

        Snapshot rescued = rescue(survivors);
        assertThat(rescued.revision()).isEqualTo(lastRevision);
        assertMatchesModel(oracle, rescued, oracle.clusterLogs());

        assertKilledLeaderIsRescued(oracle);
        Files.delete(killedLeader().resolve("member/snap/db"));
        assertKilledLeaderIsRescued(oracle);
    }

    private JsonNode recordOperations(Oracle oracle) throws Exception {
        oracle.linkLogs(cluster);
        try (var clients = oracle.startClients(cluster)) {
            awaitMoreWrites();
            for (var operation : operations) {
                clients.beginPhase(operation.name());
                operation.action().run();
                clients.beginPhase(PAUSE);
                awaitMoreWrites();
                oracle.linkLogs(cluster);
            }
            return clients.finish();
        }
    }

    private void renewCertificates() {
        assertThat(change("certs", "renew", "--all").out()).contains("renewed");
    }

    private void defragment() {
        assertThat(change("cluster", "defrag", "--threshold", "0").out())
                .contains("3 members defragmented");
    }

    /// Kills the leader under load, keeps a copy of its data, and lets the daemon replace it.
    private void wipeLeader() throws Exception {
        JsonNode leader =
                DaemonTestCluster.member(
                        cluster.status(),
                        member -> member.path("role").asString().equals("leader"));
        String host = leader.path("host").asString();
        Files.createDirectory(killedLeader().resolveSibling(""));
        revisionBeforeKill = revision();
        // The daemon would restart a killed member during the copy.
        DaemonTestCluster.signal(cluster.process(host).pid(), "STOP");
        Directories.copy(cluster.dataDirectory(host), killedLeader());
        cluster.wipe(host);
        fixture.awaitReplaced(leader.path("id").asString());
    }

    private Path killedLeader() {
        return scratch.resolve("killed/leader");
    }

    private void replaceMember() {
        JsonNode member = cluster.status().path("members").path(random.nextInt(3));
        change("member", "replace", member.path("name").asString());
        fixture.awaitReplaced(member.path("id").asString());
    }

    private void scale(int members) {
        change("cluster", "scale", Integer.toString(members));
        assertThat(each(cluster.status(), "id")).hasSize(members);
    }

    private void upgrade() {
        change("cluster", "upgrade", NEW);
        assertThat(each(cluster.status(), "version")).containsOnly(NEW);
    }

    private CommandRun change(String... command) {
        var arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("-c", NAME, "--yes", "--wait"));
        return quorate.succeed(arguments.toArray(String[]::new));
    }

    private void awaitMoreWrites() {
        long wanted = revision() + PAUSE_REVISIONS;
        Awaitility.await("the clients reach revision " + wanted)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> revision() >= wanted);
    }

    private long revision() {
        return cluster.status().path("revision").asLong(0);
    }

    private void awaitArchived(long revision) {
        Awaitility.await("revision %d is archived".formatted(revision))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() ->
                        cluster.status().at("/protection/archivedRevision").asLong(0) >= revision);
    }

    private static JsonNode phase(JsonNode recording, Operation operation) {
        return recording
                .path("phases")
                .valueStream()
                .filter(phase -> phase.path("name").asString().equals(operation.name()))
                .findFirst()
                .orElseThrow();
    }

    private static void assertHistoryIsValid(Oracle oracle) throws Exception {
        JsonNode result = oracle.validate();
        for (var check : List.of("linearization", "watch", "serializable")) {
            assertThat(result.path(check).asString())
                    .as("%s in %s", check, result)
                    .isEqualTo("Success");
        }
    }

    /// A timeout does not count as a finding.
    private static void assertPlantedFaultsAreFound(Oracle oracle) throws Exception {
        assertThat(oracle.validateWith("stale-read").path("linearization").asString())
                .startsWith("Failure");
        assertThat(oracle.validateWith("lost-write").path("linearization").asString())
                .startsWith("Failure");
        assertThat(oracle.validateWith("lost-event").path("watch").asString())
                .startsWith("Failure: broke Reliable");
    }

    /// A rescue includes requests that the leader has logged but not committed, and the cluster may
    /// have dropped them. The model therefore replays only this member's log.
    private void assertKilledLeaderIsRescued(Oracle oracle) throws Exception {
        Snapshot rescued = rescue(List.of(killedLeader()));
        assertThat(rescued.revision()).isGreaterThanOrEqualTo(revisionBeforeKill);
        assertMatchesModel(oracle, rescued, killedLeader().resolveSibling(""));
    }

    private long anyRevisionOf(JsonNode phase) {
        return random.nextLong(
                phase.path("firstRevision").asLong(), phase.path("lastRevision").asLong() + 1);
    }

    private Snapshot restore(long revision) throws Exception {
        Path file = Files.createTempDirectory(scratch, "restore").resolve("restored.db");
        quorate.succeed(
                "restore",
                "run",
                "-c",
                NAME,
                "--to-revision",
                Long.toString(revision),
                "--to-file",
                file.toString());
        return new Snapshot(file, revision);
    }

    private Snapshot rescue(List<Path> dataDirectories) throws Exception {
        Path file = Files.createTempDirectory(scratch, "rescue").resolve("rescued.db");
        var arguments =
                new ArrayList<>(
                        List.of("dr", "rescue", "--to-file", file.toString(), "-o", "json"));
        dataDirectories.forEach(directory -> arguments.add(directory.toString()));
        JsonNode report = quorate.succeed(arguments.toArray(String[]::new)).json();
        return new Snapshot(file, report.path("revision").asLong());
    }

    /// Starts etcd from a snapshot, and compares its keys with the model. As a control, the model's
    /// previous revision must differ.
    private static void assertMatchesModel(Oracle oracle, Snapshot snapshot, Path logs)
            throws Exception {
        Path directory = snapshot.file().resolveSibling("etcd");
        try (var etcd = PlainMember.restore(EtcdTestBinaries.of(NEW), directory, snapshot.file())) {
            List<String> served = oracle.servedKeys(etcd.clientUrl());
            assertThat(served)
                    .as("%s", snapshot)
                    .isNotEmpty()
                    .isEqualTo(oracle.modelKeys(logs, snapshot.revision()))
                    .isNotEqualTo(oracle.modelKeys(logs, snapshot.revision() - 1));
            System.out.printf(
                    "robustness: %s has the model's %d keys at revision %d%n",
                    snapshot.file().getFileName(), served.size(), snapshot.revision());
        }
    }
}
